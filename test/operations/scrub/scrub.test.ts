import {
  appendFileSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Clock } from '../../../src/operations/scrub/clock.js';
import { framesOf, logName, snapshotTree, writeLog } from '../../helpers/clusters/log-files.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { place, scrubbed, seal, TestClock } from '../../helpers/operations/scrubbing.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const FRAME = framesOf(0, 1).length;

function flip(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes[at] = (bytes[at] ?? 0) ^ 0x5a;
  writeFileSync(path, bytes);
}

test('reports nothing for intact files and does not modify the node', async () => {
  const { root, state } = place();
  const before = snapshotTree(root);
  const answer = await scrubbed(root, state);
  expect(answer).toMatchObject({
    complete: true,
    filesChecked: 4,
    filesKnown: 4,
    neverChecked: 0,
    findings: [],
    skipped: [],
    errors: [],
  });
  expect(answer.bytesChecked).toBe(20 * FRAME);
  expect(snapshotTree(root)).toEqual(before);
});

test('checks only sealed files', async () => {
  const root = join(tempDirectory(), 'data');
  const copy = join(root, 'events-r0-s0');
  for (const base of [0, 5, 10]) writeLog(copy, base, framesOf(base, base + 5));
  const state = join(dirname(root), 'state');
  expect(await scrubbed(root, state)).toMatchObject({ filesKnown: 2 });
  seal(copy, 10);
  expect(await scrubbed(root, state)).toMatchObject({ filesKnown: 3, filesChecked: 3 });
});

test('reports rot with its position, offset and last good time until it is repaired', async () => {
  const { root, state, files } = place();
  const path = files[1] ?? '';
  const good = readFileSync(path);
  await scrubbed(root, state);
  flip(path, 2 * FRAME + 20);
  const second = await scrubbed(root, state);
  expect(second.findings).toMatchObject([
    { path, segment: 'events-r0-s0', kind: 'rot', position: 2 * FRAME, offset: 7n },
  ]);
  const { firstSeen = '', lastSeenGood = null } = second.findings[0] ?? {};
  expect(lastSeenGood).not.toBeNull();
  expect(Date.parse(firstSeen)).toBeGreaterThan(0);
  const third = await scrubbed(root, state);
  expect(third.findings[0]?.firstSeen).toBe(firstSeen);
  writeFileSync(path, good);
  expect((await scrubbed(root, state)).findings).toEqual([]);
});

test('reports each corrupt record of a file', async () => {
  const { root, state, files } = place(1);
  const path = files[0] ?? '';
  for (const record of [0, 1, 3]) flip(path, record * FRAME + 15);
  const { findings } = await scrubbed(root, state);
  expect(findings.map(({ position, offset }) => [position, offset])).toEqual([
    [0, 0n],
    [FRAME, 1n],
    [3 * FRAME, 3n],
  ]);
});

describe('changed', () => {
  test('is reported for valid frames that differ from the recorded ones', async () => {
    const { root, state, files } = place(1);
    await scrubbed(root, state);
    writeFileSync(files[0] ?? '', framesOf(0, 5, 'other'));
    const { findings, summary } = await scrubbed(root, state);
    expect(findings).toMatchObject([{ path: files[0], kind: 'changed' }]);
    expect(summary).toMatchObject({ changed: 1, open: 1 });
    // The finding stays open because the last good state is retained.
    expect((await scrubbed(root, state)).summary['changed']).toBe(1);
    const accept = [files[0] ?? ''];
    expect((await scrubbed(root, state, { accept })).summary.open).toBe(0);
    expect((await scrubbed(root, state)).summary.open).toBe(0);
  });

  test('is reported for records that have disappeared', async () => {
    const { root, state, files } = place(1);
    await scrubbed(root, state);
    truncateSync(files[1] ?? '', 3 * FRAME);
    expect((await scrubbed(root, state)).findings).toMatchObject([
      { path: files[1], kind: 'changed', position: 3 * FRAME, offset: 8n },
    ]);
  });

  test('is not reported for truncation to the seal implied by the next segment', async () => {
    const { root, state, files } = place(1);
    await scrubbed(root, state);
    truncateSync(files[1] ?? '', 3 * FRAME);
    const next = join(root, 'shard_1', 'events-r0-s1');
    writeLog(next, 9, framesOf(9, 10));
    expect((await scrubbed(root, state)).summary['changed']).toBe(1);
    renameSync(join(next, logName(9)), join(next, logName(8)));
    expect((await scrubbed(root, state)).summary.open).toBe(0);
  });

  test('is not reported for a backfill or a recreated copy', async () => {
    const { root, state, files } = place(2);
    await scrubbed(root, state);
    appendFileSync(files[1] ?? '', framesOf(10, 14));
    const other = dirname(files[2] ?? '');
    renameSync(other, `${root}-old`);
    for (const base of [0, 5]) writeLog(other, base, framesOf(base, base + 5, 'new topic'));
    writeFileSync(join(other, 'SEALED'), '');
    const answer = await scrubbed(root, state);
    expect(answer).toMatchObject({ filesChecked: 4, findings: [] });
    // The appended records are now part of the baseline.
    truncateSync(files[1] ?? '', 5 * FRAME);
    expect((await scrubbed(root, state)).summary['changed']).toBe(1);
  });
});

test('reports missing offsets between two files as gaps', async () => {
  const { root, state, files } = place(1);
  renameSync(files[1] ?? '', join(dirname(files[1] ?? ''), logName(7)));
  const { findings } = await scrubbed(root, state);
  expect(findings.map(({ kind, path }) => [kind, basename(path)])).toEqual([
    ['gaps', logName(0)],
    ['gaps', logName(7)],
  ]);
  expect(findings[0]).toMatchObject({ offset: 5n, position: 5 * FRAME });
});

test('reports an incorrect index as bad_index', async () => {
  const { root, state, files } = place(1);
  const sidecar = (files[0] ?? '').replace('.log', '.idx');
  writeFileSync(sidecar, Buffer.alloc(16));
  expect((await scrubbed(root, state)).findings).toEqual([]);
  writeFileSync(sidecar, Buffer.alloc(16, 1));
  expect((await scrubbed(root, state)).findings).toMatchObject([
    { path: files[0], kind: 'bad_index' },
  ]);
});

test('closes a finding when its file is deleted, but not when it is unsealed', async () => {
  const { root, state, files } = place(2);
  flip(files[0] ?? '', 20);
  flip(files[3] ?? '', 20);
  expect((await scrubbed(root, state)).summary['rot']).toBe(2);
  rmSync(join(dirname(files[3] ?? ''), 'SEALED'));
  rmSync(dirname(files[0] ?? ''), { recursive: true });
  expect((await scrubbed(root, state)).findings).toMatchObject([{ path: files[3] }]);
});

test('tolerates a copy that is deleted or recreated during listing', async () => {
  const { root, state, files } = place();
  const gone = dirname(files[0] ?? '');
  const disk = new FaultyDisk().inject(
    { kind: 'fail', code: 'ENOENT' },
    ({ name, path }) => name === 'readDirectory' && path === gone,
    1,
  );
  expect(await scrubbed(root, state, { disk })).toMatchObject({ filesKnown: 2, errors: [] });
});

test('reports a partially deleted copy after a grace period', async () => {
  const { root, state, files } = place();
  const [log = ''] = files;
  const marker = log.replace(/log$/, 'sealed');
  writeFileSync(marker, '');
  rmSync(log);
  const removed = new TestClock(() => rmSync(marker, { force: true }));
  expect(await scrubbed(root, state, { clock: removed })).toMatchObject({ errors: [] });
  writeFileSync(marker, '');
  expect(await scrubbed(root, state)).toMatchObject({ errors: [{ path: marker, code: 'ENOLOG' }] });
});

test('keeps its state for a log directory without sealed files', async () => {
  const { root, state, files } = place(1);
  flip(files[0] ?? '', 20);
  await scrubbed(root, state);
  renameSync(root, `${root}-away`);
  mkdirSync(root);
  expect(await scrubbed(root, state)).toMatchObject({ filesKnown: 0, summary: { rot: 1 } });
  rmSync(root, { recursive: true });
  renameSync(`${root}-away`, root);
  const { findings } = await scrubbed(root, state);
  expect(findings).toMatchObject([{ path: files[0], kind: 'rot' }]);
});

describe('faulty storage', () => {
  test('reports repeated EIO as unreadable and lists the file in the errors', async () => {
    const { root, state, files } = place(1);
    const disk = new FaultyDisk();
    disk.inject(
      { kind: 'fail', code: 'EIO' },
      ({ name, path }) => name === 'read' && path === files[0],
    );
    const answer = await scrubbed(root, state, { disk });
    expect(answer.findings).toMatchObject([{ path: files[0], kind: 'unreadable' }]);
    expect(answer.errors).toMatchObject([{ path: files[0], code: 'EIO', exitCode: 3 }]);
    expect(answer.filesChecked).toBe(2);
    expect(disk.openDescriptors).toBe(0);
  });

  test('reports a transient EIO as unstable', async () => {
    const { root, state, files } = place(1);
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EIO' },
      ({ name, path }) => name === 'read' && path === files[0],
      1,
    );
    expect((await scrubbed(root, state, { disk })).findings).toMatchObject([
      { path: files[0], kind: 'unstable' },
    ]);
  });

  test('reports denied access as an error, not a finding', async () => {
    const { root, state, files } = place(1);
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EACCES' },
      ({ name, path }) => name === 'open' && path === files[0],
    );
    const answer = await scrubbed(root, state, { disk });
    expect(answer).toMatchObject({ findings: [], filesChecked: 1, neverChecked: 1 });
    expect(answer.errors).toMatchObject([{ code: 'EACCES', exitCode: 3 }]);
  });
});

test('stops at --max-time and resumes with unchecked files', async () => {
  const { root, state, files } = place(4);
  const seen = new Set<string>();
  for (let run = 0; run < files.length; run++) {
    const disk = new FaultyDisk();
    const answer = await scrubbed(root, state, { disk, maxTimeMs: 1e-6 });
    expect(answer).toMatchObject({ filesChecked: 1, complete: run === files.length });
    for (const { name, path } of disk.calls)
      if (name === 'read' && path.endsWith('.log')) seen.add(path);
  }
  expect([...seen].sort()).toEqual([...files].sort());
  expect(statSync(state).size).toBeGreaterThan(8 * 96);
});

test('checks files during a slow listing and skips none', async () => {
  const { root, state, files } = place(8);
  const disk = new FaultyDisk();
  const clock = new TestClock();
  const slow: Clock = {
    wallMs: () => clock.wallMs(),
    sleepMs: (ms) => clock.sleepMs(ms),
    nowMs: () => {
      clock.sleepMs(300);
      return clock.nowMs();
    },
  };
  expect(await scrubbed(root, state, { disk, clock: slow })).toMatchObject({
    complete: true,
    filesKnown: files.length,
    filesChecked: files.length,
    neverChecked: 0,
    nodes: [{ listed: true }],
  });
  const names = disk.calls.map(({ name, path }) => `${name} ${path}`);
  const lastListed = names.lastIndexOf(`readDirectory ${dirname(files.at(-1) ?? '')}`);
  expect(names.findIndex((name) => name.startsWith('read /'))).toBeLessThan(lastListed);
});
