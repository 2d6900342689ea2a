import type { ShownStep } from '../../report-viewer/data/model.js';
import {
  DATA_LOSS,
  type Choice,
  type Step,
  type StepKind,
  type StepCause,
} from '../../policy/runbook/step.js';
import { countOffsets, mergeRanges } from '../../policy/common/offset-ranges.js';
import {
  hasOption,
  isCall,
  renderCommand,
  commandArgv,
  hostOf,
} from '../../policy/common/command-call.js';
import { groupBy } from '../../basics/lists.js';
import { count, offsetsText, sentenceList, firstOf, lowerFirst } from '../words.js';
import { suspectSentence } from '../../policy/findings/segments.js';
import { PLAN_STEP_TEXT, CAUSE_TEXT, unprovenRemark } from './plan-steps.js';
import { RAFT_STEP_TEXT, startText } from './start-text.js';
import { STALENESS_TEXT, UNKNOWN_RULES_TEXT } from '../../policy/metadata/staleness.js';
import { join } from 'node:path';
import { listOrCount, number } from '../../basics/counting.js';
import { groupName } from '../../policy/findings/consumer-groups.js';
import {
  MAX_PADDING_RECORDS,
  isWithinPaddingLimit,
  type ConsumerGap,
} from '../../policy/model/consumer-gap.js';

const UNLESS_RECONSTRUCTED = 'Records that can be reconstructed are restored instead.';
/** The number of list items to show in a sentence. JSON output has the full lists. */
const SHOWN = 3;

/** Phrases for a step's text. `at` names the nodes unless the step runs on a specific host. */
type StepPhrases = Readonly<Record<'nodes' | 'segments' | 'at' | 'files', string>> & {
  readonly obstacles: string | null;
};

const TEXT_OF: Readonly<Record<StepKind, (words: StepPhrases, step: Step) => string>> = {
  retake: ({ segments }, step) => refreshText(segments, step),
  metadata: ({ segments, nodes }, step) => fetchMetadataText(segments, nodes, step),
  stop: ({ nodes }) =>
    `Stop ${nodes} and all other running nodes. A copy cannot be changed while its node is running.`,
  look: ({ nodes, segments, obstacles }, step) =>
    layoutText(step, nodes, segments) ??
    (obstacles === null
      ? `Take an inventory (adjust the log directory if necessary)${fetchText(step)}. This node may have the only copy of some records, which starting the nodes could discard.`
      : step.segments.length === 0
        ? `Resolve these findings${obstacles}.`
        : `Fix the errors that prevent reading or changing ${segments} on ${nodes}${obstacles}.`),
  finish: ({ segments, at, obstacles }) =>
    `Resume the interrupted command on ${segments}${at}. If it was malachi apply or the undo of a plan, run that command again instead. The remaining steps depend on its result.` +
    (obstacles === null ? '' : ` Blocked${obstacles}.`),
  volume: ({ nodes }, { swapped, layout, unwritableRaft }) =>
    layout === 'no_log_directory'
      ? `Check that the correct volume is mounted for ${nodes}: it has no log directory. Do not start any node yet. If the disk was replaced, continue.`
      : layout === 'wrong_owner' && !unwritableRaft
        ? `Give the log directory of ${nodes} to the node's user. Root owns the directory or some of its contents, so the node could not write to them.`
        : unwritableRaft
          ? `Give the Raft directory of ${nodes} to the node's user. The node cannot write to some of its files, so it would not start.`
          : swapped
            ? swappedText(swapped)
            : `Check that the correct volume is mounted for ${nodes}: all copies are missing, or many are corrupt. If the volume is correct, continue. Otherwise mount it and diagnose again.`,
  rescue: ({ segments }, step) =>
    step.consumerGroups
      ? rewindText(step)
      : `Export the records of ${segments} that survive only in backups, so that you can replay them.`,
  keep: ({ segments }, { cause }) =>
    cause === 'not_known'
      ? `If the repairs succeeded, move the stray copies of ${segments} to a backup. The replicas now have every record that could be verified.`
      : `Back up ${segments}. These files may contain the only surviving copy of some records.`,
  salvage: ({ nodes }) => `Export the records needed on ${nodes}.`,
  copy: ({ files }) => `Create this directory and copy ${files} into it.`,
  unpack: ({ nodes }) => `Unpack the copies from ${nodes} so that repair can read every replica.`,
  heal: ({ segments }) =>
    `Search backups and quarantine entries for the missing or corrupt records of ${segments}, and pass any that you find to malachi repair with ` +
    '--donor, which takes a directory or a tar archive. The command below attempts to reconstruct the corrupt records; add --apply to write the result. If nothing is recovered, continue.',
  repair: ({ segments, at }, { lostRecords, removesData }) =>
    lostRecords
      ? `${DATA_LOSS}repair ${segments}${at}, and truncate at least ${count(lostRecords, 'record')} in corrupt batches. ${UNLESS_RECONSTRUCTED}`
      : removesData
        ? `${DATA_LOSS}repair ${segments}${at}, and remove corrupt, unverified or misplaced data that may contain records. ${UNLESS_RECONSTRUCTED}`
        : `Repair ${segments}${at} using the intact records of all replicas.`,
  decide: ({ segments }, { cause, suspects, conflictCause, choices = [] }) =>
    conflictCause
      ? `Choose whether to keep the records of ${segments} that the commands below show: ${CAUSE_TEXT[conflictCause]}.`
      : suspects
        ? suspectText(segments, suspects, choices.length > 0)
        : choices.length === 0
          ? `The copies of ${segments} differ, and none of them fits the metadata. ${UNREPAIRABLE} These commands show the records.`
          : (cause === 'not_known'
              ? `Only if the repair of ${segments} reported a conflict, choose which node's records to keep. `
              : `Choose which node's records of ${segments} to keep: the replicas have diverged. `) +
            "Both versions may have been acknowledged. These commands list the conflicts and show each node's records. Replay the discarded records afterwards.",
  settle: ({ segments, at }, { commands }) =>
    `Settle ${segments}${at}: truncate the overrun after the sealed length.` +
    (commands.some((command) => isCall(command, 'settle') && hasOption(command, '--drop-rot'))
      ? ' --drop-rot also moves corrupt bytes in the overrun to the quarantine.'
      : ''),
  fill: ({ segments }, step) =>
    step.purgedRecords && !step.lostRecords && !step.cause
      ? `Replace ${count(step.purgedRecords, 'corrupt record')} of ${segments} with placeholders so that later records are readable. Only purged records are affected, so no data is lost.`
      : `${DATA_LOSS}${placeholderText(segments, step)}. ${UNLESS_RECONSTRUCTED}${unprovenRemark(step)}`,
  inventory: (_, step) => `Take a new inventory${fetchText(step)}.`,
  diagnose: (_, { keepStopped, choices }) =>
    keepStopped && !choices
      ? 'Diagnose again if you supply or change a Raft directory. Start no node until a diagnosis allows it.'
      : 'Diagnose again before starting any node. It is not yet known whether starting a node would lose data.',
  start: (_, step) => startText(step),
  seal: ({ segments, nodes }, step) =>
    `Let the control plane seal ${segments}: ` +
    (step.segments.length === 1
      ? `its primary, ${nodes}, is fenced`
      : `the primary's copy of each, on ${nodes}, is fenced`) +
    ' and refuses writes. Sealing is automatic; see malachi explain seal.',
  check: () => 'Verify that the cluster is healthy.',
};

function suspectText(segments: string, suspects: readonly string[], hasChoices: boolean): string {
  const finding = suspectSentence('these records', suspects);
  return hasChoices
    ? `Choose whether to keep the records of ${segments} that the commands below show. ${finding}`
    : `Review the records of ${segments} with the commands below. ${finding} No choice fits the metadata. ${UNREPAIRABLE}`;
}

function layoutText(
  { layout, obstacles = [] }: Step,
  nodes: string,
  segments: string,
): string | null {
  if (layout === 'markers') return `Correct the marker files. ${abbreviatedList(obstacles)}.`;
  return layout === 'misplaced'
    ? `Move ${segments} into the topic's shard directory before you start ${nodes}. The node ignores copies outside that directory.`
    : null;
}

function swappedText(swapped: NonNullable<Step['swapped']>): string {
  const matches = swapped.map(({ node, owner }) => `${node} has the segments of ${owner}`);
  return (
    `Check the volumes and node names. The log directories look swapped: ${abbreviatedList(matches)}. ` +
    'Correct the mounts or the --node options and diagnose again. Continue below only if both are already correct.'
  );
}

function fetchText({ fetch }: Step): string {
  return fetch ? ` and copy it to ${fetch.to} on the host where you run diagnose` : '';
}

function placeholderText(segments: string, { lostRecords, keptRecords, cause }: Step): string {
  if (!lostRecords)
    return `replace any unrecoverable records of ${segments} with empty placeholders (the preceding repair reports how many)`;
  const records = `${cause === 'not_known' ? 'at least ' : ''}${count(lostRecords, 'unrecoverable record')}`;
  const action = `replace ${records} of ${segments} with ${lostRecords === 1n ? 'an empty placeholder' : 'empty placeholders'}`;
  return keptRecords
    ? `${action} so that ${count(keptRecords, 'later record becomes', 'later records become')} readable`
    : action;
}

/** The instruction for a step, without its prerequisites. */
export function stepText(step: Step): string {
  const { kind, host, nodes, segments, files = [], obstacles, raftAction, viaPlan } = step;
  const who = listOrCount(nodes, 'node');
  const at = host === null ? ` on ${who}` : '';
  const textOf = raftAction
    ? () => RAFT_STEP_TEXT[raftAction](step)
    : viaPlan
      ? PLAN_STEP_TEXT[viaPlan]
      : TEXT_OF[kind];
  const text = textOf(
    {
      nodes: who,
      segments: listOrCount(segments, 'segment'),
      files: listOrCount(files, 'file'),
      obstacles: obstacles ? obstacleText(obstacles) : null,
      at,
    },
    step,
  );
  const sentences = [
    ...startLossSentences(step),
    text,
    ...excludedNodeWarnings(step.unseen ?? []),
  ].join(' ');
  return host === null ? sentences : withPrefix(`On ${host}:`, sentences);
}

function obstacleText(obstacles: readonly string[]): string {
  return obstacles.length === 0 ? '' : `: ${abbreviatedList(obstacles)}`;
}

/** Lists the first few items and counts the rest. */
function abbreviatedList(texts: readonly string[]): string {
  return firstOf(texts, SHOWN, (rest) => `and ${rest} more (see --json)`).join('; ');
}

/** Warns about the records that starting the nodes discards, counting each offset once. */
function startLossSentences({ loses = [] }: Step): string[] {
  if (loses.length === 0) return [];
  const bySegment = [...groupBy(loses, ({ segment }) => segment).values()];
  const records = countOffsets(bySegment.flatMap((ranges) => mergeRanges(ranges)));
  const groups = groupBy(loses, (loss) => `${offsetsText(loss)} of ${loss.segment}`);
  const losses = [...groups].map(
    ([what, on]) => `${what} on ${sentenceList(on.map((one) => one.node))}`,
  );
  return [
    `${DATA_LOSS}starting the nodes discards ${count(records, 'intact record')}: ${abbreviatedList(losses)}.`,
    'Discarded records survive only in the backups.',
  ];
}

/** Warns about the nodes excluded with --without. */
export function excludedNodeWarnings(nodes: readonly string[]): string[] {
  if (nodes.length === 0) return [];
  return [
    `Records stored only on ${sentenceList(nodes)} could not be checked, and the cluster has fewer replicas until the disk is replaced. Before starting an excluded node, run diagnose with its log directory, even if that is empty.`,
  ];
}

/**
 * Prepares a step for the terminal and for reports.
 *
 * @param steps the steps shown with it. A choice refers to an earlier step instead of repeating its commands.
 */
export function shownStep(step: Step, steps: readonly Step[] = [], isNumbered = true): ShownStep {
  const keyOf = ({ host, commands }: Step | Choice) =>
    [host, ...commands.map(renderCommand)].join();
  const choices = (step.choices ?? []).map((choice) => {
    const { when, host, commands, rebuildsRaft } = choice;
    const text = `${rebuildsRaft ? withPrefix('Instead of these steps,', when) : when}${host === null ? '' : `, on ${host}`}`;
    if (commands.length === 0) return { text: `${text}.`, commands: [] };
    const same = steps.find((one) => one.number < step.number && keyOf(one) === keyOf(choice));
    return same
      ? { text: `${text} (see ${isNumbered ? `step ${same.number}` : 'above'}).`, commands: [] }
      : { text: `${text}:`, commands: commands.map(renderCommand) };
  });
  const transfers = transferExamples(step).map(renderCommand);
  if (transfers.length > 0)
    choices.push({
      text: 'Example transfer, from the host where you run diagnose:',
      commands: transfers,
    });
  return {
    after: step.after,
    choices,
    text: stepText(step),
    commands: step.commands.map(renderCommand),
  };
}

/** Prefixes a step's text with the numbers of its prerequisites. */
export function withPrerequisites({ kind, after }: Step, text: string): string {
  // The final check depends on every step, which does not need saying.
  const [first] = after;
  if (first === undefined || kind === 'check') return text;

  const isRun = after.length > 2 && after.every((step, at) => step === first + at);
  const earlier = isRun
    ? `${first} to ${first + after.length - 1}`
    : sentenceList(after.map(String));
  return withPrefix(`After ${after.length === 1 ? 'step' : 'steps'} ${earlier},`, text);
}

/** The JSON form of a step, with its text and shell-quoted commands. */
export function stepDocument(step: Step): object {
  const choices = step.choices?.map((choice) => ({
    ...choice,
    finding: undefined,
    commands: choice.commands.map(renderCommand),
  }));
  return {
    ...step,
    // Only the text reports the suspects.
    suspects: undefined,
    what: stepText(step),
    commands: step.commands.map(renderCommand),
    ...(choices && { choices }),
  };
}

/** The heading of the steps, which says how long the nodes must remain stopped. */
export function stepsTitle(steps: readonly Step[]): string {
  const start = steps.find(({ kind }) => kind === 'start');
  const needsRunningNode = ({ kind, commands }: Step): boolean =>
    kind === 'stop' ||
    commands.some((call) => isCall(call, 'metadata') && hasOption(call, '--url'));
  const live = steps
    .filter(({ number }) => !start || number < start.number)
    .findLast(needsRunningNode);
  const keep = `${live ? `after step ${live.number}, ` : ''}keep the nodes stopped`;
  if (start && start.number > (live ? live.number + 1 : 1))
    return `Recovery steps (${keep} until step ${start.number})`;
  const needsStoppedNodes = ({ kind, raftAction, cause }: Step): boolean =>
    raftAction === 'keep_stopped'
      ? cause !== 'running'
      : ['repair', 'settle', 'fill'].includes(kind);
  return steps.some(needsStoppedNodes) ? `Recovery steps (${keep})` : 'Recovery steps';
}

/** Prepends a phrase. A data loss label stays at the start of the text. */
export function withPrefix(prefix: string, text: string): string {
  return text.startsWith(DATA_LOSS)
    ? `${DATA_LOSS}${lowerFirst(prefix)} ${text.slice(DATA_LOSS.length)}`
    : `${prefix} ${lowerFirst(text)}`;
}

/* The text of the steps that fetch or refresh the metadata. */

const MORE_METADATA =
  'Diagnose again with the Raft directories of all nodes, or fetch the metadata from a running node';
const NEWER_TOOL = 'Upgrade malachi and diagnose again, or fetch the metadata from a running node';
const REFRESH = 'Refresh the metadata from a running node';
const DIAGNOSE_AGAIN =
  'If the metadata has changed, run malachi diagnose again: the remaining steps depend on it.';
const UNREPAIRABLE =
  'No repair can fix this, and diagnose will continue to report it. A node treats a copy that is smaller ' +
  'than the sealed size as corrupt and may delete it, so keep a backup of the copies.';
const NO_NODE =
  'If the Raft directories are stored elsewhere, pass them with --ra-dir instead. If the snapshot was written by hand, correct it.';

function fetchMetadataText(segments: string, nodes: string, step: Step): string {
  if (step.mayLackVnode)
    return (
      `No vnode group lists ${segments}, so the nodes would delete the files. Unless the topic was deleted, its group has lost every member: ` +
      'restore ra/ from a backup, or export the records with malachi dump. A salvage cannot recreate a vnode. To confirm, fetch the metadata from a running node.'
    );
  if (step.raftState === 'saved')
    return (
      `Save the metadata as a file, which inventories require. If possible, copy the Raft state of ${nodes} to this host and add ` +
      '--ra-dir for each copy: a minority of the nodes can lack recent changes. Delete the copies afterwards, because they contain ' +
      'password hashes. If all volumes are mounted on this host, diagnose their parent directory instead.'
    );
  if (segments !== '')
    return `${REFRESH}: it does not list ${segments}. Nodes delete copies that the control plane does not list.`;
  return `Fetch the metadata from a running node. It is required to check that the copies are complete. If you have a snapshot, pass it with --metadata FILE. ${NO_NODE}`;
}

function refreshText(segments: string, step: Step): string {
  const { cause, doubt, raftState } = step;
  if (step.omitMetadata)
    return (
      'The supplied metadata may be stale, and the nodes boot from their own Raft state. ' +
      (step.clusterFile
        ? `Remove "metadata" and "ra_dirs" from ${step.clusterFile}.`
        : 'Omit --metadata and --ra-dir.')
    );
  if (raftState === 'newer')
    return 'Refresh the metadata file from the Raft state on disk, which is newer. No node needs to be running.';
  if (step.unknownRules)
    return `${NEWER_TOOL}: ${segments} ${UNKNOWN_RULES_TEXT} and cannot be changed until then.`;
  if (doubt === 'uncertain')
    return `${MORE_METADATA}: ${segments} ${STALENESS_TEXT.uncertain} and cannot be changed until then.`;
  if (doubt)
    return `${REFRESH}, then run malachi diagnose again: ${segments} ${STALENESS_TEXT[doubt]}. If the result is the same, continue with the next step.${raftState ? '' : ` ${NO_NODE}`}`;
  if (cause === 'outdated' && raftState)
    return `${MORE_METADATA}: the Raft state that was read does not list ${segments}. Until then, only the listed segments can be repaired.`;
  return causeText(segments, cause);
}

function causeText(segments: string, cause: StepCause | undefined): string {
  switch (cause) {
    case 'running':
      return 'If a node is running, fetch the metadata before you stop it.';
    case 'outdated':
      return `${REFRESH}: it was saved before the creation of ${segments}. Until then, only the listed segments can be repaired. ${NO_NODE}`;
    case 'unowned':
      return `${REFRESH}: the records after the sealed length of ${segments} belong to no listed segment. ${DIAGNOSE_AGAIN}`;
    case 'not_known':
      return `${REFRESH}: no copy of ${segments} ends at the sealed length, and the sealed size could not be verified. ${DIAGNOSE_AGAIN}`;
    case undefined:
      return `${REFRESH}: the copies of ${segments} agree with each other but not with the metadata. ${DIAGNOSE_AGAIN} Otherwise continue. ${UNREPAIRABLE}`;
  }
}

/**
 * Returns example scp commands for a step's file transfers. They are omitted from the JSON output,
 * whose commands must run unmodified: a node's host name is only a guess at its SSH address.
 */
function transferExamples({ host, fetch, files = [], commands }: Step): string[][] {
  if (host === null) return [];
  if (fetch) return [['scp', remotePath(host, fetch.from), localPath(fetch.to)]];
  // The only command of a copy step creates the destination directory.
  const directory = commands.flatMap(commandArgv).at(-1);
  if (directory === undefined) return [];
  return files.map((file) => {
    const [, source = file, newName = '/'] = /^(.+) as ([^/]+)$/.exec(file) ?? [];
    const target = remotePath(host, join(directory, newName));
    const [, node, path] = /^([^/:]+):(.*\/.*)$/.exec(source) ?? [];
    return node === undefined || path === undefined
      ? ['scp', localPath(source), target]
      : ['scp', '-3', remotePath(node, path), target];
  });
}

function remotePath(node: string, path: string): string {
  return `${hostOf(node) ?? (/^\w[\w.-]*$/.test(node) ? node : 'HOST')}:${path}`;
}

/** Prevents scp from parsing a relative path as an option or a host name. */
function localPath(path: string): string {
  return /^(?:-|[^/]*:)/.test(path) ? `./${path}` : path;
}

const SHOWN_GROUPS = 3;

function list(texts: readonly string[]): string {
  return sentenceList(
    firstOf([...new Set(texts)], SHOWN_GROUPS, (rest) => `${rest} more (see --json)`),
  );
}

/** The text of the step for positions that placeholders cannot reach. */
function rewindText({ consumerGroups: gaps = [] }: Step): string {
  const open = gaps.filter(({ rangeSealed }) => !rangeSealed);
  const sealed = gaps.filter(({ rangeSealed }) => rangeSealed);
  return [
    ...(open.length > 0 ? [openRangeText(open)] : []),
    ...(sealed.length > 0 ? [sealedRangeText(sealed)] : []),
    'The diagnosis lists a group until the metadata has its new position.',
  ].join(' ');
}

function openRangeText(gaps: readonly ConsumerGap[]): string {
  const commits = gaps.map(
    (gap) => `offset ${gap.end} for ${groupName(gap)} in range ${gap.range} of ${gap.topic}`,
  );
  const reasons = gaps.map((gap) =>
    isWithinPaddingLimit(gap)
      ? 'cannot extend a sealed segment'
      : `appends at most ${number(MAX_PADDING_RECORDS)} placeholders`,
  );
  return (
    `Stop the consumers of ${list(gaps.map(groupName))}. Once the nodes are running, use a client to commit ${list(commits)}, ` +
    `and only then restart the consumers. Placeholders cannot close this gap: --fill-lost ${list(reasons)}.`
  );
}

function sealedRangeText(gaps: readonly ConsumerGap[]): string {
  const segments = list(gaps.map(({ segment }) => segment));
  return `Notify the owners of ${list(gaps.map(groupName))} that their position is past the last record of ${segments}. The consumers can keep running.`;
}
