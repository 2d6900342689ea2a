/* Says what a salvage of the Raft state puts at stake. It names groups and counts entries, but never shows one. */
import { count, number, sentenceList } from '../../basics/counting.js';
import { safeText } from '../../basics/safe-text.js';
import {
  ACLS_GROUP,
  FLAGS_GROUP,
  POLICIES_GROUP,
  USERS_GROUP,
  storesTopics,
} from '../../format/raft/groups.js';
import { lacksMajority } from '../../policy/plan/copy-files.js';
import type { GroupSalvage, PlanContents, PlannedGroup } from '../../policy/plan/plan.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import { paragraph, paragraphs, type Instruction } from '../prose.js';
import type { Style } from '../style.js';
import { firstOf } from '../words.js';
import { MAX_NAMES, listOf } from './name-list.js';
import { findingSentences } from './salvage-findings.js';

type Salvaged = PlannedGroup & GroupSalvage;
type RaftPart = Partial<Pick<PlanContents, 'raftGroups' | 'unresolved'>>;

/** The machine versions that introduced these commands. */
const BINDINGS_SINCE = 4;
const PURGES_SINCE = 9;
const HOLDS_SINCE = 11;

const INFERRED: Readonly<Record<string, string>> = {
  create_topic: 'topic',
  split_range: 'split',
  merge_ranges: 'merge',
  register_segment: 'segment',
  seal_segment: 'seal',
  set_segment_replicas: 'replica change',
};

/** Empty if the plan salvages nothing. */
export function renderSalvage(plan: RaftPart, style: Style): string {
  const groups = salvagedGroups(plan);
  if (groups.length === 0) return '';
  const metadata = groups.filter(({ group }) => storesTopics(group));
  const label = style.chalk.red.bold(DATA_LOSS.trim());
  const lines = [
    metadata.flatMap(inferenceSentences),
    metadata.flatMap(orderSentences),
    metadata.some(hasLostCommands) ? expirySentences(plan) : [],
    metadata.flatMap(findingSentences),
    metadata.flatMap(consumerSentences),
    accessSentences(groups),
    retentionSentences(groups),
    assumptionSentences(groups),
  ].flatMap((sentences) => (sentences.length > 0 ? sentences.join(' ') : []));
  return (
    paragraph(`${label} ${safeText(lossText(groups, plan))}.`, style) + paragraphs(lines, style)
  );
}

/**
 * What to do once a salvage is applied. Empty for any other plan.
 *
 * @param start says how to start the nodes.
 */
export function salvageInstructions(
  plan: RaftPart,
  start = 'Once a diagnosis allows it, start the nodes.',
): Instruction[] {
  const groups = salvagedGroups(plan);
  if (groups.length === 0) return [];
  const mayUnbind = mayLoseSince(groups, BINDINGS_SINCE);
  // Unsetting the limits is not enough, because a topic's policy expires segments without them.
  const pausesExpiry = mayUnbind || lostGroup(groups, POLICIES_GROUP) !== undefined;
  const when = <T>(condition: boolean, item: T): T[] => (condition ? [item] : []);
  const checks = [
    ...when(accessSentences(groups).length > 0, 'audit the users and their rights'),
    ...when(mayUnbind, 'check each topic with mix malachi.policy get TOPIC'),
  ];
  return [
    {
      text:
        "Until the cluster is verified, set the following on every node, so that none deletes a segment. The names come from Malachi's source code: check them against your release." +
        (pausesExpiry
          ? ' Expiry is suspended for 23 days. Never set a retention limit to 0: that expires every sealed segment.'
          : ''),
      lines: [
        'MALACHI_RETENTION_ORPHAN_SWEEP=report',
        ...when(pausesExpiry, 'MALACHI_RETENTION_INTERVAL_MS=2000000000'),
      ],
    },
    ...when(survivesNowhere(plan), {
      text: 'Unset MALACHI_LOG_VNODES: the new state is not sharded.',
    }),
    ...when(lostGroup(groups, USERS_GROUP)?.sources.length === 0, {
      text: 'Set MALACHI_ADMIN_PASS, or one node logs a random admin password, once.',
    }),
    { text: `${start} Afterwards, never put an old Raft directory back.` },
    ...when(checks.length > 0, { text: `Before you admit clients, ${checks.join(', and ')}.` }),
  ];
}

/** In a salvage, a group that only a minority has kept may have lost its end too. */
function salvagedGroups({ raftGroups = [] }: RaftPart): Salvaged[] {
  const model = raftGroups.find(({ salvage }) => salvage)?.salvage;
  if (!model) return [];
  return raftGroups.flatMap((group) => {
    if (group.salvage) return { ...group, ...group.salvage };
    const gaps = [{ first: group.entries + 1, last: null }];
    const edits = { inserted: [], omitted: [], omittedCommits: [] };
    return lacksMajority(group) ? { ...group, ...model, ...edits, gaps } : [];
  });
}

function survivesNowhere({ raftGroups = [] }: RaftPart): boolean {
  return raftGroups.every(({ sources }) => sources.length === 0);
}

/** The first entry of a log is an election, so its loss changes nothing. */
function hasLostCommands({ gaps }: Salvaged): boolean {
  return gaps.some(({ last }) => last !== 1);
}

function lostGroup(groups: readonly Salvaged[], name: string): Salvaged | undefined {
  return groups.find((one) => one.group === name && hasLostCommands(one));
}

/** Whether lost metadata entries may have been of this machine version. */
function mayLoseSince(groups: readonly Salvaged[], version: number): boolean {
  return groups.some(
    (one) =>
      storesTopics(one.group) && hasLostCommands(one) && (one.machineVersion ?? version) >= version,
  );
}

const mayLoseHolds = (groups: readonly Salvaged[]): boolean => mayLoseSince(groups, HOLDS_SINCE);

function lossText(groups: readonly Salvaged[], plan: RaftPart): string {
  if (survivesNowhere(plan)) return 'no Raft entry survives';
  const losses = groups
    .filter(({ gaps }) => gaps.length > 0)
    .sort((a, b) => Number(storesTopics(b.group)) - Number(storesTopics(a.group)))
    .map((one) => `${one.group.replace(/^Elixir\.Malachi\./, '')} (${gapsText(one)})`);
  return losses.length > 0
    ? `Raft entries are lost from ${sentenceList(losses)}`
    : 'the Raft log contradicts the log directories';
}

function gapsText({ gaps, sources }: Salvaged): string {
  if (sources.length === 0) return 'all';
  const texts = gaps.map(({ first, last }) =>
    last === null
      ? `any after ${number(first - 1)}`
      : first === last
        ? `entry ${number(first)}`
        : `${number(first)} to ${number(last)}`,
  );
  return firstOf(texts, MAX_NAMES, (rest) => count(rest, 'more gap')).join(', ');
}

function inferenceSentences({ inserted, omitted }: Salvaged): string[] {
  const subjectsOf = (name: string): string[] =>
    inserted.flatMap(({ command, subject }) => (command === name ? subject : []));
  const counts = Object.entries(INFERRED).flatMap(([name, noun]) => {
    const { length } = subjectsOf(name);
    return length > 0 ? count(length, noun) : [];
  });
  const expired = [...new Set(subjectsOf('delete_segment'))];
  const topics = [...new Set([...inserted, ...omitted].map(({ topic }) => topic))].sort();
  return [
    ...(counts.length > 0 ? [`Inferred: ${sentenceList(counts)}.`] : []),
    ...(expired.length > 0 ? [`Presumed expired: ${listOf(expired)}.`] : []),
    ...(omitted.length > 0
      ? [`Left out: ${count(omitted.length, 'command')} that the segments contradict.`]
      : []),
    ...(topics.length > 0 ? [`Topics affected: ${listOf(topics)}.`] : []),
  ];
}

/** A node without Raft state creates a topic again, and appends to ranges that were already retired. */
function orderSentences({ inserted }: Salvaged): string[] {
  const changes = inserted.filter(({ command }) => /^(split_range|merge_ranges)$/.test(command));
  const topics = [...new Set(changes.map(({ topic }) => topic))].sort();
  if (topics.length === 0) return [];
  return [
    `If a node accepted records after it lost its Raft state, the records of a key can be out of order in ${listOf(topics)}.`,
  ];
}

/** A replica that was down keeps expired segments, so the offsets after them look lost. */
function expirySentences({ unresolved = [] }: RaftPart): string[] {
  const segments = unresolved.flatMap(({ segment, reason }) => (reason === 'lost' ? segment : []));
  if (segments.length === 0) return [];
  return [
    `The missing records of ${listOf(segments)} may have expired, because a deletion can be among the lost entries.`,
    'If they are older than your retention, move their segments and the older ones of the same range out of every log directory, and plan again.',
  ];
}

function consumerSentences(metadata: Salvaged): string[] {
  if (metadata.sources.length === 0)
    return ['Every consumer group reads its records again, and topics without records vanish.'];
  const names = metadata.omittedCommits.map(({ group, topic }) => `${group} (${topic})`);
  return [
    ...(names.length > 0 ? [`Consumer groups that read records again: ${listOf(names)}.`] : []),
    ...(hasLostCommands(metadata)
      ? [`${names.length > 0 ? 'Other consumers' : 'Consumers'} may read records again.`]
      : []),
  ];
}

function accessSentences(groups: readonly Salvaged[]): string[] {
  const [users, rights] = [USERS_GROUP, ACLS_GROUP].map((name) => lostGroup(groups, name));
  const sentences: string[] = [];
  if (users?.sources.length === 0)
    sentences.push('All users are lost, and the default accounts return.');
  else if (users) {
    sentences.push('Deleted users, old passwords and old roles can return, and new users vanish.');
    // The new log has at most one election for each machine version.
    if (users.entries <= 1 + Number(users.machineVersion))
      sentences.push('The default accounts can return.');
  }
  if (rights?.sources.length === 0) sentences.push('All granted rights are lost.');
  else if (rights) sentences.push('Revoked rights can return, and new ones vanish.');
  return sentences;
}

function retentionSentences(groups: readonly Salvaged[]): string[] {
  const settings = [
    ...(mayLoseHolds(groups) ? ['legal holds'] : []),
    ...(lostGroup(groups, POLICIES_GROUP) ? ['policies'] : []),
    ...(lostGroup(groups, FLAGS_GROUP) ? ['cluster flags'] : []),
  ];
  return [
    ...(mayLoseSince(groups, PURGES_SINCE) ? ['Purged records can return.'] : []),
    ...(settings.length > 0 ? [`Changes to ${sentenceList(settings)} can be lost.`] : []),
    ...(mayLoseSince(groups, BINDINGS_SINCE)
      ? ['A topic can lose its retention policy, and then expires by the global limits.']
      : []),
    ...(mayLoseHolds(groups)
      ? ['If a hold is lost, the purges that it had refused take effect.']
      : []),
  ];
}

function assumptionSentences(groups: readonly Salvaged[]): string[] {
  const named = groups.find(({ assumed }) => assumed.includes('name'));
  const staffed = groups.find(({ assumed }) => assumed.includes('members'));
  const guesses = [
    ...(named ? [`the metadata group is ${named.group} (--raft-group)`] : []),
    ...(staffed
      ? [
          `the ${staffed.voters.length === 1 ? 'only node is' : 'nodes are'} ${sentenceList(staffed.voters)} (--node)`,
        ]
      : []),
  ];
  return [
    ...(guesses.length > 0 ? [`Check these assumptions: ${guesses.join(', and ')}.`] : []),
    ...(staffed?.voters.length === 1
      ? ['This is right only for a single-node cluster. Otherwise plan with every volume.']
      : []),
  ];
}
