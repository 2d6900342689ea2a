import { readFileSync } from 'node:fs';
import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { ACLS_GROUP, POLICIES_GROUP, USERS_GROUP } from '../../src/format/raft/groups.js';
import { instructions } from '../../src/output/prose.js';
import { renderSalvage, salvageInstructions } from '../../src/output/plan/salvage-review.js';
import type { Style } from '../../src/output/style.js';
import type { GroupSalvage, PlannedGroup } from '../../src/policy/advice/plan/plan.js';

const style: Style = { chalk: new Chalk({ level: 0 }), columns: 80 };

function group(name: string, salvage: Partial<GroupSalvage> = {}, entries = 20): PlannedGroup {
  const sources = entries > 0 ? ['m@a'] : [];
  return {
    group: name,
    entries,
    sources,
    survivors: sources,
    voters: ['m@a'],
    uncommitted: 0,
    dropped: [],
    salvage: {
      gaps: [{ first: 5, last: 6 }],
      machineVersion: 0,
      assumed: [],
      inserted: [],
      omitted: [],
      omittedCommits: [],
      ...salvage,
    },
  };
}

const adviceFor = (...raftGroups: PlannedGroup[]): string =>
  instructions(salvageInstructions({ raftGroups }), style).replace(/\s+/g, ' ');

const review = (...raftGroups: PlannedGroup[]): string =>
  renderSalvage({ raftGroups }, style).replace(/\s+/g, ' ').trim();

test('says nothing about a plain rebuild', () => {
  const raftGroups = [{ ...group('log'), salvage: undefined }];
  expect([review(...raftGroups), adviceFor(...raftGroups)]).toEqual(['', '']);
});

test('asks for a check of assumed node names before the start', () => {
  expect(adviceFor(group('log', { assumed: ['members'] }))).toMatch(
    /^1\. Check that the name of each node is exactly as in the plan: m@a\. .* undo the plan/,
  );
  expect(adviceFor(group('log'))).not.toContain('name of each node');
});

test('lists what was lost, inferred and left out', () => {
  const edits = {
    gaps: [
      { first: 5, last: 5 },
      { first: 9, last: null },
    ],
    inserted: [
      { command: 'seal_segment', subject: 'b-r0-s1', topic: 'b' },
      { command: 'delete_segment', subject: 'a-r0-s0', topic: 'a' },
    ],
    omitted: [{ index: 7, command: 'seal_segment', topic: 'c' }],
    omittedCommits: [{ group: 'workers', topic: 'a', commits: 2 }],
  };
  expect(review(group('log', edits))).toBe(
    'DATA LOSS: Raft entries are lost from log (entry 5, any after 8). Inferred: 1 seal. Presumed expired: a-r0-s0. ' +
      'Left out: 1 command that the segments contradict. Topics affected: a, b and c. ' +
      'Consumer groups that read records again: workers (a). Other consumers may read records again.',
  );
});

const RISKS = ['Deleted users', 'default accounts', 'Revoked', 'Purged', 'holds', 'policies'];

test.each<[string, PlannedGroup, string[]]>([
  ['metadata before purges', group('log', { machineVersion: 8 }), []],
  ['metadata with purges', group('log', { machineVersion: 9 }), ['Purged']],
  ['metadata before holds', group('log', { machineVersion: 10 }), ['Purged']],
  ['metadata with holds', group('log', { machineVersion: 11 }), ['Purged', 'holds']],
  ['metadata of an unknown version', group('log', { machineVersion: null }), ['Purged', 'holds']],
  ['some users', group(USERS_GROUP, { machineVersion: 11 }), ['Deleted users']],
  ['every command of the users', group(USERS_GROUP, {}, 1), ['Deleted users', 'default accounts']],
  ['the users group', group(USERS_GROUP, {}, 0), ['default accounts']],
  ['the first election', group(USERS_GROUP, { gaps: [{ first: 1, last: 1 }] }), []],
  ['rights', group(ACLS_GROUP), ['Revoked']],
  ['policies', group(POLICIES_GROUP), ['policies']],
])('warns only of what applies after a loss of %s', (_, lost, risks) => {
  expect(RISKS.filter((risk) => review(lost).includes(risk))).toEqual(risks);
});

test('prints the assumptions, and advises against sharding, only if nothing survives', () => {
  const nothing = group('log', { assumed: ['name', 'members'] }, 0);
  expect(review(nothing)).toMatch(/no Raft entry survives.*group is log.*only node is m@a/);
  expect(adviceFor(nothing)).toContain('MALACHI_LOG_VNODES');
  expect(review(group('log'))).not.toContain('assumptions');
  expect(adviceFor(group('log'))).toMatch(
    /^1\. Until .* every node, .* Malachi's source code[^.]*\. \w+ORPHAN_SWEEP=report 2\. Once .* old Raft directory back\. $/,
  );
});

test('counts the end of a group that only a minority has kept as lost', () => {
  const users = { ...group(USERS_GROUP), salvage: undefined, voters: ['m@a', 'm@b', 'm@c'] };
  expect(review(group('log'), users)).toMatch(/LogUsers \(any after 20\).*Deleted users/);
  expect(review(group('log'), { ...users, survivors: ['m@a', 'm@b'] })).not.toContain('users');
});

const SETTINGS = ['INTERVAL_MS=2000000000', 'limit to 0', "topic's retention policy", 'ADMIN_PASS'];

test.each<[string, PlannedGroup, string[]]>([
  ['metadata before bindings', group('log', { machineVersion: 3 }), []],
  ['metadata with bindings', group('log', { machineVersion: 4 }), SETTINGS.slice(0, 3)],
  ['policies', group(POLICIES_GROUP), SETTINGS.slice(0, 2)],
  ['some users', group(USERS_GROUP), []],
  ['every account', group(USERS_GROUP, {}, 1), ['ADMIN_PASS']],
  ['the users group', group(USERS_GROUP, {}, 0), ['ADMIN_PASS']],
])('names only the settings that apply after a loss of %s', (_, lost, settings) => {
  const advice = adviceFor(lost);
  expect(SETTINGS.filter((setting) => advice.includes(setting))).toEqual(settings);
  expect(review(lost).includes('lose its retention policy')).toBe(
    advice.includes('check each topic'),
  );
});

test('does not ask a node with a password file for MALACHI_ADMIN_PASS', () => {
  expect(adviceFor(group(USERS_GROUP, {}, 0))).toContain(
    'Set MALACHI_ADMIN_PASS, unless the node has MALACHI_ADMIN_PASS_FILE',
  );
});

test('refers to a section of the manual whose commands need no source checkout', () => {
  const advice = adviceFor(group('log', { machineVersion: 11 }));
  expect(advice).toContain('see "Before you admit clients" in docs/raft-state.md');

  const page = readFileSync(new URL('../../docs/raft-state.md', import.meta.url), 'utf8');
  expect(page).toContain('### Before you admit clients\n');
  expect(advice + page).not.toContain('mix malachi');
});

test('warns of the key order only in topics with an inferred split or merge', () => {
  const inserted = [
    { command: 'split_range', subject: 'a-r0', topic: 'a' },
    { command: 'create_topic', subject: 'b', topic: 'b' },
  ];
  expect(review(group('log', { inserted }))).toContain('can be out of order in a.');
  expect(review(group('log', { inserted: inserted.slice(1) }))).not.toContain('out of order');
});

test('says that missing records may have expired only if metadata entries are lost', () => {
  const unresolved = [{ segment: 'a-r0-s1', reason: 'lost' as const }];
  const text = (name: string): string =>
    renderSalvage({ raftGroups: [group(name)], unresolved }, style).replace(/\s+/g, ' ');
  expect(text('log')).toContain('a-r0-s1 may have expired');
  expect(text(USERS_GROUP)).not.toContain('expired');
});

test.each([
  [15, false],
  [16, true],
])('at machine version %i, names API tokens: %s', (machineVersion, isNamed) => {
  const users = group(USERS_GROUP, { machineVersion });
  expect(review(users).includes('Revoked API tokens can be valid again')).toBe(isNamed);
  expect(adviceFor(users).includes('including API tokens')).toBe(isNamed);
});
