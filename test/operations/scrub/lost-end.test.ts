import { appendFileSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  encodeIndex,
  framesOf,
  logName,
  snapshotTree,
  writeLog,
} from '../../helpers/clusters/log-files.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';
import { NODE, place, scrubbed, seal } from '../../helpers/operations/scrubbing.js';

const FRAME = framesOf(0, 1).length;

describe('detecting sealed files without metadata', () => {
  test('treats a segment with a successor as sealed and counts skipped files', async () => {
    const { root, state } = place(1);
    writeLog(join(root, 'events-r0-s1'), 10, framesOf(10, 15));
    writeLog(join(root, 'shard_1', 'events-r0-s3'), 20, framesOf(20, 21));
    // A segment of another range is not a successor.
    writeLog(join(root, 'events-r1-s0'), 0, framesOf(0, 1));
    const bare = await scrubbed(root, state);
    expect(bare).toMatchObject({ filesKnown: 3, findings: [] });
    expect(bare).toMatchObject({ filesUnsealed: 2, bytesUnsealed: 2 * FRAME, filesDoubtful: 2 });
    const snapshot = snapshotOf(topicJson('events', [activeJson(3, { start_offset: 20 })]));
    expect(await scrubbed(root, state, { snapshot })).toMatchObject({
      filesUnsealed: 2,
      filesDoubtful: 1,
    });
  });

  test('remembers that earlier metadata marked a file as sealed', async () => {
    const { root, state, files } = place(1);
    const path = files[1] ?? '';
    rmSync(join(dirname(path), 'SEALED'));
    const sealed = sealedJson(0, { length: 10, byte_size: 10 * FRAME, replica_set: [NODE] });
    const snapshot = snapshotOf(topicJson('events', [sealed]));
    expect(await scrubbed(root, `${state}-2`)).toMatchObject({ filesKnown: 1, filesUnsealed: 1 });
    expect(await scrubbed(root, state, { snapshot })).toMatchObject({ filesKnown: 2 });
    writeFileSync(path, framesOf(5, 10, 'other'));
    const bare = await scrubbed(root, state);
    expect(bare).toMatchObject({ filesKnown: 2, filesUnsealed: 0, summary: { changed: 1 } });
  });
});

describe('a sealed file truncated at a record boundary before its first scrub', () => {
  test('is detected from the start of the next segment until it is backfilled', async () => {
    const { root, state, files } = place(1);
    const path = files[1] ?? '';
    writeLog(join(root, 'events-r0-s1'), 10, framesOf(10, 11));
    truncateSync(path, 3 * FRAME);
    const { findings } = await scrubbed(root, state);
    expect(findings).toMatchObject([{ path, kind: 'short', position: 3 * FRAME, offset: 8n }]);
    expect(findings[0]?.detail).toBe(
      'offsets 8 to 9 are missing at its end: the next segment begins at 10',
    );
    appendFileSync(path, framesOf(8, 10));
    expect((await scrubbed(root, state)).findings).toEqual([]);
  });

  test('is detected from trailing zeros unless all records are known to be present', async () => {
    const { root, state, files } = place(1);
    const path = files[1] ?? '';
    const bytes = readFileSync(path).fill(0, 3 * FRAME);
    writeFileSync(path, bytes);
    // Without a seal marker, the zeros are preallocated space.
    expect((await scrubbed(root, state)).findings).toEqual([]);
    seal(dirname(path), 5);
    const { findings } = await scrubbed(root, state);
    expect(findings).toMatchObject([{ path, kind: 'gaps', position: 3 * FRAME, offset: 8n }]);
    expect(findings[0]?.detail).toContain(`${2 * FRAME} zero bytes; sealing removes padding`);
    writeLog(join(root, 'events-r0-s1'), 8, framesOf(8, 9));
    expect((await scrubbed(root, state)).findings).toEqual([]);
  });

  test('is detected from its index, which is not reported as bad', async () => {
    const { root, state, files } = place(1);
    const path = files[1] ?? '';
    const entries = [0, 4].map((n) => ({ offset: BigInt(5 + n), position: BigInt(n * FRAME) }));
    writeFileSync(join(dirname(path), logName(5, '.idx')), encodeIndex(entries));
    const before = snapshotTree(root);
    expect((await scrubbed(root, state)).findings).toEqual([]);
    expect(snapshotTree(root)).toEqual(before);
    truncateSync(path, 3 * FRAME);
    const { findings } = await scrubbed(root, `${state}-2`);
    expect(findings).toMatchObject([{ path, kind: 'gaps', position: 3 * FRAME, offset: 8n }]);
    expect(findings[0]?.detail).toContain('offsets 8 to 9 or more are missing at its end');
    // Once the expected end is known, it is reported in a single finding.
    writeLog(join(root, 'events-r0-s1'), 10, framesOf(10, 11));
    const known = await scrubbed(root, `${state}-2`);
    expect(known.findings).toMatchObject([{ path, kind: 'short', offset: 8n }]);
  });
});
