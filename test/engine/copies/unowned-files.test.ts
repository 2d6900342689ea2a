import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { autoRunner } from '../../../src/engine/runtime/auto-runner.js';
import { parseFormatMarker } from '../../../src/format/layout/markers.js';
import { listForChange } from '../../../src/engine/copies/copy-directory.js';
import { listCopyFiles } from '../../../src/engine/copies/copy-files.js';
import { resolveTargets } from '../../../src/engine/copies/file-targets.js';
import { checkFormat } from '../../../src/engine/copies/log-root.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { takeInventory } from '../../../src/engine/inventory/take-inventory.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { commandArgv } from '../../../src/policy/commands/command-call.js';
import { does } from '../../../src/policy/advice/steps/step.js';

const names = ['n1', 'n2', 'n3'];
const SEGMENT = 'orders-r0-s0';
const LOG = '00000000000000000000.log';
let home = '';
let root = '';

beforeEach(() => {
  home = tempCopy(join(fixtures, 'incident'));
  root = join(home, 'n1');
});

function diagnoseWith(disk: FaultyDisk): Promise<Diagnosis> {
  const nodes = names.map((name) => ({ node: `malachi@${name}`, root: join(home, name) }));
  const metadata = [join(home, 'metadata.json')];
  return diagnose(disk, { nodes, metadata, ignoreFormat: false }, autoRunner(disk, 1, undefined));
}

const isDenied = (path: string) => (call: { path: string }) => call.path === path;

test('ignores stray files left by macOS, editors and interrupted nodes', async () => {
  const copy = join(root, SEGMENT);
  const inventory = () => takeInventory(nodeDisk, [{ node: 'n1', root }], {});
  const before = [listCopyFiles(nodeDisk, copy), listForChange(nodeDisk, root, copy)];
  const [measured] = await inventory();
  const stem = LOG.slice(0, -4);
  const left = [`._${LOG}`, '.DS_Store', `.${LOG}.swp`, '.x.log', `#${LOG}#`];
  for (const name of [...left, `${LOG}.rewrite`, `${stem}.manifest.tmp`]) {
    writeFileSync(join(copy, name), 'x'.repeat(100));
  }
  expect([listCopyFiles(nodeDisk, copy), listForChange(nodeDisk, root, copy)]).toEqual(before);
  expect(await inventory()).toEqual([measured]);
  // A node treats this file as a log file.
  writeFileSync(join(copy, 'copy of.log'), '');
  expect(listCopyFiles(nodeDisk, copy).problems).toHaveLength(1);
});

test('requires each directory to be readable, apart from lost+found', () => {
  const problemsBelow = (name: string, directory = root) => {
    mkdirSync(join(directory, name), { recursive: true });
    const disk = new FaultyDisk();
    disk.inject({ kind: 'fail', code: 'EACCES' }, isDenied(join(directory, name)));
    const { files, problems } = resolveTargets(disk, [directory], {});
    return [[...files].length > 0, problems.map(({ path }) => path)];
  };
  expect(problemsBelow('lost+found')).toEqual([true, []]);
  expect(problemsBelow('backup of today')).toEqual([true, [join(root, 'backup of today')]]);
  expect(problemsBelow('orders-r0-s99')).toEqual([true, [join(root, 'orders-r0-s99')]]);
  expect(problemsBelow('lost+found', home)).toEqual([true, []]);
  expect(problemsBelow('n2', home)).toEqual([true, [join(home, 'n2')]]);
});

test('ignores an empty directory that is not in the metadata', async () => {
  const before = await diagnoseWith(new FaultyDisk());
  mkdirSync(join(root, 'old-r0-s0'));
  const { segments, summary, errors } = await diagnoseWith(new FaultyDisk());
  expect({ segments, summary, errors }).toEqual({
    segments: before.segments,
    summary: before.summary,
    errors: before.errors,
  });
});

describe('the intent marker of an interrupted restore', () => {
  const stepsWith = async (entry: string, code?: string) => {
    const note = join(root, SEGMENT, 'RESTORING');
    writeFileSync(note, entry);
    const disk = new FaultyDisk();
    if (code !== undefined) disk.inject({ kind: 'fail', code }, isDenied(note));
    const { segments, steps } = await diagnoseWith(disk);
    const finish = steps.find(does('resume'));
    return { note, count: segments.length, kinds: steps.map(({ kind }) => kind), finish };
  };

  test('resumes the restore if its quarantine entry exists', async () => {
    const { finish } = await stepsWith(home);
    expect(finish?.commands.map(commandArgv)).toEqual([['malachi', 'restore', home, '--apply']]);
    expect(finish?.obstacles).toBeUndefined();
  });

  test('is reported as removable if its quarantine entry is missing', async () => {
    const { note, finish, kinds } = await stepsWith('/no/such/entry');
    expect(kinds).toEqual(['finish', 'check']);
    expect(finish?.commands.map(commandArgv)).toEqual([['rm', note]]);
    expect(finish?.obstacles).toEqual([
      `${note} refers to a missing quarantine entry, /no/such/entry. Put the entry back or remove this intent marker`,
    ]);
  });

  test('does not block steps for other segments if it is unreadable', async () => {
    const { note, finish, kinds, count } = await stepsWith('', 'EACCES');
    expect(count).toBe(8);
    expect(finish).toMatchObject({ kind: 'finish', segments: [SEGMENT], commands: [] });
    expect(finish?.obstacles).toEqual([expect.stringContaining(note)]);
    // The effect of a start on this segment is unknown, so no start or seal is proposed.
    expect(kinds).toEqual(['finish', 'repair', 'settle', 'diagnose']);
  });
});

describe('malachi.format', () => {
  const marker = (text: string) => {
    writeFileSync(join(root, 'malachi.format'), text);
  };

  test.each([
    'format=1\nrequires=0.12.0\n',
    'format=1\r\nrequires=0.12.0\r\n',
    ' format = 1 \n\nrequires = 0.12.0',
  ])('is parsed as a node parses it: %j', (text) => {
    expect(parseFormatMarker(text)).toEqual({ kind: 'known', format: 1, requires: '0.12.0' });
  });

  test.each(['', 'format\n', '=1\n', 'format=one\n', 'format=1\nrequires\n'])(
    'rejects the invalid marker %j',
    (text) => {
      expect(parseFormatMarker(text)).toEqual({ kind: 'no_marker' });
    },
  );

  test.each([
    ['format=1\n', 'a line requires=<release>, found none'],
    ['\ufeffformat=1\nrequires=0.12.0\n', 'plain text, found a byte-order mark'],
  ])('is reported if it prevents a node from starting: %j', async (text, fault) => {
    marker(text);
    expect(() => {
      checkFormat(nodeDisk, root);
    }).not.toThrow();
    const { errors, summary } = await diagnoseWith(new FaultyDisk());
    expect(errors).toEqual([
      expect.objectContaining({
        code: 'ENOSTART',
        exitCode: 1,
        message: expect.stringContaining(fault) as string,
      }),
    ]);
    expect(summary.isHealthy).toBe(false);
  });
});
