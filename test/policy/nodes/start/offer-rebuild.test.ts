import { expect, test } from 'vitest';
import { RING_GROUP, USERS_GROUP } from '../../../../src/format/raft/groups.js';
import { decideStart, type StartFacts } from '../../../../src/policy/nodes/start/decide-start.js';
import {
  decideRebuild,
  renamesOf,
  type OfferFacts,
  type RebuildOffer,
  type SalvageReason,
} from '../../../../src/policy/nodes/start/offer-rebuild.js';
import {
  nodeNames,
  startFacts,
  type MemberSpec,
  type NodeSpec,
} from '../../../helpers/raft/node-states.js';

/** A node's member of the metadata group has 10 entries, all applied, unless this says otherwise. */
interface Node extends MemberSpec, Pick<NodeSpec, 'absent' | 'otherNames'> {
  readonly lastIndex?: number;
  readonly snapshot?: number;
  readonly groups?: readonly string[];
  /** The name of a damaged file. */
  readonly fault?: string;
}

type Extras = Partial<
  OfferFacts & OfferFacts['volumes'][number] & Pick<StartFacts, 'replacedDisks'>
>;

function nodeSpec(spec: Node): NodeSpec {
  const { groups = ['log', USERS_GROUP], fault, otherNames = [], absent = [], ...first } = spec;
  const members = groups.map((group, at): MemberSpec => {
    const { lastIndex = 10, snapshot = 0, ...own } = at === 0 ? first : {};
    const log = group === RING_GROUP ? 'A' : ('_'.repeat(snapshot) || 'A').padEnd(lastIndex, 'a');
    return { group, log, applied: group === RING_GROUP ? 1 : 10, ...own };
  });
  return { members, absent, otherNames, damaged: fault ? [fault] : [] };
}

/** @param specs by node; `null` for a volume without `ra/`. */
function factsOf(specs: readonly (Node | null)[], extras: Extras = {}): OfferFacts {
  const log = { clusterName: null, hasSegments: true, ...extras };
  const facts = startFacts(
    specs.map((spec) => spec && nodeSpec(spec)),
    log,
  );
  const { nodes, directories, replacedDisks } = facts;
  const start = decideStart({
    ...facts,
    replacedDisks: extras.replacedDisks ?? (directories.length > 0 ? replacedDisks : []),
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
const UNLISTED = { hasUnlisted: true };
const SNAPSHOT: Node = { snapshot: 2 };
const HIDDEN: Node = { groups: [], fault: 'config' };
const FOUNDER: Node = { groups: ['log'], voters: ['n1'] };
const WAITING: Node = { groups: [] };
const NO_SEGMENTS = { hasSegments: false };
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
  ['a gap and a membership change', [{ ...gap(4), hasChangedVoters: true }], {}, LOST],
  ['a node that waits for its admission', [FOUNDER, WAITING], NO_SEGMENTS, NONE],
  ['a new node of 0.30', [{ ...FOUNDER, machineVersion: 14 }, null], NO_SEGMENTS, NONE],
  ['a new node of a release that admits none', [FOUNDER, null], NO_SEGMENTS, REBUILD],
  ['a node that has segments, but is no member', [FOUNDER, WAITING], {}, REBUILD],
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
  ['a doubted seal', [{}, {}, {}], { hasDoubtedSeals: true }, salvage('doubted_seal')],
  ['a lagging survivor', [{}, null, null], { hasUnlisted: true }, salvage('unlisted')],
  ['a lagging, sharded survivor', [SHARDED, null, null], { hasUnlisted: true }, NONE],
  ['uncertain seals', [{}, {}, {}], { hasUncertainSeals: true }, REBUILD],
  ['a partial copy', [{ groups: ['log'], absent: [USERS_GROUP] }], { isRequested: true }, NONE],
  ['an unchecked node', [{}, gap(4), null], { replacedDisks: [] }, NONE],
  ['a volume without a log directory', [{}, {}, {}], { log: 'absent' }, REBUILD],
  ['an empty directory beside intact ones', [{}, {}, { groups: [] }], {}, REBUILD],
  ['empty directories, even with metadata', [{ groups: [] }], {}, salvage('no_state')],
  [
    'only a damaged names.dets',
    [{ groups: [], fault: 'names.dets' }],
    {},
    salvage('no_metadata_group'),
  ],
  ['only a registration', [{ groups: [], absent: ['log'] }], {}, LOST],
  ['a registration and a fault', [{ groups: [], absent: ['log'], fault: '1.wal' }], {}, LOST],
  ['a member and a fault', [{ groups: ['log'], fault: 'names.dets' }], {}, REBUILD],
  ['a group without any member directory', [{ groups: [USERS_GROUP], absent: ['log'] }], {}, LOST],
  ['a metadata group that may be hidden', [{ groups: [USERS_GROUP] }, HIDDEN], {}, REBUILD],
  ['a gap beside a hidden member of another group', [{ ...gap(4), fault: 'config' }], {}, LOST],
  ['an open end beside a hidden member', [NO_TERM, HIDDEN], {}, REBUILD],
  ['a gap after the applied entries', [{ ...gap(4), applied: 4 }], {}, LOST],
  ['a corrupt WAL after the applied entries', [{ ...BAD_WAL, applied: 5 }], {}, LOST],
  [
    'a gap after a lagging member ends',
    [
      { ...gap(4), applied: 4 },
      { lastIndex: 3, applied: 3 },
    ],
    {},
    LOST,
  ],
  ['an applied entry that only one member knows', [{ ...NO_WAL, applied: 11 }, {}], {}, LOST],
  ['a gap, and a snapshot on another member', [gap(4), { ...gap(4), ...SNAPSHOT }], {}, NONE],
  [
    'two lost groups, one with a snapshot',
    [{ ...gap(4), ...SNAPSHOT, absent: [RING_GROUP] }],
    {},
    NONE,
  ],
  [
    'a complete log beside a gap, without terms',
    [{ ...NO_TERM, applied: 0 }, { ...gap(4), hasTerm: false }, null],
    {},
    salvage('unknown_end'),
  ],
  [
    'an open end in a sharded cluster',
    [{ ...NO_TERM, ...SHARDED }, null],
    {},
    salvage('unknown_end'),
  ],
  ['a sharded ring without any vnode', [{ groups: [RING_GROUP], log: 'Aa' }], {}, NONE],
  [
    'an unregistered ring',
    [{ groups: [RING_GROUP, 'log'], isRegistered: false, fault: 'names.dets' }],
    MARKER,
    REBUILD,
  ],
  ['unlisted segments and unrelated logs', [{}, { origin: 1 }], UNLISTED, REBUILD],
  ['unlisted segments and a snapshot', [SNAPSHOT], UNLISTED, NONE],
  [
    'unlisted segments and a snapshot of the users',
    [{ ...SNAPSHOT, groups: [USERS_GROUP, 'log'] }],
    UNLISTED,
    salvage('unlisted'),
  ],
  ['unlisted segments and a sharded majority', [SHARDED, SHARDED, null], UNLISTED, REBUILD],
  ['unlisted segments and a sharded half', [SHARDED, null], UNLISTED, REBUILD],
  [
    'unlisted segments and one group in a minority',
    [SHARDED, { groups: [RING_GROUP] }, null],
    UNLISTED,
    NONE,
  ],
  [
    'unlisted segments and a minority by one list of voters',
    [{ ...SHARDED, voters: nodeNames(5) }, SHARDED, null],
    UNLISTED,
    NONE,
  ],
  [
    'unlisted segments and one of two logs with a snapshot',
    [{ ...SNAPSHOT, groups: ['log', 'x'] }],
    UNLISTED,
    NONE,
  ],
  [
    'a gap that a hidden member may fill',
    [gap(4), { ...HIDDEN, groups: [USERS_GROUP] }],
    {},
    REBUILD,
  ],
  [
    'a marker of another cluster, and a damaged node',
    [WITH_RING, WITH_RING, { ...WITH_RING, ...NO_TERM }],
    { clusterName: 'other' },
    NONE,
  ],
])('chooses the way on for %s', (_, nodes, extras, offer) => {
  expect(decideRebuild(factsOf(nodes, extras))).toEqual(offer);
});

test.each<[string, (Node | null)[], Partial<OfferFacts['volumes'][number]>, RebuildOffer]>([
  ['is a copy of a log directory', [null, null], { rootName: 'copy' }, NONE],
  ['has data shards', [null, null], { hasShards: true }, NONE],
  ['lacks the state that was given for it', [{}, gap(4)], { raft: 'absent' }, NONE],
  ['has no log directory', [{}, {}], { log: 'absent' }, REBUILD],
])('one volume decides if it %s', (_, nodes, first, offer) => {
  const facts = factsOf(nodes);
  const volumes = facts.volumes.map((volume, at) => (at === 0 ? { ...volume, ...first } : volume));
  expect(decideRebuild({ ...facts, volumes })).toEqual(offer);
});

test.each<[string[][], string[]]>([
  [[['a'], []], ['n1=a']],
  [
    [['a'], ['b']],
    ['n1=a', 'n2=b'],
  ],
  [[['a', 'c'], ['b']], []],
  [[['a'], ['a']], []],
  [[['n2'], []], []],
  [[['a'], [], []], ['n1=a']],
])('offers only unambiguous names after starts as %j', (names, pairs) => {
  const { start } = factsOf(names.map((own) => ({ otherNames: own.map((one) => `ra/${one}`) })));
  expect(renamesOf(start).map(({ from, to }) => `${from}=${to}`)).toEqual(pairs);
});
