import { cpSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { resumeInterruptedRepair } from '../../../src/engine/commit/interrupted-change.js';
import { frameOf, frames, type MadeCopy } from '../../helpers/clusters/copies.js';
import { CrashError, FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import {
  REPAIR_SCENARIOS,
  logsOf,
  makeBroken,
  repairScenarioCopy,
} from '../../helpers/operations/repair-scenarios.js';
import { withOpenFile } from '../../helpers/disk/open-file.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { clearanceOf } from '../../helpers/operations/locking.js';

const scenario = REPAIR_SCENARIOS['a file missing, the last one torn'];
if (!scenario) throw new Error('the scenario is gone');
const { end } = scenario;

/** A copy whose repair was killed between the first and second rename. */
function halfRepaired(): MadeCopy & { readonly entry: string; readonly quarantine: string } {
  const copy = makeBroken(tempDirectory(), scenario as NonNullable<typeof scenario>);
  const disk = new FaultyDisk().inject(
    { kind: 'crash', when: 'after' },
    ({ name, path }) => name === 'rename' && path.endsWith('.log.malachi-new'),
    1,
  );
  expect(() => repairScenarioCopy(disk, copy, scenario as NonNullable<typeof scenario>)).toThrow(
    CrashError,
  );
  const quarantine = join(copy.root, 'quarantine');
  return { ...copy, quarantine, entry: join(quarantine, readdirSync(quarantine)[0] ?? '') };
}

const look = (copy: MadeCopy) => resumeInterruptedRepair(nodeDisk, null, copy);

test.each<[string, string | null]>([
  ['the same quarantine', 'quarantine'],
  ['another quarantine', 'other'],
  ['none', null],
])('resumes an interrupted repair of an unchanged copy in a run with %s', (_, quarantine) => {
  const copy = halfRepaired();
  expect(look(copy)).toMatchObject({ action: 'resume', entry: copy.entry });
  const kept = quarantine === null ? null : join(copy.root, quarantine);
  const { begun, entry } = repairScenarioCopy(nodeDisk, copy, scenario, kept);
  expect([begun?.action, entry]).toEqual(['resume', null]);
  expect(Buffer.concat([...logsOf(copy).values()]).equals(frames(0, end))).toBe(true);
});

test('does not resume if a node has started since the log directory was locked', () => {
  const copy = halfRepaired();
  const clearance = clearanceOf(copy);
  const before = readTree(copy.root);
  const disk = withOpenFile(join(copy.directory, String([...logsOf(copy).keys()][0])));
  expect(() => resumeInterruptedRepair(disk, clearance, copy)).toThrow(
    expect.objectContaining({ code: 'EINUSE' }),
  );
  expect(readTree(copy.root)).toEqual(before);
});

const firstPiece = ({ entry }: { readonly entry: string }): string =>
  join(entry, readdirSync(entry).find((name) => name.includes('.log.')) ?? '');
const preparedFile = ({ directory }: MadeCopy): string =>
  join(directory, readdirSync(directory).find((name) => name.endsWith('.malachi-new')) ?? '');
const editManifest = (entry: string, from: string, to: string): void => {
  const path = join(entry, 'manifest.json');
  const text = readFileSync(path, 'utf8');
  expect(text).toContain(from);
  writeFileSync(path, text.replaceAll(from, to));
};

type Half = ReturnType<typeof halfRepaired>;

describe('abandons an interrupted repair without applying it if', () => {
  test.each<[string, (copy: Half) => void, RegExp]>([
    [
      'its quarantine entry is missing',
      ({ root, quarantine }) => {
        renameSync(quarantine, join(root, 'elsewhere'));
      },
      /entry is missing/,
    ],
    [
      'the intent marker points into the log directory',
      ({ entry, logRoot, directory }) => {
        cpSync(entry, join(logRoot, basename(entry)), { recursive: true });
        writeFileSync(join(directory, 'REPAIRING'), join(logRoot, basename(entry)));
      },
      /entry is missing/,
    ],
    [
      'a file of the entry is truncated',
      (copy) => {
        const piece = firstPiece(copy);
        writeFileSync(piece, readFileSync(piece).subarray(1));
      },
      /SHA-256/,
    ],
    [
      'the entry belongs to another copy',
      ({ entry }) => {
        editManifest(entry, 'events-r0-s1', 'events-r0-s2');
      },
      /belongs to another copy/,
    ],
    [
      'the entry belongs to another command',
      ({ entry }) => {
        editManifest(entry, '"repair"', '"settle"');
      },
      /belongs to another copy/,
    ],
    [
      'a prepared file is missing',
      (copy) => {
        rmSync(preparedFile(copy));
      },
      /prepared replacement .* is missing or has changed/,
    ],
    [
      'a prepared file was modified',
      (copy) => {
        const path = preparedFile(copy);
        const bytes = readFileSync(path);
        bytes[bytes.length - 1] = 7;
        writeFileSync(path, bytes);
      },
      /prepared replacement .* is missing or has changed/,
    ],
    [
      'records were appended meanwhile',
      (copy) => {
        const [name, bytes] = [...logsOf(copy)].at(-1) ?? ['', Buffer.alloc(0)];
        const grown = Buffer.concat([bytes.subarray(0, frameOf(6).length), frameOf(1)]);
        writeFileSync(join(copy.directory, name), grown);
      },
      /was modified or removed/,
    ],
    [
      'a file was added',
      ({ directory }) => {
        writeFileSync(join(directory, '00000000000000000009.log'), frameOf(9));
      },
      /was added/,
    ],
  ])('%s', (_, change, reason) => {
    const copy = halfRepaired();
    change(copy);
    const before = logsOf(copy);
    const begun = look(copy);
    expect(begun).toMatchObject({ action: 'abandon' });
    expect(begun?.action === 'abandon' && begun.reason).toMatch(reason);
    expect(logsOf(copy)).toEqual(before);
  });
});
