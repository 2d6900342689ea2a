import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { copyName, parseCopyKey } from '../../src/control-plane/copy-key.js';
import { OVERRUN_PLAN_SCHEMA } from '../../src/documents/overrun-plan-document.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import type { OverrunInputs } from '../../src/engine/overruns/overrun-inputs.js';
import { measureNode } from '../../src/engine/overruns/measure-copies.js';
import { renderSettled, renderSettlingMarker } from '../../src/format/layout/markers.js';
import type { CopyResult } from '../../src/operations/settle/copy-result.js';
import type { AccessByNode, SelectedBatch } from '../../src/operations/settle/selected-batch.js';
import { selectSavedBatch } from '../../src/operations/settle/select-saved-batch.js';
import { selectNewBatch, type BatchOptions } from '../../src/operations/settle/select-new-batch.js';
import { unreachedAfter } from '../../src/operations/settle/unreached.js';
import { NO_FILES } from '../../src/policy/metadata/cluster-files.js';
import { frames, rotAt } from '../helpers/clusters/copies.js';
import {
  FENCE,
  log,
  N1,
  N2,
  N3,
  S0,
  S1,
  S2,
  sealedAs,
  smallCluster,
  type Files,
  type SmallCluster,
} from '../helpers/clusters/small-cluster.js';
import { activeJson, jsonText } from '../helpers/clusters/snapshots.js';

const SEAL = { startOffset: 0n, endOffset: 3n, byteSize: BigInt(frames(0, 3).length), lost: [] };
const [SHORT, GOOD, OVERRUN] = [log(0, frames(0, 2)), log(0, frames(0, 3)), log(0, frames(0, 5))];
const OVERRUN_BYTES = BigInt(frames(0, 5).length);

const clusterOf = (...copies: Files[]) => smallCluster([sealedAs(0, 0, 3)], { [S0]: copies });
const accessTo = (...nodes: string[]): AccessByNode => new Map(nodes.map((node) => [node, true]));
const replicasOf = ({ copies }: SelectedBatch) => copies.map(({ copy }) => copy.replica);

interface Options extends Partial<OverrunInputs>, Partial<BatchOptions> {
  readonly access?: AccessByNode;
  readonly limit?: number;
}

describe('planning from metadata', () => {
  function work({ inputs }: SmallCluster, options: Options = {}) {
    const { access = accessTo(N1, N2, N3), all = false, dropRot = false, note } = options;
    return selectNewBatch(nodeDisk, { ...inputs, ...options }, access, { all, dropRot, note });
  }

  test('selects overrun copies and counts the other findings', async () => {
    const cluster = smallCluster([sealedAs(0, 0, 3), activeJson(1, { start_offset: 3 })], {
      [S0]: [OVERRUN, GOOD, SHORT],
      [S1]: [{ ...log(3), ...FENCE }],
    });
    const { copies, counts, sizeFindings: findings, errors } = await work(cluster);
    expect(copies).toEqual([
      { copy: { replica: N1, segment: S0, seal: SEAL, plannedBytes: OVERRUN_BYTES } },
    ]);
    expect(counts).toEqual({
      nextAfter: `${S0}/${N1}`,
      isLast: true,
      remaining: 0,
      measured: 3,
      waiting: 0,
    });
    expect(findings).toEqual({
      shortCopies: 1,
      orphanedFences: 1,
      skipped: [{ segment: S1, replica: null, reason: 'active' }],
      skippedByReason: { active: 1 },
      skippedOverruns: 0,
      unresolvedCopies: [
        { replica: 'malachi@n3', segment: 'events-r0-s0', finding: 'short' },
        { replica: 'malachi@n1', segment: 'events-r0-s1', finding: 'orphaned_fence' },
      ],
      elsewhere: [],
    });
    expect(errors).toEqual([]);
  });

  test('limits the batch unless all copies are requested', async () => {
    const cluster = clusterOf(OVERRUN, OVERRUN, GOOD);
    expect(replicasOf(await work(cluster, { batchSize: 1 }))).toEqual([N1]);
    expect(replicasOf(await work(cluster, { batchSize: 1, all: true }))).toEqual([N1, N2]);
  });

  test('selects only copies on the nodes of this run', async () => {
    const cluster = clusterOf(OVERRUN, OVERRUN, GOOD);
    expect(replicasOf(await work(cluster, { access: accessTo(N2) }))).toEqual([N2]);
  });

  test('resumes an interrupted settle first and once, if its node is accessible', async () => {
    const SETTLING = renderSettlingMarker({ ...SEAL, quarantine: null, manifests: [] });
    const cluster = clusterOf(OVERRUN, { ...OVERRUN, SETTLING }, { ...OVERRUN, SETTLING });
    const { copies } = await work(cluster, { access: new Map([...accessTo(N1, N2), [N3, false]]) });
    expect(copies.map(({ copy }) => [copy.replica, copy.plannedBytes])).toEqual([
      [N2, null],
      [N1, OVERRUN_BYTES],
      [N3, OVERRUN_BYTES],
    ]);
  });

  test('counts confirmed copies, or selects them to discard their rot', async () => {
    const SETTLED = renderSettled({ ...SEAL, records: 3n });
    const confirmed = { ...log(0, frames(0, 3), rotAt(3)), ...FENCE, SETTLED };
    const [cluster, access] = [clusterOf(confirmed, confirmed, GOOD), accessTo(N1, N3)];
    expect(await work(cluster, { access })).toMatchObject({
      copies: [],
      sizeFindings: { confirmedCopies: 1 },
    });
    const discarding = await work(cluster, { access, dropRot: true });
    expect(replicasOf(discarding)).toEqual([N1]);
    expect(discarding.sizeFindings.confirmedCopies).toBeUndefined();
  });

  test('counts the segments that wait for a missing node', async () => {
    const cluster = smallCluster([sealedAs(0, 0, 3), sealedAs(1, 3, 3)], { [S0]: [OVERRUN] });
    const nodes = cluster.inputs.nodes.slice(0, 1);
    expect((await work(cluster, { nodes })).counts.waiting).toBe(2);
    expect((await work(cluster, { nodes, partial: true })).counts.waiting).toBe(0);
  });

  test('lists a segment as unreached if every copy is short', async () => {
    const { source } = await work(clusterOf(SHORT, SHORT, SHORT));
    expect(unreachedAfter(source, [])).toMatchObject([{ segment: S0, unknown: [] }]);
  });

  test('rejects a --failed copy that may be a typo', async () => {
    const failed = [parseCopyKey(`${S0}/malachi@n9`, '--failed')];
    await expect(work(clusterOf(OVERRUN), { failed })).rejects.toThrow('no such replica');
  });

  test('only reports a trusted segment that is not listed', async () => {
    const notes: string[] = [];
    const [cluster, trustMetadata] = [clusterOf(OVERRUN, GOOD, GOOD), [S2]];
    await work(cluster, { trustMetadata, note: (text) => notes.push(text) });
    expect(notes).toEqual([`--trust-metadata ${S2}: the metadata has no such segment`]);
    expect(replicasOf(await work(cluster, { trustMetadata }))).toEqual([N1]);
  });

  test.each<[string, Partial<CopyResult>, string[]]>([
    ['has too few records', {}, [S0]],
    ['reaches the seal', { outcome: 'trimmed' }, []],
    ['has no record count', { heldRecords: null }, []],
    ['has no size', { byteSize: null }, []],
    ['is of an unlisted segment', { segment: S2 }, []],
  ])(
    'lists a segment as unreached only if a result contradicts the sizes: the result %s',
    async (_, changes, expected) => {
      const { source } = await work(clusterOf(OVERRUN, SHORT, SHORT));
      const result = {
        replica: N1,
        segment: S0,
        outcome: 'damaged',
        heldRecords: 1,
        byteSize: 9,
        ...changes,
      };
      const unreached = unreachedAfter(source, [result as CopyResult]);
      expect(unreached?.map(({ segment }) => segment)).toEqual(expected);
    },
  );
});

describe('following a saved batch', () => {
  const action = (replica: string) => ({
    replica,
    segment: S0,
    start_offset: 0,
    end_offset: 3,
    recorded_bytes: SEAL.byteSize,
    stored_bytes: OVERRUN_BYTES,
    surplus_bytes: OVERRUN_BYTES - SEAL.byteSize,
  });
  const refusal = (replica: string) => ({ ...action(replica), message: 'stale' });

  /** Runs on n1 alone and without metadata, unless the options say otherwise. */
  function work(batch: object, options: Options = {}, cluster = clusterOf(OVERRUN, OVERRUN, GOOD)) {
    const { access = accessTo(N1), limit } = options;
    const path = join(cluster.root, 'batch.json');
    const head = { schema: OVERRUN_PLAN_SCHEMA, batch_size: 9, after: null, next_after: null };
    writeFileSync(path, jsonText({ ...head, unsettled: 0, remaining: 0, actions: [], ...batch }));
    const nodes = cluster.inputs.nodes.filter(({ node }) => access.has(node));
    const inputs = { ...cluster.inputs, metadata: [], nodes, ...options };
    return selectSavedBatch(nodeDisk, path, inputs, access, limit);
  }

  const undecided = (cause: string) => ({ undecided_seals: [{ segment: S0, cause }] });

  test.each([
    [{ exceeded_seals: [S0] }, 'records'],
    [{ exceeded_seals: [S0], ...undecided('unreadable') }, 'unreadable'],
    [{ exceeded_seals: [S0], ...undecided('sizes_only') }, 'sizes_only'],
    [undecided('sizes_only'), undefined],
  ])('passes on the majority in %j', async (findings, majority) => {
    const { copies } = await work({ actions: [action(N1)], ...findings });
    expect(copies.map(({ saved }) => saved?.majority)).toEqual([majority]);
  });

  test('selects the copies of the given nodes and counts the others', async () => {
    const seals = [{ segment: S0, sealed_at: 7, gap_follows: true }];
    const result = await work({ actions: [N3, N1].map(action), refused: [refusal(N2)], seals });
    const copy = { replica: N1, segment: S0, seal: SEAL, plannedBytes: OVERRUN_BYTES };
    const context = {
      segment: S0,
      sealedAt: 7n,
      gapFollows: true,
      successorFollows: false,
      currentAt: null,
    };
    expect(result.copies).toEqual([
      { copy, unreadNodes: [], saved: { ...copy, context, peers: [N1] } },
    ]);
    expect([...result.listings.keys()]).toEqual([N1]);
    expect(result.counts).toEqual({
      nextAfter: null,
      isLast: true,
      remaining: 0,
      measured: null,
      waiting: 0,
    });
    expect(result.sizeFindings).toEqual({
      shortCopies: 0,
      orphanedFences: 0,
      skipped: [],
      skippedByReason: {},
      skippedOverruns: 0,
      elsewhere: [
        { replica: N2, copies: 1 },
        { replica: N3, copies: 1 },
      ],
    });
    expect(result.errors).toEqual([]);
  });

  test('rejects a batch whose actions are all for other nodes', async () => {
    const access = accessTo('a', 'b');
    await expect(work({ actions: [N2, N3].map(action) }, { access })).rejects.toThrow(
      `the batch is for ${N2}, ${N3}, but the given nodes are "a", "b"`,
    );
    expect((await work({ refused: [refusal(N2)] })).copies).toEqual([]);
  });

  test('upholds a saved refusal unless the segment is trusted', async () => {
    const batch = { actions: [action(N2)], refused: [refusal(N1)] };
    expect((await work(batch)).copies).toMatchObject([
      { saved: { context: null }, refusal: { code: 'EMETADATA', message: 'stale', exitCode: 4 } },
    ]);
    const { copies } = await work(batch, { trustMetadata: [S0] });
    expect(copies.map((item) => [copyName(item.copy), item.refusal])).toEqual([
      [`${S0}/${N1}`, undefined],
    ]);
  });

  test('reports a refusal for which the batch has no seal', async () => {
    const { errors, sizeFindings: findings } = await work({
      refused: [{ replica: N1, segment: S0, message: 'stale' }],
    });
    const message = 'stale. This batch lacks the seal, so run plan-overrun again for that';
    expect(errors).toEqual([{ path: S0, code: 'EMETADATA', message, exitCode: 4 }]);
    expect(findings.skippedOverruns).toBe(1);
  });

  test('applies the limit to actions but not to refusals', async () => {
    const options = { access: accessTo(N1, N2), limit: 1 };
    const within = await work({ actions: [action(N1)], refused: [refusal(N2)] }, options);
    expect(replicasOf(within)).toEqual([N1, N2]);
    await expect(work({ actions: [N1, N2].map(action) }, options)).rejects.toThrow(
      'has 2 copies for these nodes',
    );
  });

  test('includes the measurements and errors of other hosts', async () => {
    const cluster = clusterOf(OVERRUN);
    const [node] = await measureNode(nodeDisk, { node: N1, root: join(cluster.root, 'n1') }, {});
    const errors = [{ path: N2, code: 'EIO', message: 'unreachable', exitCode: 3 as const }];
    const remoteMeasurement: OverrunInputs['remoteMeasurement'] = {
      nodes: [node],
      clusters: [],
      errors,
      withFiles: (decide) => Promise.resolve(decide(NO_FILES)),
    };
    const result = await work({ actions: [action(N1)] }, { nodes: [], remoteMeasurement }, cluster);
    expect([replicasOf(result), result.errors]).toEqual([[N1], errors]);
  });
});
