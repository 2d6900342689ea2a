/* Cases in which one wrong fact about a file would change what is truncated or advised. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseCopyKey } from '../../src/control-plane/copy-key.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import type { OverrunInputs } from '../../src/engine/overruns/overrun-inputs.js';
import { inspectFileSteps } from '../../src/engine/reading/inspect-file.js';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { renderSettlingMarker } from '../../src/format/layout/markers.js';
import { runToEnd } from '../../src/format/scan/walk.js';
import { planCopy } from '../../src/operations/settle/plan-copy.js';
import { settleLocalNodes } from '../../src/operations/settle/settle.js';
import { frames, makeCopy, tornAt } from '../helpers/clusters/copies.js';
import { logName } from '../helpers/clusters/log-files.js';
import {
  byInventory,
  FENCE,
  log,
  N1,
  N2,
  PADDING,
  reviewMetadata,
  S0,
  sealedAs,
  sealedLog,
  smallCluster,
  withRaftState,
  writeCopy,
  type SmallCluster,
} from '../helpers/clusters/small-cluster.js';
import { withBadRange } from '../helpers/disk/bad-range.js';
import { withoutProcesses } from '../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../helpers/disk/temp.js';

/** The records appear to have been written an hour after the seal. */
const FAST_CLOCK = { sealed_at: 1_700_000_000_000 - 3_600_000 };

/** More than the server examines when it classifies a tail. */
const LOST_PAGES = Buffer.alloc(70_000);

const REFUSED = { error: { code: 'EMETADATA' } };

async function applySettle(
  { root, inputs }: SmallCluster,
  options: Partial<OverrunInputs> = {},
  { disk = nodeDisk, dropRot = false } = {},
) {
  const request = {
    inputs: { ...inputs, ...options },
    plan: null,
    apply: true,
    all: true,
    dropRot,
    quarantine: join(root, 'quarantine'),
    assumeStopped: false,
  };
  const { results } = await settleLocalNodes(withoutProcesses(disk), request, {
    unseen: () => undefined,
  });
  return results;
}

function logOnN1({ root }: SmallCluster, base = 0): Buffer {
  return readFileSync(join(root, 'n1', S0, logName(base)));
}

test('refuses a seal that both replicas exceed, although one sealed file ends inside its first excess record', async () => {
  const segments = [sealedAs(0, 0, 3, { replica_set: [N1, N2] })];
  const cluster = smallCluster(segments, {
    [S0]: [sealedLog(0, frames(0, 5)), sealedLog(0, frames(0, 3), tornAt(3))],
  });
  const results = await applySettle(cluster, { state: withRaftState(cluster.state, segments) });
  expect(logOnN1(cluster)).toEqual(frames(0, 5));
  expect(results).toMatchObject([
    { replica: N1, error: { code: 'EMETADATA' } },
    { replica: N2, error: { code: 'EMETADATA' } },
  ]);
});

test('keeps an overrun if a follower has records after lost pages at the seal', async () => {
  const cluster = smallCluster([sealedAs(0, 0, 3)], {
    [S0]: [
      log(0, frames(0, 300)),
      log(0, frames(0, 3), LOST_PAGES, frames(250, 300), LOST_PAGES),
      log(0, frames(0, 3)),
    ],
  });
  const [result] = await applySettle(cluster);
  expect(result).toMatchObject({ replica: N1, error: { code: 'EMETADATA' } });
  expect(logOnN1(cluster)).toEqual(frames(0, 300));
});

test.each([
  ['lost pages', frames(0, 3), false, { outcome: 'confirmed' }],
  ['lost pages, even with --drop-rot', frames(0, 3), true, REFUSED],
  ['a torn write and lost pages', frames(0, 4).subarray(0, -20), false, REFUSED],
])('keeps the records that the only replica has after %s', async (_, start, dropRot, expected) => {
  const bytes = Buffer.concat([start, LOST_PAGES, frames(250, 300), LOST_PAGES]);
  const cluster = smallCluster([sealedAs(0, 0, 3, { replica_set: [N1] })], {
    [S0]: [log(0, bytes)],
  });
  const results = await applySettle(cluster, {}, { dropRot });
  expect(results).toMatchObject([expected]);
  expect(logOnN1(cluster)).toEqual(bytes);
});

test('keeps the records that the only replica has around a bad sector beyond the seal', async () => {
  const cluster = smallCluster([sealedAs(0, 0, 3, { replica_set: [N1] })], {
    [S0]: [log(0, frames(0, 400))],
  });
  const disk = withBadRange(nodeDisk, join(cluster.root, 'n1', S0, logName(0)), 4096, 8192);
  expect(await applySettle(cluster, {}, { disk })).toMatchObject([
    { error: { code: 'EMETADATA' } },
  ]);
  expect(logOnN1(cluster)).toEqual(frames(0, 400));
});

test.each([
  ['before the seal', 0, 300],
  ['in blank space', 20480, 300],
  ['at the seal', 12288, 310],
])('settles an overrun unless a bad sector can hide a majority: %s', async (_, position, end) => {
  const cluster = smallCluster([sealedAs(0, 0, 300)], {
    [S0]: [
      log(0, frames(0, 310)),
      log(0, frames(0, 300), Buffer.alloc(32768)),
      log(0, frames(0, 300)),
    ],
  });
  const follower = join(cluster.root, 'n2', S0, logName(0));
  await applySettle(
    cluster,
    {},
    { disk: withBadRange(nodeDisk, follower, position, position + 4096) },
  );
  expect(logOnN1(cluster)).toEqual(frames(0, end));
});

test('keeps a last sealed record that looks torn because of a flipped bit', async () => {
  // Without headers, a record ends in zeros.
  const last = encodeFrame({
    offset: 2n,
    timestamp: 1n,
    key: null,
    value: Buffer.from('paid'),
    headers: [],
  });
  const byteSize = frames(0, 2).length + last.length;
  const flipped = Buffer.concat([frames(0, 2), last, Buffer.alloc(8192)]);
  const position = byteSize - 6;
  flipped.writeUInt8(flipped.readUInt8(position) ^ 1, position);
  const cluster = smallCluster([sealedAs(0, 0, 3, { replica_set: [N1], byte_size: byteSize })], {
    [S0]: [log(0, flipped)],
  });
  expect(await applySettle(cluster)).toMatchObject([{ outcome: 'short', droppedBytes: 0 }]);
  expect(logOnN1(cluster)).toEqual(flipped);
});

test('does not resume the interrupted settle of a copy that --failed excludes', async () => {
  const seal = { startOffset: 0n, endOffset: 3n, byteSize: BigInt(frames(0, 3).length), lost: [] };
  const SETTLING = renderSettlingMarker({ ...seal, quarantine: null, manifests: [] });
  const interrupted = { ...log(0, frames(0, 5)), SETTLING };
  const cluster = smallCluster([sealedAs(0, 0, 3)], {
    [S0]: [interrupted, interrupted, log(0, frames(0, 3))],
  });
  const failed = [parseCopyKey(`${S0}/${N1}`, '--failed')];
  const results = await applySettle(cluster, { failed, trustMetadata: [S0] });
  expect(logOnN1(cluster)).toEqual(frames(0, 5));
  expect(results).toMatchObject([{ replica: N2, outcome: 'trimmed' }]);
});

test('refuses a copy that has shrunk since the plan, but is still overrun', () => {
  const copy = makeCopy(tempDirectory(), { end: 3, files: [{ base: 0, records: 5 }] });
  const plannedBytes = BigInt(frames(0, 6).length);
  expect(() => runToEnd(planCopy(nodeDisk, { ...copy, plannedBytes }, false))).toThrow(
    `the copy has ${frames(0, 5).length} bytes but had ${plannedBytes} when the plan was made`,
  );
});

test('reports that a node discards the torn tail of a fenced file without a .sealed marker', () => {
  const path = join(
    writeCopy({ ...log(0, frames(0, 3), tornAt(3), PADDING), ...FENCE }),
    logName(0),
  );
  const markers = { fenced: true, sealed: false, indexed: false, manifested: false };
  const target = { path, segment: S0, baseOffset: 0n, ...markers };
  expect(runToEnd(inspectFileSteps(nodeDisk, target, { preallocBytes: 0 })).report).toMatchObject({
    classification: 'torn',
    action: 'discard_tail',
    sealed: false,
    fenced: true,
    integrity: { sealed: false },
  });
});

test('settles despite a fast producer clock if rolled copies confirm the sealed size', async () => {
  const rolled = (end: number) => ({ ...sealedLog(0, frames(0, 2)), ...log(2, frames(2, end)) });
  const cluster = smallCluster([sealedAs(0, 0, 4, FAST_CLOCK)], {
    [S0]: [rolled(6), rolled(4), rolled(4)],
  });
  expect(await applySettle(cluster)).toMatchObject([{ replica: N1, outcome: 'trimmed' }]);
  expect(logOnN1(cluster, 2)).toEqual(frames(2, 4));
});

test.each<[string, number, string[]]>([
  ['trusts a seal whose size they confirm', 4, []],
  ['doubts a seal that they all exceed', 5, ['reused']],
])('with a fast producer clock and inventories of padded copies, %s', async (_, end, reasons) => {
  const padded = (records: number) => log(0, frames(0, records), PADDING);
  const cluster = smallCluster([sealedAs(0, 0, 4, FAST_CLOCK)], {
    [S0]: [padded(6), padded(end), padded(end)],
  });
  const { staleness } = await reviewMetadata(cluster, await byInventory(cluster));
  expect([...staleness.values()]).toEqual(reasons);
});
