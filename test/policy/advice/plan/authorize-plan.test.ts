import { expect, test } from 'vitest';
import type { KnownState } from '../../../../src/policy/metadata/authorize.js';
import { authorizePlan } from '../../../../src/policy/advice/plan/authorize-plan.js';
import type {
  ClusterPlan,
  CopyPlan,
  PlanOptions,
} from '../../../../src/policy/advice/plan/plan.js';
import { logName } from '../../../helpers/clusters/log-files.js';
import { probedFiles, type ProbedCopy } from '../../../helpers/clusters/probes.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../../helpers/clusters/snapshots.js';

const [S0, S1] = ['t-r0-s0', 't-r0-s1'];
const listing = (...segments: Record<string, unknown>[]) => snapshotOf(topicJson('t', segments));
const SEALED = listing(sealedJson(0, { byte_size: 100, sealed_at: 1000 }));
const ACTIVE = listing(activeJson(0));

function copyPlan(changes: Partial<CopyPlan> = {}): CopyPlan {
  const counts = { copiedRecords: 0n, overrunRecords: 0n };
  return { path: S0, action: 'repair', ...counts, before: null, after: null, ...changes };
}

interface Situation extends Partial<KnownState> {
  readonly pending?: readonly CopyPlan[];
  /** The plan's copies that need no change. */
  readonly finished?: readonly CopyPlan[];
  readonly options?: Partial<PlanOptions>;
  readonly stored?: readonly ProbedCopy[];
  readonly overruns?: readonly { readonly segment: string }[];
}

/** The segment of each permit, or the reason for each refusal. */
function outcomes({
  snapshot = SEALED,
  own = { kind: 'absent' },
  pending = [copyPlan()],
  finished = [],
  options,
  overruns,
  stored = [{ bytes: 150n }],
}: Situation): string[] {
  const plan = {
    nodes: [
      { node: 'malachi@n1', copies: pending },
      { node: 'malachi@n2', copies: finished },
    ],
    options: { prefer: [], trustMetadata: [], ...options },
    overruns,
  } as unknown as ClusterPlan;
  return authorizePlan(plan, { snapshot, own }, probedFiles(stored), pending).map((verdict) =>
    verdict.kind === 'refused' ? verdict.reason : verdict.permit.segment,
  );
}

test('gives one verdict for each segment with a pending copy', () => {
  const next = copyPlan({ path: S1 });
  expect(outcomes({ pending: [copyPlan(), next, copyPlan()] })).toEqual([S0, S1]);
  expect(outcomes({ pending: [next], finished: [copyPlan()] })).toEqual([S1]);
});

test('refuses to extend any active copy past a seal that was mounted later, unless trusted', () => {
  const state = { snapshot: ACTIVE, own: { kind: 'minority', snapshot: SEALED } } as const;
  const trimmed = copyPlan({ action: 'truncate' });
  const pending = [copyPlan({ copiedRecords: 1n }), trimmed];
  expect(outcomes({ ...state, pending })).toEqual(['contradicted']);
  expect(outcomes({ ...state, pending: [trimmed] })).toEqual([S0]);
  expect(outcomes({ ...state, pending, options: { trustMetadata: [S0] } })).toEqual([S0]);
});

const file = (name: string, bytes: number) => ({ name, bytes, sha256: '' });

test.each([
  [38, S0],
  [87, 'lost_offsets'],
])('looks for omitted holes only if a manifest may declare them: %i bytes', (bytes, outcome) => {
  const pending = [copyPlan({ before: [file(logName(0, '.manifest'), bytes)] })];
  const stored = [{ bytes: 100n, holes: [{ from: 1n, count: 1n, bound: 'exact' }] }] as const;
  expect(outcomes({ pending, stored })).toEqual([outcome]);
});

const prefer = (...segments: string[]) => ({
  prefer: segments.map((segment) => ({ segment, node: 'malachi@n1' })),
});
const SEALED_FILES = [file(logName(0), 60), file(logName(0, '.idx'), 8), file(logName(2), 40)];
const finished = [copyPlan({ action: 'none', before: SEALED_FILES })];

test.each<[string, Situation, string]>([
  ['agrees with a copy of the sealed size', { finished }, S0],
  ['agrees with it, although another segment diverges', { finished, options: prefer(S1) }, S0],
  ['diverges from that copy', { finished, options: prefer(S1, S0) }, 'reused'],
  ['has no such peer', { finished: [copyPlan({ before: SEALED_FILES.slice(1) })] }, 'reused'],
])('judges a copy that is newer than its seal and %s', (_, situation, outcome) => {
  expect(outcomes({ stored: [{ bytes: 150n, time: 1_000_000 }], ...situation })).toEqual([outcome]);
});

const longer = (node: string) => ({ node, bytes: 150n, end: 4n });
const MAJORITY = NODES.slice(0, 2).map(longer);

// An earlier release wrote such plans without the override.
test.each<[string, Situation, string]>([
  ['belongs to a majority', { stored: MAJORITY }, 'majority'],
  [
    'has an overrun that the plan lists',
    { stored: MAJORITY, overruns: [{ segment: S0 }] },
    'majority',
  ],
  ['has no overrun, according to the plan', { stored: MAJORITY, overruns: [] }, S0],
  ['is missing beside a majority', { stored: MAJORITY, pending: [copyPlan()] }, S0],
  [
    'belongs to a majority of a reused name',
    {
      stored: MAJORITY.map((copy) => ({ ...copy, time: 1_000_000 })),
      pending: [copyPlan({ before: [] })],
    },
    'reused',
  ],
  ['belongs to a confirmed majority', { stored: MAJORITY, options: { trustMetadata: [S0] } }, S0],
  ['is the only overrun', { stored: MAJORITY.slice(0, 1) }, S0],
  [
    'is short beside a majority',
    { stored: [{ bytes: 60n, end: 2n }, ...NODES.slice(1).map(longer)] },
    S0,
  ],
])('judges a change to a copy that %s', (_, situation, outcome) => {
  const pending = [copyPlan({ before: SEALED_FILES })];
  expect(outcomes({ pending, ...situation })).toEqual([outcome]);
});

const fenced = ['malachi@n2', 'malachi@n3'].map((node) => ({ node, end: 3n, fenced: true }));

test.each<[string, Situation]>([
  [
    'rolled',
    { snapshot: ACTIVE, stored: NODES.flatMap((node) => [{ node }, { node, segment: S1 }]) },
  ],
  ['been fenced', { snapshot: ACTIVE, stored: [{ end: 4n }, ...fenced] }],
  ['expired', { stored: [{ bytes: 100n }] }],
])('accepts a segment that seems to have %s, as after a partly applied plan', (_, situation) => {
  expect(outcomes(situation)).toEqual([S0]);
});
