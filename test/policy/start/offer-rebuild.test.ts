import { expect, test } from 'vitest';
import type { MemberState, RaftNode } from '../../../src/control-plane/raft/node-state.js';
import { METADATA_MACHINE, RING_GROUP, USERS_GROUP } from '../../../src/format/raft/groups.js';
import { decideStart } from '../../../src/policy/start/decide-start.js';
import {
  decideRebuild,
  renamesOf,
  type OfferFacts,
  type RebuildOffer,
  type SalvageReason,
} from '../../../src/policy/start/offer-rebuild.js';

/** A node's member of the metadata group has 10 entries, all applied, unless this says otherwise. */
interface Node extends Partial<Pick<MemberState, 'readUntil' | 'hasTerm' | 'hasChangedVoters'>> {
  readonly lastIndex?: number;
  readonly applied?: number;
  readonly snapshot?: number;
  readonly groups?: readonly string[];
  /** The name of a damaged file. */
  readonly fault?: string;
  readonly otherNames?: readonly string[];
}

type Extras = Partial<OfferFacts & OfferFacts['volumes'][number]>;

function directory(node: string, voters: readonly string[], spec: Node): RaftNode {
  const { groups = ['log', USERS_GROUP], fault, otherNames = [] } = spec;
  const members = groups.map((group, at): MemberState => {
    const own = at === 0 ? spec : {};
    const { lastIndex = 10, applied = 10, snapshot = 0 } = own;
    const { readUntil = 'end', hasTerm = true, hasChangedVoters = false } = own;
    const terms = [
      { index: snapshot, term: 0 },
      { index: snapshot + 1, term: 1 },
    ];
    return {
      group,
      node,
      voters,
      applied,
      readUntil,
      hasTerm,
      hasChangedVoters,
      machine: group.startsWith('Elixir.') ? group : METADATA_MACHINE,
      directory: `ra/${node}/${group}`,
      isRegistered: true,
      unusedSegments: null,
      log: { lastIndex, terms, electedAt: [[1, 1000n]], hasCommands: group !== RING_GROUP },
    };
  });
  const faults = fault ? [{ path: `ra/${node}/${fault}`, message: 'corrupt' }] : [];
  const none = { absentMembers: [], strayFiles: [], copies: [] };
  return { node, directory: `ra/${node}`, isReadable: true, members, faults, otherNames, ...none };
}

/** @param specs by node; `null` for a volume without `ra/`. */
function factsOf(specs: readonly (Node | null)[], extras: Extras = {}): OfferFacts {
  const nodes = specs.map((_, at) => `n${at + 1}`);
  const directories = nodes.flatMap((node, at) =>
    specs[at] ? directory(node, nodes, specs[at]) : [],
  );
  const log = { clusterName: null, hasSegments: true, ...extras };
  const start = decideStart({
    nodes,
    directories,
    absent: [],
    without: [],
    running: [],
    seenRunning: new Set(),
    ...log,
    emptyLogs: [],
    outdatedGroups: [],
    replacedDisks: directories.length > 0 ? nodes.filter((_, at) => !specs[at]) : [],
  });
  const volumes = nodes.map((node, at) => ({
    ...({ node, rootName: 'log', log: 'used', hasShards: false } as const),
    raft: specs[at] ? ('present' as const) : ('absent' as const),
    ...log,
  }));
  const doubts = { hasUnlisted: false, hasUncertainSeals: false, isRequested: false };
  const hasMetadata = directories.length > 0;
  return { start, directories, volumes, canPlan: true, hasMetadata, ...doubts, ...extras };
}

const NONE: RebuildOffer = { kind: 'none' };
const REBUILD: RebuildOffer = { kind: 'rebuild' };
const salvage = (reason: SalvageReason): RebuildOffer => ({ kind: 'salvage', reason });
const LOST = salvage('lost_entries');
const gap = (lastIndex: number): Node => ({ lastIndex, readUntil: 'gap', fault: '1.segment' });
const BAD_WAL: Node = { lastIndex: 5, readUntil: 'corrupt_wal', fault: '1.wal' };
const NO_WAL: Node = { readUntil: 'lost_wal', fault: '1.wal' };
const NO_TERM: Node = { hasTerm: false, fault: 'meta.dets' };
const SHARDED: Node = { groups: ['log_vn_0', RING_GROUP] };
const WITH_RING: Node = { groups: ['log', RING_GROUP] };
const MARKER = { clusterName: 'log' };

test.each<[string, (Node | null)[], Extras, RebuildOffer]>([
  ['intact nodes', [{}, {}, {}], {}, NONE],
  ['intact nodes, on request', [{}, {}, {}], { isRequested: true }, REBUILD],
  ['a replaced disk', [{}, {}, null], {}, REBUILD],
  ['a running or absent node', [{}, {}, null], { canPlan: false }, NONE],
  ['state that is not on the volumes', [{}, {}, gap(4)], { raft: 'absent' }, NONE],
  ['a lone survivor', [{}, null, null], {}, REBUILD],
  ['a single node without names.dets', [{ fault: 'names.dets' }], {}, REBUILD],
  ['a single node with a gap', [gap(4)], {}, LOST],
  ['a single node with a corrupt WAL', [BAD_WAL], {}, LOST],
  ['a single node that lost an applied entry', [{ ...NO_WAL, lastIndex: 9 }], {}, LOST],
  ['a single node that lost an idle WAL', [NO_WAL], {}, REBUILD],
  ['a single node without a term', [NO_TERM], {}, REBUILD],
  ['a single node without both', [{ ...NO_WAL, ...NO_TERM }], {}, salvage('unknown_end')],
  ['a lone survivor without a term', [NO_TERM, null, null], {}, salvage('unknown_end')],
  ['one complete log', [gap(4), gap(4), {}], {}, REBUILD],
  ['the same gap everywhere', [gap(4), gap(4), gap(4)], {}, LOST],
  ['different gaps', [gap(4), gap(4), gap(5)], {}, REBUILD],
  ['corrupt WALs', [BAD_WAL, BAD_WAL, BAD_WAL], {}, REBUILD],
  ['a gap that a lagging member does not reach', [gap(4), { lastIndex: 4, applied: 4 }], {}, LOST],
  ['a member of an unknown group', [gap(4), { groups: [], fault: 'config' }], {}, REBUILD],
  ['a gap after a snapshot', [{ ...gap(4), snapshot: 2 }], {}, NONE],
  ['a gap and a membership change', [{ ...gap(4), hasChangedVoters: true }], {}, NONE],
  ['a gap in a sharded cluster', [{ ...gap(4), ...SHARDED }], {}, NONE],
  ['a sharded cluster with a replaced disk', [SHARDED, SHARDED, null], {}, REBUILD],
  ['no Raft state', [null, null, null], {}, salvage('no_state')],
  ['no Raft state, but metadata', [null], { hasMetadata: true }, NONE],
  ['copies of log directories', [null], { rootName: 'n1' }, NONE],
  ['no Raft state and no segments', [null], { hasSegments: false }, NONE],
  ['no Raft state and data shards', [null], { hasShards: true }, NONE],
  ['no metadata group', [{ groups: [USERS_GROUP] }], {}, salvage('no_metadata_group')],
  ['no ring', [{}, {}, {}], MARKER, salvage('no_ring')],
  ['a ring on some nodes', [{}, WITH_RING, WITH_RING], MARKER, REBUILD],
  ['a marker of another cluster', [WITH_RING], { clusterName: 'other' }, NONE],
  ['unlisted segments', [{}, {}, {}], { hasUnlisted: true }, salvage('unlisted')],
  ['a lagging survivor', [{}, null, null], { hasUnlisted: true }, salvage('unlisted')],
  ['a lagging, sharded survivor', [SHARDED, null, null], { hasUnlisted: true }, NONE],
  ['uncertain seals', [{}, {}, {}], { hasUncertainSeals: true }, REBUILD],
])('chooses the way on for %s', (_, nodes, extras, offer) => {
  expect(decideRebuild(factsOf(nodes, extras))).toEqual(offer);
});

test.each<[string[][], string[]]>([
  [[['a'], []], ['n1=a']],
  [
    [['a'], ['b']],
    ['n1=a', 'n2=b'],
  ],
  [[['a', 'c'], ['b']], []],
  [[['a'], ['a']], []],
])('offers only unambiguous names after starts as %j', (names, pairs) => {
  const { start } = factsOf(names.map((own) => ({ otherNames: own.map((one) => `ra/${one}`) })));
  expect(renamesOf(start).map(({ from, to }) => `${from}=${to}`)).toEqual(pairs);
});
