import type { ShownStep } from '../../report-viewer/data/model.js';
import type { Step, StepKind, StepCause } from '../../policy/runbook/step.js';
import { DOUBT_TEXT } from '../../policy/metadata/doubt.js';
import { number } from '../../basics/counting.js';
import { groupBy } from '../../basics/lists.js';
import { renderWords } from '../command-line.js';
import { count, offsetsText, sentenceList, firstOf } from '../words.js';

/** Of a list so many are named to a person; a program gets all. */
const SHOWN = 3;

/** `at` is where it is done, if the step is not for one host; `obstacles` is `null` where none is in the way. */
type Words = Readonly<Record<'nodes' | 'segments' | 'at' | 'files', string>> & {
  readonly obstacles: string | null;
};

export const HOW_TO_START = 'in any order, and wait for none to be ready';

const RETAKE = 'Take the metadata anew from a node that runs';
const BEGIN_AGAIN =
  'If it says something else then, begin again with malachi diagnose: the other steps rest on it.';
const UNREPAIRABLE =
  'No repair can fix this, and diagnose will continue to report it. A node treats a copy that is smaller ' +
  'than the sealed size as corrupt and may delete it, so keep a backup of the copies.';
const NO_NODE = 'If none runs: malachi explain retake.';

/** What each kind of step is, in a sentence or two. */
const TEXT_OF: Readonly<Record<StepKind, (words: Words, step: Step) => string>> = {
  retake: ({ segments }, { cause, doubt }) =>
    doubt
      ? `Refresh the metadata from a running node, then run malachi diagnose again: ${segments} ${DOUBT_TEXT[doubt]}. If the result is the same, continue with the next step. ${NO_NODE}`
      : retakeText(segments, cause),
  metadata: ({ segments }) =>
    segments === ''
      ? `Take the metadata from a node that runs: without it nobody knows whether the copies are complete. ${NO_NODE}`
      : `Find out why the metadata does not list ${segments}: take it anew from a node that runs. Nodes delete the copies that it does not list.`,
  stop: ({ nodes }) =>
    `Stop ${nodes}, and every other node that runs: no copy is changed under a node that runs.`,
  look: ({ nodes, segments, obstacles }, step) =>
    layoutText(step, nodes, segments) ??
    (obstacles === null
      ? `Take an inventory (correct the log root if it is elsewhere)${fetchText(step)}. Its copies may have records that no other has: a start would put them at risk.`
      : `Mend what keeps the copies of ${segments} on ${nodes} from being read or changed${obstacles}.`),
  finish: ({ segments, at, obstacles }) =>
    `Finish what was cut short on ${segments}${at}: what else there is to do can only be told then.` +
    (obstacles === null ? '' : ` In the way${obstacles}.`),
  volume: ({ nodes }, { swapped }) =>
    swapped
      ? swappedText(swapped)
      : `See whether the right volume is mounted for ${nodes}: all copies there are missing, or very many are damaged. If it is, go on; if not, mount it and begin again.`,
  rescue: ({ segments }) =>
    `Rescue the records of ${segments} that only kept copies still have: this prints them.`,
  keep: ({ segments }) => `Keep the copies of ${segments}: they may have the last of some records.`,
  salvage: ({ nodes }) => `Get out the records that are needed on ${nodes}.`,
  copy: ({ files }) => `Make this directory, and copy into it ${files}.`,
  unpack: ({ nodes }) => `Unpack the copies of ${nodes}, to repair with all at hand.`,
  heal: ({ segments }) =>
    `Look for the lost or damaged records of ${segments} in backups and quarantine entries, and give these to malachi repair with ` +
    '--donor. This tries what can be made of the damaged ones; with --apply it writes them. If none is found, go on.',
  repair: ({ segments, at }) =>
    `Repair ${segments}${at} from what is whole in any copy, so that all are level.`,
  decide: ({ segments }, { cause, choices = [] }) =>
    choices.length === 0
      ? `The copies of ${segments} differ, and none of them fits the metadata. ${UNREPAIRABLE} These commands show the records.`
      : (cause === 'not_known'
          ? `Only if a repair of ${segments} told of a conflict, decide whose records stay: `
          : `Decide whose records of ${segments} stay: copies hold different ones at the same offsets, and `) +
        "both may have been acknowledged. This names them, and shows each node's record by record. Produce those that go again afterwards.",
  settle: ({ segments, at }, { commands }) =>
    `Settle ${segments}${at} at the recorded end.` +
    (commands.some((words) => words.includes('--drop-rot'))
      ? ' With --drop-rot, damaged bytes behind that end go into the quarantine too.'
      : ''),
  fill: ({ segments }, step) =>
    `Give up what is still whole nowhere of ${segments}: ${fillNumbers(step)}. Readers get an empty record for each that cannot be healed or spliced.`,
  inventory: (_, step) => `Take a new inventory${fetchText(step)}.`,
  diagnose: () =>
    'Before a node is started, diagnose again: what a start costs cannot be told yet.',
  start: (_, { nodes, cause }) =>
    (cause === 'not_known' ? 'If that names steps, follow those instead. Else start ' : 'Start ') +
    (nodes.length === 1 ? `${nodes.join()}.` : `the nodes, ${HOW_TO_START}.`),
  seal: ({ segments, nodes }, step) =>
    `Let the control plane seal ${segments}: ` +
    (step.segments.length === 1
      ? `its primary, ${nodes}, is fenced`
      : `the primary's copy of each, on ${nodes}, is fenced`) +
    ' and refuses writes. Its healing does that by itself: malachi explain seal.',
  check: () => 'See that all is well.',
};

function retakeText(segments: string, cause: StepCause | undefined): string {
  switch (cause) {
    case 'running':
      return 'Take the metadata now, while a node runs.';
    case 'outdated':
      return `${RETAKE}: it is older than the files, for it ends before ${segments}. Nothing else can be told until then. ${NO_NODE}`;
    case 'unowned':
      return `${RETAKE}: behind the end of ${segments}, copies hold records whose offsets it gives to no segment. ${BEGIN_AGAIN}`;
    case 'not_known':
      return `${RETAKE}: no copy of ${segments} ends where it says, and whether its size is right is not known. ${BEGIN_AGAIN}`;
    case undefined:
      return `${RETAKE}: all copies of ${segments} agree with each other, and not with it. ${BEGIN_AGAIN} Otherwise continue. ${UNREPAIRABLE}`;
  }
}

function layoutText(
  { layout, obstacles = [] }: Step,
  nodes: string,
  segments: string,
): string | null {
  if (layout === 'markers') return `Correct the marker files. ${someOf(obstacles)}.`;
  return layout === 'misplaced'
    ? `Move ${segments} into the topic's shard directory before you start ${nodes}. The node ignores copies outside that directory.`
    : null;
}

function swappedText(swapped: NonNullable<Step['swapped']>): string {
  const matches = swapped.map(({ node, owner }) => `${node} has the segments of ${owner}`);
  return (
    `Check the volumes and node names. The log directories look swapped: ${someOf(matches)}. ` +
    'Correct the mounts or the --node options and diagnose again. Continue below only if both are already correct.'
  );
}

function fetchText({ fetch }: Step): string {
  return fetch ? `, and copy it to where you diagnose, as ${fetch.to}` : '';
}

function fillNumbers({ lostRecords, keptRecords, cause }: Step): string {
  if (!lostRecords) return 'whether any record is lost is not known, the repair has told';
  const loss = `${cause === 'not_known' ? 'at least ' : ''}${count(lostRecords, 'record is', 'records are')} lost`;
  return keptRecords
    ? `${loss}; this keeps the ${number(keptRecords)} behind ${lostRecords === 1n ? 'it' : 'them'}`
    : loss;
}

/** What to do in a step; a person is told behind which other steps. */
export function stepText(step: Step): string {
  const { kind, host, nodes, segments, files = [], obstacles } = step;
  const namesOf = (list: readonly string[], noun: string): string => {
    return list.length <= SHOWN ? sentenceList(list) : count(list.length, noun);
  };
  const who = namesOf(nodes, 'node');
  const at = host === null ? ` on ${who}` : '';
  const text = TEXT_OF[kind](
    {
      nodes: who,
      segments: namesOf(segments, 'segment'),
      files: namedFiles(files),
      obstacles: obstacles ? obstacleText(obstacles) : null,
      at,
    },
    step,
  );
  const sentences = [text, ...costSentences(step)].join(' ');
  return host === null ? sentences : `On ${host}: ${lowerFirst(sentences)}`;
}

/** Empty if nobody told what is in the way. */
function obstacleText(obstacles: readonly string[]): string {
  return obstacles.length === 0 ? '' : `: ${someOf(obstacles)}`;
}

/** The first of a list, and how many more there are. */
function someOf(texts: readonly string[]): string {
  return firstOf(texts, SHOWN, (rest) => `and ${rest} more, which --json names`).join('; ');
}

/** What a start costs, which offsets on which node. */
function costSentences({ loses = [], unseen = [] }: Step): string[] {
  const doubts = withoutSentences(unseen);
  if (loses.length === 0) return doubts;
  const groups = groupBy(loses, (loss) => `${offsetsText(loss)} of ${loss.segment}`);
  const losses = [...groups].map(
    ([what, on]) => `${what} on ${sentenceList(on.map((one) => one.node))}`,
  );
  return [
    `THIS LOSES whole records, which the nodes discard: ${someOf(losses)}. From then on only the ` +
      'copies that were kept have them.',
    ...doubts,
  ];
}

/** Of nodes that the others do without; none if there are none. */
export function withoutSentences(nodes: readonly string[]): string[] {
  if (nodes.length === 0) return [];
  return [
    `What ${sentenceList(nodes)} alone had is not known. Diagnose with the log root of such a node, also an empty one, before it is started.`,
  ];
}

function namedFiles(files: readonly string[]): string {
  const restText = (rest: number): string => `${rest} more that malachi diagnose --json names`;
  return sentenceList(firstOf(files, SHOWN_COMMANDS, restText));
}

/** Of a step's commands so many are shown to a person; a program gets all. */
const SHOWN_COMMANDS = 10;

export function shownStep(step: Step): ShownStep {
  const { after, commands, choices = [] } = step;
  const rest = commands.length - SHOWN_COMMANDS;
  const more = `These are the first ${SHOWN_COMMANDS} of ${commands.length} commands; malachi diagnose --json has all.`;
  return {
    after,
    choices: choices.map((choice) => ({
      text: `${choice.when}${choice.host === null ? '' : `, on ${choice.host}`}:`,
      commands: choice.commands.map(renderWords),
    })),
    text: rest > 0 ? `${stepText(step)} ${more}` : stepText(step),
    commands: commands.slice(0, SHOWN_COMMANDS).map(renderWords),
  };
}

/** The step's sentence behind those that must be done before. */
export function textBehind({ kind, after }: Step, text: string): string {
  // The last one waits for all, as anybody expects.
  const [first] = after;
  if (first === undefined || kind === 'check') return text;

  const isRun = after.length > 2 && after.every((step, at) => step === first + at);
  const earlier = isRun
    ? `${first} to ${first + after.length - 1}`
    : sentenceList(after.map(String));
  return `After ${earlier}: ${lowerFirst(text)}`;
}

/** The same step for a program, with its sentence and its command lines as they are typed. */
export function stepAnswer(step: Step): object {
  const choices = step.choices?.map((choice) => ({
    ...choice,
    commands: choice.commands.map(renderWords),
  }));
  return {
    ...step,
    what: stepText(step),
    commands: step.commands.map(renderWords),
    ...(choices && { choices }),
  };
}

/** What stands above the steps: what they rest on is that no node runs before its turn. */
export function stepsTitle(steps: readonly Step[]): string {
  const has = (stepKind: StepKind): boolean => steps.some(({ kind }) => kind === stepKind);
  if (has('start')) return 'What to do, with the nodes stopped until they are started here';
  return has('repair') || has('settle') || has('fill')
    ? 'What to do, with the nodes stopped'
    : 'What to do';
}

function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}
