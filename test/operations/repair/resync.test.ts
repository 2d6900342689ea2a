import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { frames } from '../../helpers/clusters/copies.js';
import { divergeAt, rotIn } from '../../helpers/clusters/repair-files.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import { FIRST, activeCluster, blank, torn } from '../../helpers/operations/active-cluster.js';
import { storedBytes } from '../../helpers/operations/repairing.js';

/*
 * The on-disk state that a resync must produce so that any node can start first. The segment starts
 * at offset 0.
 */

const whole = frames(0, 9);

describe('resyncing an active segment', () => {
  test('compares copies at every offset, not only at their ends', () => {
    const { place, run } = activeCluster(
      [{ from: 0, to: 9, damage: divergeAt(0, 4) }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    const before = contentState(place);
    const { status, outcomes } = run(['--apply']);
    expect([status, outcomes]).toEqual([1, ['conflict', 'conflict', 'conflict']]);
    expect(contentState(place)).toEqual(before);
  });

  test('reports a conflict for divergent records after corruption, regardless of majority', () => {
    const damage = (bytes: Buffer): Buffer => rotIn(0, 2)(divergeAt(0, 7)(bytes));
    const { run } = activeCluster(
      [{ from: 0, to: 9, damage }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    expect(run([]).outcomes).toEqual(['conflict', 'conflict', 'conflict']);
  });

  test('extends all copies to the longest, even if most are shorter', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7 }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 7 }],
    );
    const { status, segment, outcomes } = run(['--apply']);
    expect([status, segment?.end_offset, outcomes]).toEqual([0, 9, ['mended', 'whole', 'mended']]);
    for (const node of ['n1', 'n2', 'n3'])
      expect(storedBytes(directory(node)).equals(whole)).toBe(true);
    expect(run([]).outcomes).toEqual(['whole', 'whole', 'whole']);
  });

  test('drops and lists out-of-sequence records beyond the clean end of a majority', () => {
    const skipping = (): Buffer => Buffer.concat([frames(0, 6), frames(7, 9)]);
    const { run, directory } = activeCluster(
      [{ from: 0, to: 9, damage: skipping }],
      [{ from: 0, to: 7 }],
      [{ from: 0, to: 7 }],
    );
    expect(run(['--apply'])).toMatchObject({
      status: 0,
      segment: { unproven: [{ offsets: [{ first: 7, last: 8 }], kept: false }] },
    });
    for (const node of ['n1', 'n2', 'n3'])
      expect(storedBytes(directory(node)).equals(frames(0, 7))).toBe(true);
  });

  test('appends directly after the last intact record', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7, damage: (bytes) => blank(torn(7)(bytes)) }],
      [{ from: 0, to: 9, damage: blank }],
      [{ from: 0, to: 8, damage: torn(8, 41) }],
    );
    expect(run(['--apply']).outcomes).toEqual(['mended', 'whole', 'mended']);
    expect(storedBytes(directory('n1')).equals(whole)).toBe(true);
    expect(storedBytes(directory('n2')).equals(blank(whole))).toBe(true);
    expect(storedBytes(directory('n3')).equals(whole)).toBe(true);
  });

  test('keeps preallocated space only in the last file', () => {
    const { run, directory } = activeCluster(
      [
        { from: 0, to: 5, damage: blank },
        { from: 5, to: 9, damage: blank },
      ],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    expect(run(['--apply']).outcomes).toEqual(['mended', 'whole', 'whole']);
    expect(readFileSync(join(directory('n1'), `${FIRST}.log`)).equals(frames(0, 5))).toBe(true);
  });

  test('starts a new file after a sealed file and leaves the sealed file unchanged', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7 }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    const sealed = directory('n1');
    const index = Buffer.alloc(16);
    writeFileSync(join(sealed, `${FIRST}.sealed`), '');
    writeFileSync(join(sealed, `${FIRST}.idx`), index);
    const before = statSync(join(sealed, `${FIRST}.log`), { bigint: true });
    expect(run(['--apply']).outcomes).toEqual(['mended', 'whole', 'whole']);
    expect(readdirSync(sealed).sort()).toEqual([
      `${FIRST}.idx`,
      `${FIRST}.log`,
      `${FIRST}.sealed`,
      '00000000000000000007.log',
    ]);
    expect(statSync(join(sealed, `${FIRST}.log`), { bigint: true }).ino).toBe(before.ino);
    expect(storedBytes(sealed).equals(whole)).toBe(true);
  });

  test('unseals a corrupt last file so that nodes can append to it', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 9, damage: rotIn(0, 3) }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    writeFileSync(join(directory('n1'), `${FIRST}.sealed`), '');
    expect(run(['--apply']).outcomes).toEqual(['mended', 'whole', 'whole']);
    expect(readdirSync(directory('n1'))).toEqual([`${FIRST}.log`]);
  });

  test('removes the index of an unsealed last file that it writes to', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7 }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    writeFileSync(join(directory('n1'), `${FIRST}.idx`), Buffer.alloc(16));
    run(['--apply']);
    expect(readdirSync(directory('n1'))).toEqual([`${FIRST}.log`]);
  });

  test('creates a missing copy with records only, even on the primary', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    rmSync(directory('n1'), { recursive: true });
    expect(run(['--apply']).outcomes).toEqual(['mended', 'whole', 'whole']);
    expect(readdirSync(directory('n1'))).toEqual([`${FIRST}.log`]);
    expect(storedBytes(directory('n1')).equals(whole)).toBe(true);
  });

  test('keeps SEALED and removes SETTLED, even if nothing else changes', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7 }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    for (const node of ['n1', 'n2']) {
      writeFileSync(join(directory(node), 'SEALED'), '');
      writeFileSync(join(directory(node), 'SETTLED'), '');
    }
    expect(run(['--apply']).outcomes).toEqual(['mended', 'mended', 'whole']);
    for (const node of ['n1', 'n2']) {
      expect(readdirSync(directory(node)).sort()).toEqual([`${FIRST}.log`, 'SEALED']);
    }
    expect(run([]).outcomes).toEqual(['whole', 'whole', 'whole']);
  });

  test('preserves interrupted rewrites and unknown files', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7 }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    const others = [`${FIRST}.log.rewrite`, `${FIRST}.manifest.tmp`, 'notes.txt'];
    for (const name of others) writeFileSync(join(directory('n1'), name), 'x');
    expect(run(['--apply']).status).toBe(0);
    expect(readdirSync(directory('n1')).sort()).toEqual([`${FIRST}.log`, ...others].sort());
  });

  test('gives new files the owner and permissions of the existing files', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7 }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    const log = join(directory('n1'), `${FIRST}.log`);
    chmodSync(log, 0o640);
    const before = statSync(log);
    run(['--apply']);
    const { uid, gid, mode } = statSync(log);
    expect([uid, gid, mode]).toEqual([before.uid, before.gid, before.mode]);
  });
});

describe('a torn write', () => {
  test('is neither corruption nor loss at the end of the longest copy', () => {
    const { place, run } = activeCluster(
      [{ from: 0, to: 9, damage: torn(9) }],
      [{ from: 0, to: 9, damage: (bytes) => blank(torn(9)(bytes)) }],
      [{ from: 0, to: 9, damage: torn(9, 3) }],
    );
    const before = contentState(place);
    const { status, segment, outcomes } = run(['--apply']);
    expect([status, outcomes]).toEqual([0, ['whole', 'whole', 'whole']]);
    expect(segment?.copies.map(({ reason }) => reason)).toEqual([null, null, null]);
    expect(contentState(place)).toEqual(before);
  });

  test('is truncated if a preallocating node would leave part of it', () => {
    const start = Buffer.from(frames(9, 10).subarray(0, 35));
    start.writeUInt32BE(200_000, 2);
    const large = (bytes: Buffer) => Buffer.concat([bytes, start, Buffer.alloc(70_000, 'x')]);
    const { run, directory } = activeCluster(
      [{ from: 0, to: 9, damage: large }],
      [{ from: 0, to: 9, damage: (bytes) => Buffer.concat([large(bytes), Buffer.alloc(300_000)]) }],
      [{ from: 0, to: 9 }],
    );
    const { segment, outcomes } = run(['--apply']);
    expect(outcomes).toEqual(['mended', 'mended', 'whole']);
    expect(segment?.copies.map(({ reason }) => reason)).toEqual([null, null, null]);
    expect(storedBytes(directory('n1')).equals(whole)).toBe(true);
    expect(storedBytes(directory('n2')).equals(whole)).toBe(true);
  });

  test('is distinguished from a complete record that was corrupted later', () => {
    const copies = [0, 1, 2].map(() => [{ from: 0, to: 9, damage: rotIn(0, 8) }]);
    const { run } = activeCluster(...copies);
    const { segment, outcomes } = run([]);
    expect([segment?.end_offset, outcomes]).toEqual([8, ['mended', 'mended', 'mended']]);
    expect(segment?.copies[0]?.reason).toContain('--heal-bits');
  });
});

test('reports missing records if all copies begin after the start of the segment', () => {
  const copies = [0, 1, 2].map(() => [{ from: 4, to: 9 }]);
  const { run } = activeCluster(...copies);
  const { status, segment, outcomes } = run([]);
  expect([status, outcomes]).toEqual([1, ['incomplete', 'incomplete', 'incomplete']]);
  expect(segment?.missing).toMatchObject([{ first: 0, last: 3 }]);
});

test('restores a missing first file from another copy', () => {
  const { run, directory } = activeCluster(
    [{ from: 4, to: 9 }],
    [{ from: 0, to: 9 }],
    [{ from: 0, to: 9 }],
  );
  expect(run(['--apply']).outcomes).toEqual(['mended', 'whole', 'whole']);
  expect(storedBytes(directory('n1')).equals(whole)).toBe(true);
});

test('leaves an empty active segment unchanged', () => {
  const { run, directory } = activeCluster(
    [{ from: 0, to: 0 }],
    [{ from: 0, to: 0 }],
    [{ from: 0, to: 0 }],
  );
  rmSync(directory('n1'), { recursive: true });
  rmSync(directory('n2'), { recursive: true });
  mkdirSync(directory('n2'));
  const { status, outcomes } = run(['--apply']);
  expect([status, outcomes?.sort()]).toEqual([0, ['skipped', 'whole', 'whole']]);
  expect(existsSync(directory('n1'))).toBe(false);
});
