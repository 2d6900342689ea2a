import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { sealAtSteps } from '../../../src/operations/settle/seal-at.js';
import { Log } from '../../../src/store/log/log.js';
import {
  frames,
  makeCopy,
  rotAt,
  tornAt,
  type CopySpec,
  type MadeCopy,
} from '../../helpers/clusters/copies.js';
import { SCENARIOS, settle } from '../../helpers/operations/settling.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const overrun: CopySpec = {
  end: 4,
  files: [
    { base: 0, records: 3, sealed: true },
    { base: 3, records: 2, tail: rotAt(5) },
  ],
};

describe('settling a copy', () => {
  test.each(['trimmed over three files', 'fenced, with a blank and a torn tail'])(
    '%s: produces a sealed copy that the store can read to the end',
    async (name) => {
      const { spec, kept } = SCENARIOS[name] ?? { spec: overrun, kept: 0 };
      const copy = makeCopy(tempDirectory(), spec);
      settle(nodeDisk, copy);
      const { summary, errors } = await inspect(nodeDisk, [copy.directory], { preallocBytes: 0 });
      expect(errors).toEqual([]);
      expect(summary).toMatchObject({ records: kept, blank: 0, torn: 0, rot: 0, badIndex: 0 });

      const { log } = Log.open(copy.directory);
      expect(log.fenced).toBe(true);
      const record = { timestamp: 1n, key: null, value: Buffer.from('x'), headers: [] };
      expect(log.append(record)).toEqual({ kind: 'refused', reason: 'fenced' });
      expect(log.read(0n).records.map(({ offset }) => offset)).toEqual(
        Array.from({ length: kept }, (_, n) => BigInt(n)),
      );
      log.close();
    },
  );

  test.each<[string, (copy: MadeCopy) => string]>([
    ['a relative path', ({ logRoot }) => relative('.', logRoot)],
    ['a symbolic link', ({ root }) => join(root, 'link')],
  ])('accepts %s to the log directory', (_, pathOf) => {
    const copy = makeCopy(tempDirectory(), overrun);
    symlinkSync(copy.logRoot, join(copy.root, 'link'));
    const logRoot = pathOf(copy);
    const given = { ...copy, logRoot, directory: join(logRoot, copy.segment) };
    const quarantine = join(copy.root, 'quarantine');
    const options = { assumeStopped: true, dropRot: true, quarantine: relative('.', quarantine) };
    const run = (apply: boolean) => runToEnd(sealAtSteps(nodeDisk, given, { ...options, apply }));
    expect(run(false)).toMatchObject({ outcome: 'trimmed', error: null });
    expect(run(true)).toMatchObject({
      outcome: 'trimmed',
      quarantine: join(quarantine, ...readdirSync(quarantine)),
    });
    rmSync(copy.logRoot, { recursive: true });
    expect(run(true)).toMatchObject({ outcome: 'stale', error: { code: 'EOUTDATED' } });
  });

  test('leaves other files of the directory alone', () => {
    const copy = makeCopy(tempDirectory(), { ...overrun, others: { notes: 'mine' } });
    settle(nodeDisk, copy);
    expect(readFileSync(join(copy.directory, 'notes'), 'utf8')).toBe('mine');
  });

  test('drops rot only on request', () => {
    const copy = makeCopy(tempDirectory(), {
      end: 2,
      files: [{ base: 0, records: 2, tail: rotAt(2) }],
    });
    expect(settle(nodeDisk, copy)).toMatchObject({ outcome: 'confirmed', droppedBytes: 0 });
    expect(readFileSync(join(copy.directory, 'SETTLED'), 'utf8')).toBe(
      `end_offset=2\nrecords=2\nbyte_size=${frames(0, 2).length}\n`,
    );
    const options = { apply: true, dropRot: true, assumeStopped: false };
    const dropped = runToEnd(
      sealAtSteps(nodeDisk, copy, { ...options, quarantine: join(copy.root, 'quarantine') }),
    );
    expect(dropped).toMatchObject({
      outcome: 'fenced',
      droppedRecords: 1,
      droppedBytes: rotAt(2).length,
    });
    expect(readdirSync(copy.directory)).not.toContain('SETTLED');
    expect(readFileSync(join(copy.directory, '00000000000000000000.log'))).toEqual(frames(0, 2));
  });

  test('quarantines and reports the removed data', () => {
    const copy = makeCopy(tempDirectory(), overrun);
    const { quarantine, cut } = settle(nodeDisk, copy);
    const from = frames(3, 4).length;
    expect(cut).toEqual({
      firstFile: '00000000000000000003.log',
      position: from,
      lastFile: '00000000000000000003.log',
    });
    const gone = Buffer.concat([frames(4, 5), rotAt(5)]);
    const piece = `00000000000000000003.log.${from}-${from + gone.length}`;
    expect(readFileSync(join(quarantine ?? '', piece))).toEqual(gone);
    expect(quarantine).toMatch(
      new RegExp(
        `/malachi@n1\\.events-r0-s1\\.${frames(0, 4).length}-\\d+\\.\\d{8}T\\d{6}\\.\\d{3}Z$`,
      ),
    );
  });

  test('does not back up a blank tail of any length', () => {
    const tail = Buffer.concat([tornAt(2), Buffer.alloc(3_000_000)]);
    const copy = makeCopy(tempDirectory(), { end: 2, files: [{ base: 0, records: 2, tail }] });
    const { quarantine } = settle(nodeDisk, copy);
    const names = readdirSync(quarantine ?? '').filter((name) => name !== 'manifest.json');
    expect(names).toHaveLength(1);
    expect(readFileSync(join(quarantine ?? '', names[0] ?? ''))).toEqual(tornAt(2));
  });
});

describe('copies that must not be modified', () => {
  const expectUntouched = (copy: MadeCopy, result: object): void => {
    const before = readTree(copy.root);
    expect(settle(nodeDisk, copy)).toMatchObject(result);
    expect(readTree(copy.root)).toEqual(before);
  };

  test('refuses a directory that is a symlink', () => {
    const copy = makeCopy(tempDirectory(), overrun);
    renameSync(copy.directory, join(copy.root, 'elsewhere'));
    symlinkSync(join(copy.root, 'elsewhere'), copy.directory);
    expectUntouched(copy, { outcome: 'refused', error: { code: 'ELINK' } });
  });

  test.each([
    '00000000000000000003.log',
    '00000000000000000003.idx',
    '00000000000000000003.sealed',
    'SEALED',
    'SETTLED',
    'SETTLING',
  ])('refuses a symlink in place of %s', (name) => {
    const copy = makeCopy(tempDirectory(), overrun);
    const outside = join(copy.root, 'outside');
    writeFileSync(outside, 'precious');
    rmSync(join(copy.directory, name), { force: true });
    symlinkSync(outside, join(copy.directory, name));
    expectUntouched(copy, { outcome: 'refused', error: { code: 'ELINK' } });
  });

  test('refuses a log file with an unrecognized name', () => {
    const copy = makeCopy(tempDirectory(), { ...overrun, others: { '3.log': 'x' } });
    expectUntouched(copy, { outcome: 'refused', error: { code: 'EBADNAME' } });
  });

  test('skips a copy that was deleted or changed after planning', () => {
    const gone = makeCopy(tempDirectory(), overrun);
    rmSync(gone.directory, { recursive: true });
    expectUntouched(gone, { outcome: 'stale', heldRecords: null, error: { code: 'EOUTDATED' } });
    const grown = makeCopy(tempDirectory(), overrun);
    expectUntouched({ ...grown, plannedBytes: 1n }, { outcome: 'stale' });
    const empty = makeCopy(tempDirectory(), { end: 4, files: [] });
    expectUntouched({ ...empty, plannedBytes: null }, { outcome: 'stale', fenced: false });
  });

  test('refuses a copy whose records do not match the sealed size', () => {
    const copy = makeCopy(tempDirectory(), { ...overrun, byteSize: 1 });
    expectUntouched(copy, { outcome: 'damaged', fenced: false, error: null });
  });

  test('refuses a copy that would end before it starts', () => {
    const copy = makeCopy(tempDirectory(), { ...overrun, start: 5 });
    expectUntouched(copy, { outcome: 'refused' });
  });

  test('refuses a directory that is named like a log file', () => {
    const copy = makeCopy(tempDirectory(), overrun);
    mkdirSync(join(copy.directory, '00000000000000000009.log'));
    expectUntouched(copy, { outcome: 'refused', error: { code: 'ELINK' } });
  });
});
