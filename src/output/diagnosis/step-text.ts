import type { Note, ShownStep } from '../../report-viewer/data/diagnosis-model.js';
import {
  does,
  takesInventory,
  type Choice,
  type StartRisks,
  type Step,
  type StepAction,
} from '../../policy/advice/steps/step.js';
import { countOffsets, mergeRanges } from '../../basics/offset-ranges.js';
import {
  hasOption,
  isCall,
  renderCommand,
  commandArgv,
  hostOf,
} from '../../policy/commands/command-call.js';
import { count, offsetsText, sentenceList, firstOf } from '../words.js';
import { reasonNote } from '../notes.js';
import { fileToCopyText } from '../../policy/segment/digests/export-commands.js';
import { suspectSentence } from '../../policy/segment/findings/segments.js';
import { METADATA_TEXT, UNREPAIRABLE } from './metadata-text.js';
import { PLAN_STEP_TEXT, CAUSE_TEXT, unprovenRemark } from './plan-steps.js';
import { START_TEXT } from './start-text.js';
import { join } from 'node:path';
import { listOrCount, number } from '../../basics/counting.js';
import { groupName } from '../../policy/segment/findings/consumer-groups.js';
import {
  MAX_PADDING_RECORDS,
  isWithinPaddingLimit,
  type ConsumerGap,
} from '../../policy/segment/model/consumer-gap.js';
import { reasonText, type Reason } from '../../basics/next-command.js';
import { lossy, type StepPhrases, type StepTexts } from './step-phrases.js';
import { WAIT_FOR_LOCK } from '../../policy/advice/next/candidates.js';
import { CHECK_AFTER_START, REJOIN_TEXT } from './rejoin-text.js';
import { provesRecords } from '../../control-plane/consumer-positions.js';
import { withPrefix } from '../next.js';
import { SITUATION_TEXT } from './situation-text.js';
import { NEWER_DATA } from '../../format/newer-data.js';
import { IGNORED_FORMAT_RISK, writesAnyFormat } from '../../policy/commands/candidate.js';

const UNLESS_RECONSTRUCTED = 'Records that can be reconstructed are restored instead.';
const KEEPS_FOREIGN_COPY =
  'A node keeps such a copy once its name is listed again, and could serve it in place of the live records.';
/** The number of list items to show in a sentence. JSON output has the full lists. */
const SHOWN = 3;

const TEXT_OF: StepTexts = {
  ...METADATA_TEXT,
  ...PLAN_STEP_TEXT,
  ...START_TEXT,
  ...REJOIN_TEXT,
  ...SITUATION_TEXT,
  first_inventory: (step) =>
    `Take an inventory (adjust the log directory if necessary)${fetchText(step)}. ` +
    'This node may have the only copy of some records, which starting the nodes could discard.',
  fix_errors: (step, { nodes, segments }) =>
    step.segments.length === 0
      ? `Resolve these findings${obstacleText(step.obstacles)}.`
      : `Fix the errors that prevent reading or changing ${segments} on ${nodes}${obstacleText(step.obstacles)}.`,
  wait: ({ obstacles }) =>
    `${abbreviatedList(obstacles)}. ${WAIT_FOR_LOCK} Then refresh any saved inventory, and diagnose again.`,
  upgrade: ({ obstacles }) =>
    `${firstOf(obstacles, 1, (rest) => `The same applies to ${count(rest, 'more file')} (see --json)`).join('. ')}. ` +
    `Until then, leave the newer data as it is: malachi cannot check it, or tell whether a start is safe. See "malachi explain ${NEWER_DATA}".`,
  fix_markers: ({ obstacles }) => `Correct the marker files. ${abbreviatedList(obstacles)}.`,
  remove_hazards: ({ obstacles }) => `${obstacleSentences(obstacles)}.`,
  use_stray_files: (_, { segments, nodes }) =>
    `Use the stray files of ${segments} on ${nodes} as donors: they may have records that the replicas lack. ` +
    'Do not replace a log file with one. Until then, no step that discards these records is offered.',
  rename_saved_copy: ({ choices, savedCopy }, { segments, nodes }) =>
    choices?.length
      ? `Review ${savedCopy} with malachi dump. This saved copy may belong to an expired segment of the same name: check when its records were written. Keep the nodes stopped, and see "Saved copies" in docs/recovery.md.`
      : `Keep the nodes stopped. Restore the name of the corrupt saved copy of ${segments} on ${nodes}, so that a plan can repair it. Any shorter live copy gets the suffix .old. If you have already accepted the loss of its corrupt records, move the saved copy out of the log directory instead.`,
  move_copies: (_, { nodes, segments }) =>
    `Move ${segments} into the topic's shard directory before you start ${nodes}. The node ignores copies outside that directory.`,
  resume: ({ obstacles }, { segments, at }) =>
    `Resume the interrupted command on ${segments}${at}. If it was malachi apply or the undo of a plan, run that command again instead. The remaining steps depend on its result.` +
    (obstacles ? ` Blocked${obstacleText(obstacles)}.` : ''),
  check_mount: (_, { nodes }) =>
    `Check that the correct volume is mounted for ${nodes}: all copies are missing, or many are corrupt. ` +
    'If the volume is correct, continue. Otherwise mount it and diagnose again.',
  check_swapped: swappedText,
  create_log_directory: (_, { nodes }) =>
    `Check that the correct volume is mounted for ${nodes}: it has no log directory. ` +
    'Start no stopped node yet. If the disk was replaced, continue.',
  chown_log_directory: (_, { nodes }) =>
    `Give the log directory of ${nodes} to the node's user. ` +
    'Root owns the directory or some of its contents, so the node could not write to them.',
  chown_raft: (_, { nodes }) =>
    `Give the Raft directory of ${nodes} to the node's user. The node cannot write to some of its files, so it would not start.`,
  export_backups: (_, { segments }) =>
    `Export the records of ${segments} that survive only in backups, so that you can replay them.`,
  rewind_groups: rewindText,
  back_up_copies: (_, { segments }) =>
    `Back up ${segments}. These files may contain the only surviving copy of some records.`,
  move_strays: (_, { segments }) =>
    `If the repairs succeeded, move the stray copies of ${segments} to a backup. ` +
    'The replicas now have every record that could be verified.',
  move_foreign_copies: ({ removesData, lostRecords = 0n }, { segments, nodes }) =>
    removesData
      ? lossy(
          `Move the stray copies of ${segments} on ${nodes} out of the log directory. Their ${count(lostRecords, 'record')} probably expired before the name was reused. ${KEEPS_FOREIGN_COPY}`,
        )
      : `Move the expired copies of ${segments} on ${nodes} out of the log directory. ${KEEPS_FOREIGN_COPY}`,
  export: (_, { nodes }) => `Export the records needed on ${nodes}.`,
  copy: ({ files }) =>
    `Create this directory and copy ${listOrCount(files.map(fileToCopyText), 'file')} into it.`,
  unpack: (_, { nodes }) =>
    `Unpack the copies from ${nodes} so that repair can read every replica.`,
  heal: (_, { segments }) =>
    `Search backups and quarantine entries for the missing or corrupt records of ${segments}, and pass any that you find to malachi repair with ` +
    '--donor, which takes a directory or a tar archive. The command below attempts to reconstruct the corrupt records; add --apply to write the result. If nothing is recovered, continue.',
  repair: ({ lostRecords, removesData }, { segments, at }) =>
    lostRecords
      ? lossy(
          `Repair ${segments}${at}, and truncate at least ${count(lostRecords, 'record')} in corrupt batches. ${UNLESS_RECONSTRUCTED}`,
        )
      : removesData
        ? lossy(
            `Repair ${segments}${at}, and remove corrupt, unverified or misplaced data that may contain records. ${UNLESS_RECONSTRUCTED}`,
          )
        : `Repair ${segments}${at} using the intact records of all replicas.`,
  decide: ({ cause, suspects, conflictCause, choices = [] }, { segments }) =>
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
  settle: ({ commands }, { segments, at }) =>
    `Settle ${segments}${at}: truncate the overrun after the sealed length.` +
    (commands.some((command) => isCall(command, 'settle') && hasOption(command, '--drop-rot'))
      ? ' --drop-rot also moves corrupt bytes in the overrun to the quarantine.'
      : ''),
  fill: (step, { segments }) => fillText(step, segments),
  inventory: (step) => `Take a new inventory${fetchText(step)}.`,
  diagnose: ({ keepStopped, keepRunning, choices }) =>
    keepRunning
      ? `Diagnose again before you start ${keepStopped ? sentenceList(keepStopped) : 'or stop a node'}.`
      : keepStopped && !choices
        ? 'Diagnose again if you supply or change a Raft directory. Start no node until a diagnosis allows it.'
        : 'Diagnose again before starting any node. It is not yet known whether starting a node would lose data.',
  seal: (step, { segments, nodes }) =>
    `Let the control plane seal ${segments}: ` +
    (step.segments.length === 1
      ? `its primary, ${nodes}, is fenced`
      : `the primary's copy of each, on ${nodes}, is fenced`) +
    ' and refuses writes. Sealing is automatic; see malachi explain seal.',
  check: ({ keepRunning }) =>
    keepRunning ? `${CHECK_AFTER_START}.` : 'Verify that the cluster is healthy.',
};

function suspectText(segments: string, suspects: readonly string[], hasChoices: boolean): string {
  const finding = suspectSentence('these records', suspects);
  return hasChoices
    ? `Choose whether to keep the records of ${segments} that the commands below show. ${finding}`
    : `Review the records of ${segments} with the commands below. ${finding} No choice fits the metadata. ${UNREPAIRABLE}`;
}

function swappedText({ swapped }: Step<'check_swapped'>): string {
  const matches = swapped.map(({ node, owner }) => `${node} has the segments of ${owner}`);
  return (
    `Check the volumes and node names. The log directories look swapped: ${abbreviatedList(matches)}. ` +
    'Correct the mounts or the --node options and diagnose again. Continue below only if both are already correct.'
  );
}

function fetchText({ fetch }: Step<'inventory' | 'first_inventory'>): string {
  return ` and copy it to ${fetch.to} on the host where you run diagnose`;
}

function placeholderText(
  segments: string,
  { lostRecords, keptRecords, cause }: Step<'fill'>,
): string {
  if (!lostRecords)
    return `Replace any unrecoverable records of ${segments} with empty placeholders (the preceding repair reports how many)`;
  const records = `${cause === 'not_known' ? 'at least ' : ''}${count(lostRecords, 'unrecoverable record')}`;
  const action = `Replace ${records} of ${segments} with ${lostRecords === 1n ? 'an empty placeholder' : 'empty placeholders'}`;
  return keptRecords
    ? `${action} so that ${count(keptRecords, 'later record becomes', 'later records become')} readable`
    : action;
}

/** The instruction for a step, without its prerequisites. */
export function stepText(step: Step): string {
  return stepNote(step).text;
}

/** The same as a note, without the commands. */
export function stepNote(step: Step): Note {
  return reasonNote(onHost(step, instructionOf(step)));
}

function instructionOf(step: Step): Reason {
  const { host } = step;
  const nodes = listOrCount(step.nodes, 'node');
  const at = host === null ? ` on ${nodes}` : '';
  const { reason, dataLoss } = textOf(step.action, step, {
    nodes,
    segments: listOrCount(step.segments, 'segment'),
    at,
  });
  const risks: StartRisks = does('start', 'rejoin')(step) ? step : {};
  const losses = [
    ...startLossSentences(risks),
    ...(writesAnyFormat(step.commands) ? [IGNORED_FORMAT_RISK] : []),
  ];
  const sentences = [...losses, reason, ...excludedNodeWarnings(risks.unseen ?? [])];
  return { reason: sentences.join(' '), dataLoss: dataLoss || losses.length > 0 };
}

function onHost({ host }: Step, text: Reason): Reason {
  return host === null ? text : withPrefix(`On ${host}:`, text);
}

function textOf<A extends StepAction>(action: A, step: Step<A>, words: StepPhrases): Reason {
  const text = TEXT_OF[action](step, words);
  return typeof text === 'string' ? { reason: text, dataLoss: false } : text;
}

/** The condition of a choice, with the label for data loss. */
export function choiceText(choice: Choice): string {
  return reasonText(conditionOf(choice));
}

function conditionOf({ when, loss }: Choice): Reason {
  return { reason: when, dataLoss: loss === 'certain' };
}

function obstacleText(obstacles: readonly string[]): string {
  return obstacles.length === 0 ? '' : `: ${abbreviatedList(obstacles)}`;
}

function obstacleSentences(obstacles: readonly string[]): string {
  return firstOf(obstacles, SHOWN, (rest) => `And ${rest} more: see --json`).join('. ');
}

/** Lists the first few items and counts the rest. */
function abbreviatedList(texts: readonly string[]): string {
  return firstOf(texts, SHOWN, (rest) => `and ${rest} more (see --json)`).join('; ');
}

/** Warns about the records that starting the nodes discards, counting each offset once. */
function startLossSentences({ loses = [] }: StartRisks): string[] {
  if (loses.length === 0) return [];
  const bySegment = [...Map.groupBy(loses, ({ segment }) => segment).values()];
  const records = countOffsets(bySegment.flatMap((ranges) => mergeRanges(ranges)));
  const groups = Map.groupBy(loses, (loss) => `${offsetsText(loss)} of ${loss.segment}`);
  const losses = [...groups].map(
    ([what, on]) => `${what} on ${sentenceList(on.map((one) => one.node))}`,
  );
  return [
    `Starting the nodes discards ${count(records, 'intact record')}: ${abbreviatedList(losses)}.`,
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
 * Puts a step into words, with its prerequisites and its choices.
 *
 * @param steps the steps shown with it. A choice refers to an earlier step instead of repeating its commands.
 */
export function shownStep(step: Step, steps: readonly Step[] = [], isNumbered = true): ShownStep {
  const keyOf = ({ host, commands }: Step | Choice) =>
    [host, ...commands.map(renderCommand)].join();
  const choices = (step.choices ?? []).map((choice) => {
    const { host, commands, rebuildsRaft } = choice;
    const condition = conditionOf(choice);
    const when = rebuildsRaft ? withPrefix('Instead of these steps,', condition) : condition;
    const noteWith = (end: string, lines: readonly string[] = []): Note =>
      reasonNote(
        { ...when, reason: `${when.reason}${host === null ? '' : `, on ${host}`}${end}` },
        lines,
      );
    if (commands.length === 0) return noteWith('.');
    const same = steps.find((one) => one.number < step.number && keyOf(one) === keyOf(choice));
    return same
      ? noteWith(` (see ${isNumbered ? `step ${same.number}` : 'above'}).`)
      : noteWith(':', commands.map(renderCommand));
  });
  const transfers = transferExamples(step).map(renderCommand);
  if (transfers.length > 0)
    choices.push({
      text: 'Example transfer, from the host where you run diagnose:',
      commands: transfers,
    });

  const instruction = instructionOf(step);
  const prefixed = (reason: string): Reason =>
    withPrerequisites(step, onHost(step, { ...instruction, reason }));
  return {
    ...reasonNote(prefixed(instruction.reason), step.commands.map(renderCommand)),
    heading: reasonText(prefixed(firstClause(instruction.reason))),
    choices,
  };
}

/** The text up to its first colon or full stop. */
function firstClause(text: string): string {
  return /^.*?[:.](?= )/s.exec(text)?.[0] ?? text;
}

/** Prefixes a step's text with the numbers of its prerequisites. */
function withPrerequisites({ kind, after }: Step, text: Reason): Reason {
  // The final check depends on every step, which does not need saying.
  const [first] = after;
  if (first === undefined || kind === 'check') return text;

  const isRun = after.length > 2 && after.every((step, at) => step === first + at);
  const earlier = isRun
    ? `${first} to ${first + after.length - 1}`
    : sentenceList(after.map(String));
  return withPrefix(`After ${after.length === 1 ? 'step' : 'steps'} ${earlier},`, text);
}

/** The heading of the steps, which says how long the nodes must remain stopped. */
export function stepsTitle(steps: readonly Step[]): string {
  if (steps.some((step) => 'keepRunning' in step)) return 'Recovery steps';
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
  const needsStoppedNodes = (step: Step): boolean =>
    step.action === 'keep_stopped'
      ? step.cause !== 'running'
      : ['repair', 'settle', 'fill'].includes(step.kind);
  return steps.some(needsStoppedNodes) ? `Recovery steps (${keep})` : 'Recovery steps';
}

/**
 * Returns example scp commands for a step's file transfers. They are omitted from the JSON output,
 * whose commands must run unmodified: a node's host name is only a guess at its SSH address.
 */
function transferExamples(step: Step): string[][] {
  const { host, commands } = step;
  if (host === null) return [];
  if (takesInventory(step))
    return [['scp', remotePath(host, step.fetch.from), localPath(step.fetch.to)]];
  // The only command of a copy step creates the destination directory.
  const directory = commands.flatMap(commandArgv).at(-1);
  if (step.action !== 'copy' || directory === undefined) return [];
  return step.files.map(({ node, path, newName = '/' }) => {
    const target = remotePath(host, join(directory, newName));
    return node === undefined
      ? ['scp', localPath(path), target]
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
function fillText(step: Step<'fill'>, segments: string): Reason | string {
  const { lostRecords, cause, purgedRecords, unwrittenOffsets } = step;
  const isHarmless = !lostRecords && !cause;
  if (isHarmless && unwrittenOffsets)
    return `Replace the expired copy of ${segments}, and insert placeholders at ${count(unwrittenOffsets, 'offset')} that never had a record. No data is lost.`;
  if (isHarmless && purgedRecords)
    return `Replace ${count(purgedRecords, 'corrupt record')} of ${segments} with placeholders so that later records are readable. Only purged records are affected, so no data is lost.`;
  return lossy(
    `${placeholderText(segments, step)}. ${UNLESS_RECONSTRUCTED}${unprovenRemark(step)}`,
  );
}

function rewindText({ consumerGroups: gaps }: Step<'rewind_groups'>): string {
  const sealed = gaps.filter((gap) => gap.rangeSealed && provesRecords(gap));
  const open = gaps.filter((gap) => !sealed.includes(gap));
  return [
    ...(open.length > 0 ? [openRangeText(open)] : []),
    ...(sealed.length > 0 ? [sealedRangeText(sealed)] : []),
    'The diagnosis lists a group until the metadata has its new position.',
  ].join(' ');
}

function openRangeText(gaps: readonly ConsumerGap[]): string {
  const commits = gaps.map(
    (gap) =>
      `offset ${provesRecords(gap) ? gap.end : 0n} for ${groupName(gap)} in range ${gap.range} of ${gap.topic}`,
  );
  const reasons = gaps
    .filter(provesRecords)
    .map((gap) =>
      isWithinPaddingLimit(gap)
        ? 'cannot extend a sealed segment'
        : `appends at most ${number(MAX_PADDING_RECORDS)} placeholders`,
    );
  return (
    `Stop the consumers of ${list(gaps.map(groupName))}. Keep them stopped until the nodes are running ` +
    `and you have used a client to commit ${list(commits)}.` +
    (reasons.length > 0 ? ` Placeholders cannot close this gap: --fill-lost ${list(reasons)}.` : '')
  );
}

function sealedRangeText(gaps: readonly ConsumerGap[]): string {
  const segments = list(gaps.map(({ segment }) => segment));
  return `Notify the owners of ${list(gaps.map(groupName))} that their position is past the last record of ${segments}. The consumers can keep running.`;
}
