import { expect, test } from 'vitest';
import type { CommandKind } from '../../../../src/control-plane/raft/command-shapes.js';
import { storesTopics } from '../../../../src/format/raft/groups.js';
import type { GroupSalvage } from '../../../../src/policy/advice/plan/plan.js';
import {
  keptGroup,
  remainsOf,
  rewrittenGroup,
  type InferredMetadata,
} from '../../../../src/policy/raft/salvage/salvage-groups.js';
import { withSharedLosses } from '../../../../src/policy/raft/salvage/shared-losses.js';
import { withVersions } from '../../../helpers/raft/salvage-members.js';
import { configOf, survivor, type SurvivorSpec } from '../../../helpers/raft/survivors.js';

const NODE = 'n1@h';
const USERS = 'Elixir.Malachi.LogUsers';

type Log = string | SurvivorSpec;

/** A single node whose elections have version 7. `inferred` lists the positions of the inserted commands. */
function salvage(
  metadata: Log,
  users: Log,
  inferred: readonly number[],
  names: readonly CommandKind[] = [],
) {
  const members = Object.entries({ log: metadata, [USERS]: users }).map(([group, given], at) => {
    const spec = typeof given === 'string' ? { log: given } : given;
    const member = survivor({ node: NODE, group, config: configOf([NODE]), ...spec }, at);
    return withVersions(member, [7, 7]);
  });
  const request = { without: [], choices: [], markers: [], groupName: null, hasDataShards: false };
  const { groups } = remainsOf({ members, nodes: [NODE], ...request });
  const command = { args: [], time: 0n, topic: 't', subject: 't-r0-s0' };

  const outcomes = groups
    .filter(({ group }) => group === 'log' || group === USERS)
    .map((remains) => {
      const { group, merged, versions } = remains;
      const insertions = storesTopics(group)
        ? inferred.map((index, at) => ({
            ...command,
            index,
            kind: names[at] ?? 'register_segment',
            name: names[at] ?? 'register_segment',
          }))
        : [];
      const edits: InferredMetadata = {
        insertions,
        versions,
        omitted: [],
        refused: [],
        findings: [],
        ties: [],
        ambiguousCommits: new Set(),
        commits: new Map(),
      };
      const isKept = merged && insertions.length === 0;
      const rebuilt = isKept ? keptGroup(remains, merged) : rewrittenGroup(remains, edits, 0n);
      return { remains, rebuilt, versions, insertions };
    });

  const [ofUsers, ofMetadata] = withSharedLosses(outcomes).map(({ summary }) => summary.salvage);
  return { ofUsers, ofMetadata };
}

const gapsOf = (report: GroupSalvage | undefined): string | undefined =>
  report?.gaps.map(({ first, last }) => `${first}-${last ?? ''}`).join(' ');

const noEntry = { applied: 4 };
const lostTail = { log: 'Aa', applied: 4 };

test.each<[string, Log, Log, number[], string | undefined, boolean]>([
  ['an intact log that the segments continue', 'Aa', 'Aa', [3], '3-', true],
  ['a gap that explains an insertion at the end', 'A.a', 'Aa', [4], undefined, false],
  ['a gap that is too small for the insertions', 'A.a', 'Aa', [3, 4], '3-', true],
  ['insertions that all precede the end', 'A.a', 'Aa', [3, 3], undefined, false],
  ['a lost tail that explains the insertions', lostTail, 'Aa', [3, 3], undefined, false],
  ['a lost tail that is too small for them', lostTail, 'Aa', [3, 3, 3], '3-', true],
  ['no metadata entry beside intact users', noEntry, 'Aa', [1, 1], undefined, false],
  ['a lost tail in every group', lostTail, lostTail, [], '3-4', true],
  ['corruption after the last entry of the users', 'A.a', 'Aa!', [], '3-', false],
  ['a gap and a corrupt end in every group', 'A.a!', 'A.a!', [], '2-2 4-', true],
  ['the last election lost in every group', 'A.b', 'A.b', [], '2-2', true],
  ['an earlier election lost in every group', '.aB', '.aB', [], '1-1', false],
])('reports the users and a lost upgrade for %s', (_, metadata, users, inferred, gaps, upgrade) => {
  const { ofUsers, ofMetadata } = salvage(metadata, users, inferred);
  expect([gapsOf(ofUsers), ofMetadata?.mayLackUpgrade === true]).toEqual([gaps, upgrade]);
});

test.each<CommandKind>(['seal_segment', 'commit_offset', 'open_group', 'set_segment_replicas'])(
  'does not take an inserted %s for a sign of a backup',
  (name) => {
    expect(salvage('Aa', 'Aa', [3], [name]).ofUsers).toBeUndefined();
  },
);

test.each<[string, CommandKind[], string | undefined]>([
  ['before an inferred segment', ['seal_segment', 'register_segment'], '3-'],
  ['after it', ['register_segment', 'seal_segment'], undefined],
])(
  'beside a gap of one entry, counts a seal %s only if it must have been committed',
  (_, names, gaps) => {
    expect(gapsOf(salvage('A.a', 'Aa', [4, 4], names).ofUsers)).toBe(gaps);
  },
);

test('reports no salvage for logs that merge and need no insertion', () => {
  expect(salvage('Aa!', 'Aa!', [])).toEqual({ ofUsers: undefined, ofMetadata: undefined });
});

test.each<[string, Log, number]>([
  ['a surviving election', 'A.a', 7],
  ['a gap before a surviving entry', '.a', 7],
  ['no surviving entry', noEntry, 0],
])('records the machine version that the metadata gets from %s', (_, log, metadataVersion) => {
  expect(salvage(log, 'Aa', []).ofMetadata).toMatchObject({ machineVersion: 7, metadataVersion });
});
