import { appendFileSync, rmSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';
import { NODE, place, scrubbed, TestClock } from '../../helpers/operations/scrubbing.js';

const FRAME = framesOf(0, 1).length;

describe('detecting short copies from the metadata on the first scrub', () => {
  const [length, byteSize] = [10, 10 * FRAME];
  const sealed = sealedJson(0, { length, byte_size: byteSize, replica_set: [NODE] });
  const snapshot = snapshotOf(topicJson('events', [sealed]));

  test('reports a copy truncated at a record boundary', async () => {
    const { root, state, files } = place(1);
    expect((await scrubbed(root, state, { snapshot })).findings).toEqual([]);
    truncateSync(files[1] ?? '', 3 * FRAME);
    const { findings, summary } = await scrubbed(root, `${state}-2`, { snapshot });
    expect(findings).toMatchObject([
      { path: files[1], kind: 'short', position: 3 * FRAME, offset: 8n },
    ]);
    expect(findings[0]?.detail).toContain(`offsets 8 to 9 are missing at its end`);
    expect(summary).toMatchObject({ short: 1, open: 1 });
    // A backfill closes the finding, and the appended records join the baseline.
    appendFileSync(files[1] ?? '', framesOf(8, 10));
    expect((await scrubbed(root, `${state}-2`, { snapshot })).findings).toEqual([]);
  });

  test('reports a copy without its first file, but not an overrun', async () => {
    const { root, state, files } = place(1);
    appendFileSync(files[1] ?? '', framesOf(10, 12));
    expect((await scrubbed(root, state, { snapshot })).findings).toEqual([]);
    truncateSync(files[1] ?? '', 5 * FRAME);
    rmSync(files[0] ?? '');
    expect((await scrubbed(root, state, { snapshot })).findings).toMatchObject([
      { path: files[1], kind: 'short', position: null, offset: null },
    ]);
  });

  test.each([
    ['filled', 'growing', (path: string) => appendFileSync(path, framesOf(8, 9))],
    ['deleted', 'gone', (path: string) => rmSync(dirname(path), { recursive: true })],
  ])('does not report a copy while it is %s', async (_, reason, change) => {
    const { root, state, files } = place(1);
    const path = files[1] ?? '';
    truncateSync(path, 3 * FRAME);
    let sleeps = 0;
    // Two seconds after the first check.
    const clock = new TestClock(() => ++sleeps === 20 && change(path));
    const answer = await scrubbed(root, state, { snapshot, clock });
    expect(answer).toMatchObject({ findings: [], skipped: [{ path, reason }] });
  });

  test('counts missing copies and unsealed files without reporting findings', async () => {
    const { root, state, files } = place(2);
    rmSync(dirname(files[0] ?? ''), { recursive: true });
    writeLog(join(root, 'events-r0-s2'), 10, framesOf(10, 11));
    const counted = { findings: [], filesUnsealed: 1, copiesAbsent: 1 };
    expect(await scrubbed(root, state, { snapshot })).toMatchObject(counted);
    expect(await scrubbed(root, state)).toMatchObject({ ...counted, copiesAbsent: null });
  });
});
