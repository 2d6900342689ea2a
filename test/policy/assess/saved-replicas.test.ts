import { expect, test } from 'vitest';
import { roleOfSavedCopy, type ProbedCopy } from '../../../src/policy/assess/saved-replicas.js';
import type { SegmentTarget } from '../../../src/policy/model/assessment-request.js';
import { unmeasured, type CopyHolding } from '../../../src/policy/model/copy-holding.js';

const TIME = 1_700_000_000_000n;
const DAY = 86_400_000n;

function copy(others: Partial<CopyHolding>, time: bigint | null = TIME, node = 'n1'): ProbedCopy {
  const intact = { status: 'ok', records: 5, firstOffset: 0n, fenced: false };
  const holding = { ...unmeasured('missing'), ...intact, ...others } as CopyHolding;
  const firstTimestamp = () => (holding.records ? time : null);
  return {
    node,
    directory: node,
    holding,
    probe: { firstTimestamp, firstIntactTimestamp: () => time },
  };
}

const CORRUPT = copy({ status: 'rot' });
const LONGER: ProbedCopy = { ...CORRUPT, extendsLive: true };
const FENCED = copy({ status: 'rot', fenced: true });
const MISSING = copy(unmeasured('missing'), null);
const peer = (time: bigint): ProbedCopy => copy({}, time, 'n2');
const reused = (sealedAt: bigint, startOffset = 0n): Partial<SegmentTarget> => ({
  earlier: [{ name: 't-r0-s0', startOffset, replicaSet: ['n1'], byteSize: 9n, sealedAt }],
});

test.each<[string, ProbedCopy, ProbedCopy[], Partial<SegmentTarget>, string]>([
  ['a renamed copy', CORRUPT, [MISSING], {}, 'replica'],
  ['corruption that looks torn', copy({ status: 'torn' }), [MISSING], {}, 'replica'],
  ['a torn write', copy({ status: 'torn', unfinishedWrite: true }), [MISSING], {}, 'donor'],
  ['a bad index', copy({ status: 'bad_index' }), [MISSING], {}, 'donor'],
  ['a sealed segment', CORRUPT, [MISSING], { activeFrom: null }, 'donor'],
  ['another start offset', CORRUPT, [MISSING], { activeFrom: 1n }, 'donor'],
  ['a node outside the replica set', CORRUPT, [peer(TIME)], {}, 'donor'],
  ['an empty live copy', CORRUPT, [copy({ records: 0 })], {}, 'replica'],
  ['a live prefix', LONGER, [copy({})], {}, 'replica'],
  ['newer live records', CORRUPT, [copy({})], {}, 'donor'],
  ['a newer, corrupt live record', CORRUPT, [copy({ status: 'rot', records: 0 })], {}, 'donor'],
  ['an unreadable live copy', CORRUPT, [copy(unmeasured('unreadable'))], {}, 'donor'],
  ['a newer fence', LONGER, [copy({ fenced: true })], {}, 'donor'],
  ['a peer with another history', CORRUPT, [MISSING, peer(TIME + 1n)], {}, 'donor'],
  [
    'a corrupt first record beside a peer',
    copy({ status: 'rot', records: 0 }),
    [MISSING, peer(TIME)],
    {},
    'doubtful_replica',
  ],
  [
    'the same under a new name',
    copy({ status: 'rot', records: 0 }),
    [MISSING, peer(TIME)],
    { earlier: [] },
    'replica',
  ],
  ['a nested backup', { ...CORRUPT, hasNestedCopy: true }, [MISSING], {}, 'donor'],
  ['a reused name outside the replica set', peer(TIME), [MISSING], reused(TIME), 'doubtful_donor'],
  [
    'a reused name, and a newer fence',
    CORRUPT,
    [copy({ records: 0, fenced: true })],
    reused(TIME),
    'doubtful_donor',
  ],
  ['old records outside the replica set', CORRUPT, [], { openedAt: TIME + DAY + 1n }, 'donor'],
  ['a reused name', CORRUPT, [MISSING], reused(TIME), 'doubtful_replica'],
  ['a reused name, and an intact copy', copy({}), [MISSING], reused(TIME), 'doubtful_replica'],
  [
    'a reused name, and no timestamp',
    copy({ status: 'rot' }, null),
    [MISSING],
    reused(0n),
    'doubtful_replica',
  ],
  ['a reused name, and later records', CORRUPT, [MISSING], reused(TIME - 1n), 'replica'],
  ['a reused name at another offset', CORRUPT, [MISSING], reused(TIME, 1n), 'replica'],
  ['a reused name, and a live prefix', LONGER, [copy({})], reused(TIME), 'replica'],
  ['a reused name, and a matching peer', CORRUPT, [MISSING, peer(TIME)], reused(TIME), 'replica'],
  [
    'records from a day before the opening',
    CORRUPT,
    [MISSING],
    { openedAt: TIME + DAY },
    'replica',
  ],
  ['older records', CORRUPT, [MISSING], { openedAt: TIME + DAY + 1n }, 'doubtful_replica'],
  ['a fence, and only a snapshot', FENCED, [MISSING], {}, 'doubtful_replica'],
  ['a fence, and recent records', FENCED, [MISSING], { openedAt: TIME - 1n }, 'replica'],
  ['a fence, and a new name', FENCED, [MISSING], { earlier: [] }, 'replica'],
])('decides the role of a saved copy for %s', (_, saved, replicas, target, role) => {
  const active = { seal: null, activeFrom: 0n, absent: [], without: [] };
  expect(roleOfSavedCopy(saved, replicas, { ...active, ...target })).toBe(role);
});
