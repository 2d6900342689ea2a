import { describe, expect, test } from 'vitest';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import type { MetadataCheck } from '../../../src/policy/metadata/check-metadata.js';
import type { NewerSource } from '../../../src/policy/metadata/compare-age.js';
import type { OwnState } from '../../../src/policy/metadata/contradictions.js';
import {
  adviceAbout,
  adviceFromOwnState,
  adviceToUpdate,
  groupByRemedy,
  refusalsToTrust,
  type MetadataSources,
  type WayOut,
} from '../../../src/policy/metadata/remedies.js';
import {
  STALENESS_TEXT,
  UNKNOWN_RULES_TEXT,
  type Doubt,
} from '../../../src/policy/metadata/staleness.js';
import { NODES, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const SEGMENT = 't-r0-s1';
const FOLLOWERS = NODES.slice(1);

const FILE = snapshotOf(topicJson('t', [sealedJson(1)]));
const RAFT: Snapshot = { ...FILE, isCurrent: true };
const LONGER_SEAL = snapshotOf(topicJson('t', [sealedJson(1, { length: 5 })]));
const OTHER_SEGMENT = snapshotOf(topicJson('t', [sealedJson(2)]));
const UNKNOWN_RULES: Snapshot = {
  ...RAFT,
  byName: new Map(RAFT.segments.map((one) => [one.name, { ...one, uncertain: 'unknown_rules' }])),
};

const minority = (snapshot: Snapshot): OwnState => ({ kind: 'minority', snapshot });
const majority = (snapshot: Snapshot, newer: NewerSource | null): Partial<MetadataSources> => ({
  own: { kind: 'majority', snapshot },
  newerSource: () => newer,
});

/** By default, there is a snapshot file and no Raft state. */
function sources(changes: Partial<MetadataSources> = {}): MetadataSources {
  return {
    snapshot: FILE,
    own: { kind: 'absent' },
    check: null,
    newerSource: () => null,
    ...changes,
  };
}

describe('the remedy for a doubt', () => {
  test.each<[string, WayOut, Doubt, Partial<MetadataSources>]>([
    ['a committed deletion', 'own_state', { reason: 'expired', isProven: true }, {}],
    ['a possible expiry', 'refresh', { reason: 'expired', isProven: false }, {}],
    [
      'a majority beyond a committed seal',
      'committed_majority',
      { reason: 'committed_majority' },
      { snapshot: RAFT },
    ],
    ['an uncertain entry', 'all_raft', { reason: 'uncertain' }, { snapshot: RAFT }],
    ['unknown Raft commands', 'upgrade', { reason: 'uncertain' }, { snapshot: UNKNOWN_RULES }],
    [
      'an uncertain entry and a newer Raft majority',
      'own_state',
      { reason: 'uncertain' },
      majority(RAFT, 'raft'),
    ],
    [
      'a contradiction by a newer Raft majority',
      'own_state',
      { reason: 'contradicted' },
      majority(LONGER_SEAL, 'raft'),
    ],
    [
      'a contradiction by an older Raft majority',
      'overrule',
      { reason: 'contradicted' },
      majority(LONGER_SEAL, 'file'),
    ],
    [
      'a contradiction by a Raft minority',
      'overrule',
      { reason: 'contradicted' },
      { own: minority(LONGER_SEAL) },
    ],
    [
      'a roll, if a Raft majority has another entry',
      'own_state',
      { reason: 'rolled' },
      majority(LONGER_SEAL, 'file'),
    ],
    [
      'a seal that a Raft majority has',
      'salvage',
      { reason: 'exceeded' },
      majority(RAFT, 'neither'),
    ],
    [
      'the seal of a saved batch that a Raft majority has',
      'salvage',
      { reason: 'reused' },
      { snapshot: null, ...majority(RAFT, null) },
    ],
    [
      'a seal that a newer Raft majority has',
      'own_state',
      { reason: 'exceeded' },
      majority(RAFT, 'raft'),
    ],
    [
      'a seal that only a Raft minority has',
      'refresh',
      { reason: 'exceeded' },
      { own: minority(RAFT) },
    ],
    ['a roll after a snapshot file', 'refresh', { reason: 'rolled' }, {}],
    ['a roll after a saved batch', 'refresh', { reason: 'rolled' }, { snapshot: null }],
    [
      'a roll after the Raft state',
      'diagnose',
      { reason: 'rolled' },
      { snapshot: RAFT, ...majority(RAFT, 'neither') },
    ],
  ])('%s: %s', (_, expected, doubt, changes) => {
    expect(adviceAbout(SEGMENT, doubt, sources(changes)).wayOut).toBe(expected);
  });
});

describe('the source of newer metadata', () => {
  test.each<[string, WayOut, Partial<MetadataSources>]>([
    ['only a snapshot file', 'refresh', {}],
    ['a newer Raft majority', 'own_state', majority(OTHER_SEGMENT, 'raft')],
    ['an older Raft majority', 'refresh', majority(RAFT, 'file')],
    ['a majority of unknown age that lists the segment', 'own_state', majority(RAFT, 'unknown')],
    ['a majority of unknown age that lacks it', 'refresh', majority(OTHER_SEGMENT, 'unknown')],
    ['only complete Raft state', 'diagnose', { snapshot: RAFT }],
    ['only incomplete Raft state', 'diagnose', { snapshot: { ...RAFT, isCurrent: false } }],
  ])('%s: %s', (_, wayOut, changes) => {
    expect(adviceToUpdate(SEGMENT, 'is unlisted', sources(changes), { isOutdated: true })).toEqual({
      segment: SEGMENT,
      finding: 'is unlisted',
      wayOut,
      nodes: [...FOLLOWERS, ...NODES],
      isOutdated: true,
    });
  });

  test('keeps what the caller knows about the finding', () => {
    const known = { isOutdated: false, nodes: ['peer'] };
    expect(adviceToUpdate(SEGMENT, 'is overrun', sources(), known)).toMatchObject(known);
  });

  test.each([
    ['majority', 'own_state'],
    ['minority', 'refresh'],
  ] as const)('a finding that a Raft %s explains: %s', (kind, wayOut) => {
    const own = { kind, snapshot: LONGER_SEAL };
    expect(adviceFromOwnState(SEGMENT, 'is hidden', { snapshot: FILE, own })).toEqual({
      segment: SEGMENT,
      finding: 'is hidden',
      wayOut,
      nodes: [...FOLLOWERS, ...NODES],
      isOutdated: true,
    });
  });
});

describe('the advice about a doubt', () => {
  test.each<[string, Doubt, Snapshot, string]>([
    ['a roll', { reason: 'rolled' }, FILE, STALENESS_TEXT.rolled],
    ['a detail', { reason: 'reused', detail: 'by 2 h' }, FILE, `${STALENESS_TEXT.reused}: by 2 h`],
    [
      'a contradiction',
      { reason: 'contradicted', detail: '3 or 5' },
      FILE,
      'is not changed: 3 or 5',
    ],
    [
      'a committed deletion',
      { reason: 'expired', isProven: true },
      FILE,
      'has expired since the metadata was saved',
    ],
    [
      'an uncertain entry',
      { reason: 'uncertain' },
      RAFT,
      `${STALENESS_TEXT.uncertain}, so it is not changed`,
    ],
    [
      'unknown Raft commands',
      { reason: 'uncertain' },
      UNKNOWN_RULES,
      `${UNKNOWN_RULES_TEXT}, so it is not changed`,
    ],
  ])('reports %s', (_, doubt, snapshot, text) => {
    expect(adviceAbout(SEGMENT, doubt, sources({ snapshot })).finding).toBe(`${SEGMENT} ${text}`);
  });

  const BY_TIME: Doubt = { reason: 'reused', restsOnSealedAt: true };
  test.each<[string, boolean, Doubt, Partial<MetadataSources>]>([
    ['the time is from a snapshot file', true, BY_TIME, {}],
    ['the time is from the Raft state', false, BY_TIME, { snapshot: RAFT }],
    ['the Raft state replaces the file', false, BY_TIME, majority(RAFT, 'raft')],
    ['the doubt needs no time', false, { reason: 'reused' }, {}],
  ])('if %s, suspects a mistyped sealed_at: %s', (_, expected, doubt, changes) => {
    const { hint = '' } = adviceAbout(SEGMENT, doubt, sources(changes));
    expect(hint.includes('sealed_at')).toBe(expected);
  });

  test.each<[Doubt['reason'], true | undefined]>([
    ['reused', true],
    ['exceeded', true],
    ['unowned', true],
    ['rolled', undefined],
    ['expired', undefined],
  ])('the doubt %s questions the seal itself: %s', (reason, expected) => {
    expect(adviceAbout(SEGMENT, { reason }, sources({})).isSealInDoubt).toBe(expected);
  });

  const checkFinding = (isLacking: boolean) =>
    ({ lacksAcknowledgedSegment: () => isLacking }) as MetadataCheck;
  test.each<[string, boolean, MetadataCheck | null]>([
    ['a write quorum has a newer segment', true, checkFinding(true)],
    ['no write quorum has a newer segment', false, checkFinding(false)],
    ['there is only a saved batch', false, null],
  ])('if %s, calls the metadata outdated: %s', (_, expected, check) => {
    expect(adviceAbout(SEGMENT, { reason: 'rolled' }, sources({ check })).isOutdated).toBe(
      expected,
    );
  });

  test.each<[string, Snapshot | null, string[] | undefined, string[]]>([
    ['the followers before the primary', FILE, undefined, [...FOLLOWERS, ...NODES]],
    ['any node about an unlisted segment', OTHER_SEGMENT, undefined, NODES],
    ['the peers of a saved batch', null, ['peer'], ['peer']],
    ['those peers last', FILE, ['peer'], [...FOLLOWERS, ...NODES, 'peer']],
  ])('asks %s', (_, snapshot, peers, expected) => {
    const { nodes } = adviceAbout(SEGMENT, { reason: 'rolled' }, sources({ snapshot }), peers);
    expect(nodes).toEqual(expected);
  });
});

test.each<[string, WayOut[], Partial<Record<WayOut, WayOut[]>>]>([
  [
    'the Raft state resolves a contradiction too',
    ['overrule', 'own_state'],
    { own_state: ['overrule', 'own_state'] },
  ],
  [
    'a new snapshot replaces the Raft state and an upgrade',
    ['own_state', 'overrule', 'upgrade', 'refresh'],
    { refresh: ['own_state', 'overrule', 'upgrade', 'refresh'] },
  ],
  [
    'a new snapshot replaces no diagnosis',
    ['salvage', 'diagnose', 'all_raft', 'refresh'],
    { salvage: ['salvage'], diagnose: ['diagnose'], all_raft: ['all_raft'], refresh: ['refresh'] },
  ],
  [
    'other remedies stay apart',
    ['upgrade', 'own_state'],
    { upgrade: ['upgrade'], own_state: ['own_state'] },
  ],
])('among several refusals, %s', (_, ways, expected) => {
  const groups = groupByRemedy(ways.map((wayOut) => ({ segment: SEGMENT, finding: '', wayOut })));
  const members = [...groups].map(([remedy, group]) => [remedy, group.map(({ wayOut }) => wayOut)]);
  expect(members).toEqual(Object.entries(expected));
});

test.each<[string, WayOut, WayOut[], boolean, WayOut[]]>([
  ['a contradiction alone', 'own_state', ['own_state', 'overrule'], false, ['overrule']],
  ['a contradiction, even in outdated metadata', 'own_state', ['overrule'], true, ['overrule']],
  ['a doubted seal, even in outdated metadata', 'salvage', ['salvage'], true, ['salvage']],
  ['a Raft state that may be current', 'diagnose', ['diagnose'], false, ['diagnose']],
  ['no outdated Raft state', 'diagnose', ['diagnose'], true, []],
  ['a snapshot that may be current', 'refresh', ['refresh'], false, ['refresh']],
  ['no outdated snapshot', 'refresh', ['refresh'], true, []],
  [
    'no snapshot that another refusal shows to be old',
    'refresh',
    ['refresh', 'overrule'],
    false,
    [],
  ],
  ['no uncertain entry', 'all_raft', ['all_raft'], false, []],
  ['no entry from unknown Raft commands', 'upgrade', ['upgrade'], false, []],
])('offers --trust-metadata for %s', (_, remedy, ways, isOutdated, expected) => {
  const group = ways.map((wayOut) => ({ segment: SEGMENT, finding: '', wayOut, isOutdated }));
  expect(refusalsToTrust(remedy, group).map(({ wayOut }) => wayOut)).toEqual(expected);
});
