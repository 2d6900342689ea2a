import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { NO_STATE, type ClusterState } from '../../src/engine/cluster/cluster-state.js';
import type { RaftState } from '../../src/engine/raft/read-raft.js';
import type { CopyToCompare } from '../../src/operations/compare/copy-location.js';
import {
  awaitingMetadata,
  isEarlierBackup,
} from '../../src/operations/diagnose/metadata-review.js';
import type { LocatedSegment } from '../../src/operations/diagnose/located-segment.js';
import type { SegmentDiagnosis } from '../../src/policy/segment/assess/diagnose-segment.js';
import { NO_FILES } from '../../src/policy/metadata/cluster-files.js';
import { frames } from '../helpers/clusters/copies.js';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { recordAt, TIMESTAMP } from '../helpers/clusters/log-files.js';
import {
  log,
  N1,
  N2,
  N3,
  reviewMetadata,
  S0,
  S1,
  S2,
  sealedAs,
  smallCluster,
  withRaftState,
  writeCopy,
  type Files,
  type SmallCluster,
} from '../helpers/clusters/small-cluster.js';
import { activeJson } from '../helpers/clusters/snapshots.js';

const records = (from: number, to: number): Files => log(from, frames(from, to));
const everywhere = (files: Files): Files[] => [files, files, files];
const unread = (...names: string[]) => ({ unread: { names: new Set(names), sizeOnly: null } });

/** Gives the nodes a Raft state that is separate from the snapshot. Only its entries are read. */
function withOwn(cluster: SmallCluster, segments: Record<string, unknown>[]): SmallCluster {
  const state: ClusterState = {
    ...withRaftState(cluster.state, segments),
    separate: {} as RaftState,
  };
  return { ...cluster, state };
}

describe('the collected files', () => {
  const names = [0, 1, 2, 3, 4, 5, 6].map((seq) => `events-r0-s${seq}`);
  const sealed = [0, 1, 2, 3, 4, 5].map((seq) => sealedAs(seq, seq, seq + 1));
  const segments = [...sealed, activeJson(6, { start_offset: 6 })];
  const healthy = Object.fromEntries(
    names.map((name, at) => [name, everywhere(records(at, at + 1))]),
  );

  test('include the first stored segment, unhealthy segments, their successors and active segments', async () => {
    const seen: boolean[] = [];
    const cluster = smallCluster(segments, { ...healthy, [S2]: [records(2, 3), records(2, 3)] });
    const { files } = await reviewMetadata(cluster, {
      onCompared: (_, isHealthy) => seen.push(isHealthy),
    });
    expect(files.segments).toEqual([0, 2, 3, 6].map((at) => names[at]));
    expect(seen).toEqual([true, true, false, true, true, true, true]);
    expect([files.copiesOf(S1), files.missingOn(S1)]).toEqual([[], []]);
  });

  test('include a segment that the Raft state does not list, and its successor', async () => {
    const { files } = await reviewMetadata(
      withOwn(smallCluster(segments, healthy), segments.toSpliced(2, 1)),
    );
    expect(files.segments).toEqual([0, 2, 3, 6].map((at) => names[at]));
  });

  test('omit an empty segment that precedes the first stored one', async () => {
    const cluster = smallCluster([sealedAs(0, 0, 0), sealedAs(1, 0, 1)], {
      [S1]: everywhere(records(0, 1)),
    });
    expect((await reviewMetadata(cluster)).files.segments).toEqual([S1]);
  });

  test('distinguish a missing copy from an empty volume', async () => {
    const cluster = smallCluster(sealed.slice(0, 2), {
      [S0]: [records(0, 1), records(0, 1)],
      [S1]: [records(1, 2)],
    });
    const { files } = await reviewMetadata(cluster);
    expect(files.copiesOf(S1).map((copy) => [copy.node, copy.endOffset()])).toEqual([[N1, 2n]]);
    expect([files.missingOn(S1), files.emptyNodes]).toEqual([[N2], [N3]]);
  });

  test('assume that the replicas of an unread segment have it', async () => {
    const cluster = smallCluster([sealedAs(0, 0, 1, { replica_set: [N1, N2] })], {});
    const { files } = await reviewMetadata(cluster, unread(S0, S1));
    expect(files.copiesOf(S0).map((copy) => [copy.node, copy.endOffset()])).toEqual([
      [N1, null],
      [N2, null],
    ]);
    expect([files.copiesOf(S1), files.emptyNodes]).toEqual([[], [N3]]);
  });

  test('are empty without metadata', async () => {
    const cluster = {
      ...smallCluster([], {
        [S0]: everywhere(records(0, 3)),
        [S1]: [records(3, 5), records(3, 4)],
      }),
      state: NO_STATE,
    };
    expect(await reviewMetadata(cluster)).toEqual({
      files: NO_FILES,
      staleness: new Map(),
      minorityOverruns: new Map(),
      majorities: new Map(),
      awaitingReplicas: new Set(),
      expiries: new Map(),
      unlisted: new Map(),
      leftovers: new Set(),
    });
  });
});

describe('the findings', () => {
  test('separate leftovers from segments that may be newer than the metadata', async () => {
    const cluster = smallCluster([activeJson(1, { start_offset: 3 })], {
      [S0]: [records(0, 3)],
      [S1]: [records(3, 6), records(3, 5), records(3, 5)],
      [S2]: everywhere(records(5, 7)),
    });
    const { leftovers, unlisted, staleness } = await reviewMetadata(cluster, { running: true });
    expect([[...leftovers], [...unlisted], [...staleness]]).toEqual([
      [S0],
      [[S2, 'newer']],
      [[S1, 'rolled']],
    ]);
  });

  test.each<[string, Files[]]>([
    ['out-of-sync', [records(0, 5), records(0, 3), records(0, 3)]],
    ['identical', everywhere(records(0, 5))],
  ])(
    'doubt an active segment whose %s copies exceed the seal in the Raft state, unless nodes are running',
    async (_, copies) => {
      const cluster = withOwn(smallCluster([activeJson(0)], { [S0]: copies }), [sealedAs(0, 0, 3)]);
      expect([...(await reviewMetadata(cluster)).staleness]).toEqual([[S0, 'contradicted']]);
      expect([...(await reviewMetadata(cluster, { running: true })).staleness]).toEqual([]);
    },
  );

  test('compare the end of an unhealthy active segment with the seal in the Raft state', async () => {
    const cluster = smallCluster([activeJson(0)], { [S0]: [records(0, 5), records(0, 3)] });
    const state = withRaftState(cluster.state, [sealedAs(0, 0, 3)]);
    expect([...(await reviewMetadata({ ...cluster, state })).staleness]).toEqual([
      [S0, 'contradicted'],
    ]);
  });

  test('do not doubt an unread segment only because its seal may be uncommitted', async () => {
    const cluster = withOwn(smallCluster([sealedAs(0, 0, 3)], {}), [sealedAs(0, 0, 3)]);
    const entry = cluster.state.snapshot?.byName.get(S0);
    expect(Object.assign(entry ?? {}, { uncertain: true })).toMatchObject({ name: S0 });
    expect([...(await reviewMetadata(cluster, unread(S0))).staleness]).toEqual([]);
  });

  test('doubt an unread segment whose seal the Raft state contradicts', async () => {
    const cluster = withOwn(smallCluster([sealedAs(0, 0, 3)], {}), [sealedAs(0, 0, 5)]);
    expect([...(await reviewMetadata(cluster, unread(S0))).staleness]).toEqual([
      [S0, 'contradicted'],
    ]);
  });

  test('report the first reason to doubt a segment', async () => {
    const cluster = smallCluster([activeJson(0)], {
      [S0]: [records(0, 5), records(0, 3)],
      [S1]: everywhere(records(3, 4)),
    });
    const { staleness } = await reviewMetadata(withOwn(cluster, [sealedAs(0, 0, 3)]));
    expect(staleness.get(S0)).toBe('rolled');
  });

  // n1 has the sealed size only because of its padding, and the records are newer than the seal.
  test.each<[string, Uint8Array, string[]]>([
    ['agree', frames(0, 1), []],
    ['diverge', encodeFrame(recordAt(0, 'another value')), ['reused']],
  ])(
    'accept a file size as confirmation of a seal only without a conflict: the copies %s',
    async (_, third, reasons) => {
      const padded = log(0, frames(0, 2), Buffer.alloc(frames(2, 3).length));
      const cluster = smallCluster([sealedAs(0, 0, 3, { sealed_at: 1 })], {
        [S0]: [padded, null, log(0, third)],
      });
      expect([...(await reviewMetadata(cluster)).staleness.values()]).toEqual(reasons);
    },
  );
});

describe('stale metadata', () => {
  const diagnosisOf = (...copies: [string, string][]) =>
    ({
      lost: [{ first: 0n, last: 2n }],
      copies: copies.map(([status, need]) => ({ status, need })),
    }) as unknown as SegmentDiagnosis;

  test('replaces changes with a refresh', () => {
    const diagnosis = diagnosisOf(
      ['rot', 'repair'],
      ['ok', 'settle'],
      ['missing', 'keep'],
      ['rot', 'keep'],
      ['missing', 'nothing'],
    );
    expect(awaitingMetadata(diagnosis)).toEqual(
      diagnosisOf(
        ['rot', 'retake'],
        ['ok', 'retake'],
        ['missing', 'retake'],
        ['rot', 'keep'],
        ['missing', 'nothing'],
      ),
    );
  });

  test('reports no loss for a segment that every node lacks', () => {
    expect(awaitingMetadata(diagnosisOf(['missing', 'keep'])).lost).toEqual([]);
  });
});

test('dates a backup against the opening of the segment, or else the first record of a replica', () => {
  const later = TIMESTAMP + 30n * 86_400_000n;
  const copyFrom = (timestamp: bigint): string =>
    writeCopy(log(0, encodeFrame({ ...recordAt(0), timestamp })));
  const location = (timestamp: bigint, isStray: boolean): CopyToCompare => ({
    node: N1,
    root: null,
    isStray,
    place: { kind: 'directory', path: copyFrom(timestamp) },
  });
  const backup = {
    segment: 't-r0-s0',
    directory: copyFrom(TIMESTAMP),
    offsets: [{ first: 0n, last: 0n }],
    isCut: false,
    followsEnd: false,
  };
  const segment = {
    locations: [location(TIMESTAMP, true), location(later, false)],
  } as unknown as LocatedSegment;
  expect(isEarlierBackup(nodeDisk, backup, segment, null)).toBe(true);
  expect(isEarlierBackup(nodeDisk, backup, segment, TIMESTAMP)).toBe(false);
});
