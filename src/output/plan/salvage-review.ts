/* Says what a salvage of the Raft state puts at stake. It names groups and counts entries, but never shows one. */
import { count, number, sentenceList } from '../../basics/counting.js';
import { safeText } from '../../basics/safe-text.js';
import { FEATURE_VERSIONS } from '../../control-plane/raft/command-shapes.js';
import { parseSegmentName } from '../../format/layout/names.js';
import {
  ACLS_GROUP,
  FLAGS_GROUP,
  POLICIES_GROUP,
  USERS_GROUP,
  storesTopics,
} from '../../format/raft/groups.js';
import {
  hasLostCommands,
  lostGroup,
  mayLose,
  mayLoseTokens,
  salvagedGroups,
  stalledVersion,
  survivesNowhere,
  type Feature,
  type RaftPart,
  type Salvaged,
  pausesExpiry,
  startSettings,
} from '../../policy/advice/plan/salvage-losses.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import { paragraph, paragraphs, type Instruction } from '../prose.js';
import type { Style } from '../style.js';
import { firstOf } from '../words.js';
import { MAX_NAMES, listOf } from './name-list.js';
import { findingSentences } from './salvage-findings.js';
import { RECREATE_CONTAINER } from '../../policy/common/server-settings.js';

const FEATURE_NAMES: Readonly<Record<Feature, string>> = {
  bindings: 'policy bindings',
  consumerGroups: 'consumer groups',
  purges: 'purges',
  holds: 'legal holds',
};

const INFERRED: Readonly<Record<string, string>> = {
  create_topic: 'topic',
  split_range: 'split',
  merge_ranges: 'merge',
  register_segment: 'segment',
  seal_segment: 'seal',
  seal_blocked_segment: "operator's seal",
  retire_topic: 'topic deletion',
  set_segment_replicas: 'replica change',
};

/** Malachi 0.30.0 added the second setting, and its cluster examples use it. */
const ADMIN_PASSWORD =
  'Set MALACHI_ADMIN_PASS, unless the node has MALACHI_ADMIN_PASS_FILE: with both, it does not start. ' +
  'With neither, one node generates an admin password and logs it only once. ' +
  'MALACHI_DEFAULT_USERS and MALACHI_DISABLE_DEFAULT_USERS override both.';

const SERVER_COMMANDS = 'For the commands, see "Before you admit clients" in docs/raft-state.md.';

const when = <T>(condition: boolean, item: T): T[] => (condition ? [item] : []);

/** Empty if the plan salvages nothing. */
export function renderSalvage(plan: RaftPart, style: Style): string {
  const groups = salvagedGroups(plan);
  if (groups.length === 0) return '';
  const metadata = groups.filter(({ group }) => storesTopics(group));
  const label = style.chalk.red.bold(DATA_LOSS.trim());
  const lines = [
    metadata.flatMap(inferenceSentences),
    metadata.flatMap(orderSentences),
    metadata.some(hasLostCommands) ? expirySentences(plan, mayLose(groups, 'ttls')) : [],
    metadata.flatMap(findingSentences),
    metadata.flatMap(releaseSentences),
    metadata.flatMap(consumerSentences),
    accessSentences(groups),
    retentionSentences(groups),
    versionSentences(plan),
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

  const users = lostGroup(groups, USERS_GROUP);
  const assumedNodes = groups.find(({ assumed }) => assumed.includes('members'))?.voters;

  return [
    ...(assumedNodes ? [{ text: nodeNamesText(assumedNodes) }] : []),
    {
      text:
        `Until the cluster is verified, set the following on every node, so that none deletes a segment. ${RECREATE_CONTAINER} The names of the settings come from Malachi's source code: check them against your release.` +
        (pausesExpiry(groups)
          ? ' Expiry is suspended for 23 days. Never set a retention limit to 0: that expires every sealed segment.'
          : ''),
      lines: startSettings(plan),
    },
    ...when(survivesNowhere(plan), {
      text: 'Unset MALACHI_LOG_VNODES: the new state is not sharded.',
    }),
    ...when(users !== undefined && hasNoAccounts(users), { text: ADMIN_PASSWORD }),
    { text: `${start} Afterwards, never put an old Raft directory back.` },
    // This precedes the checks, because a stalled cluster refuses to repeat holds and purges.
    ...versionSentences(plan).map((warning) => ({
      text: `${warning} Replace each lost disk now: run diagnose with all volumes, including the empty ones, and follow its steps.`,
    })),
    ...checksAfterStart(groups),
  ];
}

function nodeNamesText(nodes: readonly string[]): string {
  return (
    `Check that the name of each node is exactly as in the plan: ${sentenceList(nodes)}. ` +
    'Under any other name, a node does not find its Raft state. If a name differs, start no node: ' +
    'undo the plan, and plan again with --node NAME=LOG_DIR for each node.'
  );
}

/** Holds come before purges, because a hold must be in effect to refuse a purge. */
function checksAfterStart(groups: readonly Salvaged[]): Instruction[] {
  const users = lostGroup(groups, USERS_GROUP);
  const tokens = users && mayLoseTokens(users) ? ', including API tokens' : '';
  const audits = [
    ...when(accessSentences(groups).length > 0, `audit the users and their rights${tokens}`),
    ...when(mayLose(groups, 'bindings'), "check each topic's retention policy"),
  ];
  const repeats = (['holds', 'purges'] as const)
    .filter((feature) => mayLose(groups, feature))
    .map((feature) => FEATURE_NAMES[feature]);
  const checks = [
    ...when(audits.length > 0, audits.join(', and ')),
    ...when(repeats.length > 0, `repeat any lost ${repeats.join(' and ')}`),
  ];
  if (checks.length === 0) return [];

  return [{ text: `Before you admit clients, ${checks.join('. Then ')}. ${SERVER_COMMANDS}` }];
}

function versionSentences(plan: RaftPart): string[] {
  const stall = stalledVersion(plan);
  if (!stall) return [];

  const { absent, version, refused } = stall;
  const names = sentenceList(refused.map((feature) => FEATURE_NAMES[feature]));
  return [
    `Until ${sentenceList(absent)} ${absent.length === 1 ? 'runs' : 'run'} with a new disk, the cluster stays at machine version ${version}, and refuses ${names}.`,
  ];
}

/** Without a surviving election, only an inferred command raises the version that far. */
function releaseSentences({ machineVersion, metadataVersion }: Salvaged): string[] {
  if (machineVersion !== null || !metadataVersion) return [];
  if (metadataVersion < FEATURE_VERSIONS.retirement) return [];
  return [
    `The segments show that the cluster had reached machine version ${metadataVersion}. Run Malachi 0.30 or later, and do not set MALACHI_RA_MACHINE_VERSION below that.`,
  ];
}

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

/**
 * A replica that was down keeps expired segments, so the offsets after them look lost. But a lower number does not make
 * a segment older: after a complete expiry, a restarted node begins at s0, and its peers can continue with s5.
 */
function expirySentences({ unresolved = [] }: RaftPart, mayHaveTtls: boolean): string[] {
  const segments = unresolved.flatMap(({ segment, reason }) => (reason === 'lost' ? segment : []));
  if (segments.length === 0) return [];
  const followsFirst = segments.some((segment) => parseSegmentName(segment)?.segment === 1n);
  return [
    `The missing records of ${listOf(segments)} may have expired, because a deletion can be among the lost entries.`,
    followsFirst
      ? 'Keep the segments before them, which can be live: a range that has expired completely begins again at s0.'
      : 'Only if the stored records before them are older than your retention too, move the segments up to the missing ones out of every log directory, and plan again.',
    ...when(
      mayHaveTtls,
      'A TTL can also delete a segment before older ones. In that case, keep the older segments, and plan again with a recent --metadata snapshot or accept the loss.',
    ),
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

/** The new log has at most one election for each machine version, so only further entries can be accounts. */
function hasNoAccounts({ sources, entries, machineVersion }: Salvaged): boolean {
  return sources.length === 0 || entries <= 1 + Number(machineVersion);
}

function accessSentences(groups: readonly Salvaged[]): string[] {
  const [users, rights] = [USERS_GROUP, ACLS_GROUP].map((name) => lostGroup(groups, name));
  const sentences: string[] = [];
  if (users?.sources.length === 0)
    sentences.push('All users are lost, and the default accounts return.');
  else if (users) {
    sentences.push('Deleted users, old passwords and old roles can return, and new users vanish.');
    if (hasNoAccounts(users)) sentences.push('The default accounts can return.');
  }
  if (users && mayLoseTokens(users))
    sentences.push(
      users.sources.length === 0
        ? 'All API tokens are lost.'
        : 'Revoked API tokens can be valid again, and new ones vanish.',
    );
  if (rights?.sources.length === 0) sentences.push('All granted rights are lost.');
  else if (rights) sentences.push('Revoked rights can return, and new ones vanish.');
  return sentences;
}

function retentionSentences(groups: readonly Salvaged[]): string[] {
  const settings = [
    ...(mayLose(groups, 'holds') ? ['legal holds'] : []),
    ...(lostGroup(groups, POLICIES_GROUP) ? ['policies'] : []),
    ...(lostGroup(groups, FLAGS_GROUP) ? ['cluster flags'] : []),
  ];
  return [
    ...when(mayLose(groups, 'retirement'), 'A deleted topic can return if its segments remain.'),
    ...(mayLose(groups, 'purges') ? ['Purged records can return.'] : []),
    ...(settings.length > 0 ? [`Changes to ${sentenceList(settings)} can be lost.`] : []),
    ...(mayLose(groups, 'bindings')
      ? ['A topic can lose its retention policy, and then expires by the global limits.']
      : []),
    ...(mayLose(groups, 'holds')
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
