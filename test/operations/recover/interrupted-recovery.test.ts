import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import type { RecoveredFileReport } from '../../../src/operations/recover/recover-file.js';
import { frames, makeCopy, tornAt, type MadeCopy } from '../../helpers/clusters/copies.js';
import { CrashError, FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { runNode, readableRecords } from '../../helpers/clusters/node-run.js';
import { recoverCopy } from '../../helpers/operations/recovering.js';
import { readTree } from '../../helpers/disk/tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const log = '00000000000000000000.log';
const kept = frames(0, 3);

function tornCopy(): MadeCopy {
  return makeCopy(tempDirectory(), { end: 9, files: [{ base: 0, records: 3, tail: tornAt(3) }] });
}

/** Recovers a copy with preallocation and kills the run before the nth truncation. */
function killAtTruncation(copy: MadeCopy, nth: number): void {
  let seen = 0;
  const disk = new FaultyDisk().inject(
    { kind: 'crash', when: 'before' },
    ({ name, path }) => name === 'truncate' && path.endsWith(log) && ++seen === nth,
  );
  expect(() => recoverCopy(disk, copy, { preallocBytes: 4096 })).toThrow(CrashError);
}

/** Performs a dry run, then applies it. */
function resume(copy: MadeCopy, preallocBytes = 4096): RecoveredFileReport {
  const before = readTree(copy.root);
  const planned = recoverCopy(nodeDisk, copy, { preallocBytes, apply: false });
  expect(readTree(copy.root)).toEqual(before);
  const done = recoverCopy(nodeDisk, copy, { preallocBytes });
  expect(done).toEqual({ ...planned, quarantine: done.quarantine });
  expect(existsSync(join(copy.directory, 'RECOVERING'))).toBe(false);
  return done;
}

test.each([
  ['not yet truncated', 1, kept.length + tornAt(3).length],
  ['partially recovered', 2, kept.length],
])('resumes with the existing quarantine entry for a file that is %s', (_, nth, bytes) => {
  const copy = tornCopy();
  const path = join(copy.directory, log);
  const before = readFileSync(path).length;
  killAtTruncation(copy, nth);
  expect(readFileSync(path)).toHaveLength(bytes);
  const entry = readFileSync(join(copy.directory, 'RECOVERING'), 'utf8');
  expect(resume(copy)).toMatchObject({
    outcome: 'discarded',
    quarantine: entry,
    begun: { entry, outcome: 'finished' },
    validBytes: kept.length,
    fileBytes: before,
    afterBytes: 4096,
  });
  expect(readdirSync(join(copy.root, 'quarantine'))).toHaveLength(1);
  expect(readFileSync(path)).toEqual(Buffer.concat([kept, Buffer.alloc(4096 - kept.length)]));
});

test('preserves records that the node appended after discarding the tail', () => {
  const copy = tornCopy();
  killAtTruncation(copy, 1);
  runNode(copy.directory, {});
  const records = readableRecords(copy.directory);
  const written = readFileSync(join(copy.directory, log));
  expect(records).toHaveLength(5);
  expect(resume(copy, 0)).toMatchObject({ outcome: 'none', begun: { outcome: 'dropped' } });
  expect(readFileSync(join(copy.directory, log))).toEqual(written);
});

test('does not truncate an intact, sealed, fenced file for a forged intent marker', () => {
  const copy = makeCopy(tempDirectory(), {
    end: 3,
    files: [{ base: 0, records: 3, sealed: true }],
    others: { SEALED: '' },
  });
  const before = readTree(copy.directory);
  const entry = join(copy.root, 'made.events-r0-s1.0-1.20261130T010203.004Z');
  const empty = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855';
  const whole = { bytes: kept.length, left_bytes: 0, piece: null, blank_bytes: kept.length };
  mkdirSync(entry);
  writeFileSync(
    join(entry, 'manifest.json'),
    JSON.stringify({
      schema: 'malachi.quarantine/1',
      operation: 'recover',
      created_at: '2026',
      node: null,
      segment: copy.segment,
      log_root: copy.logRoot,
      directory: copy.directory,
      from_byte: 0,
      to_byte: kept.length,
      files: [{ name: log, before: whole, after: { bytes: 0, sha256: empty } }],
    }),
  );
  for (const noted of [entry, '/nowhere', '../made', 'no path\n\u0000', '']) {
    writeFileSync(join(copy.directory, 'RECOVERING'), noted);
    expect(resume(copy)).toMatchObject({ outcome: 'none', begun: { outcome: 'dropped' } });
    expect(readTree(copy.directory)).toEqual(before);
  }
});

test('backs up the tail again if the quarantine entry has lost its data', () => {
  const copy = tornCopy();
  killAtTruncation(copy, 1);
  const entry = readFileSync(join(copy.directory, 'RECOVERING'), 'utf8');
  const piece = readdirSync(entry).find((name) => name.startsWith(log)) ?? '';
  writeFileSync(join(entry, piece), 'other bytes');
  const { quarantine, begun } = resume(copy);
  expect(begun).toEqual({ entry, outcome: 'dropped' });
  expect(quarantine).not.toBe(entry);
  expect(readFileSync(join(quarantine ?? '', piece))).toEqual(tornAt(3));
});
