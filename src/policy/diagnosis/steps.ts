import { callWords, optionsOf } from '../command-call.js';
import { groupBy } from '../../basics/lists.js';
import {
  addAbsent,
  addInventories,
  addListing,
  diagnosing,
  takingMetadata,
} from './asking-steps.js';
import type { CopyDiagnosis, SegmentDiagnosis } from './diagnose-segment.js';
import { copiesToKeep, keepCommands, recordWords } from './keeping.js';
import { addMending, unitedSegments } from './mending-steps.js';
import type { Need } from './need.js';
import { startLosses } from './start-losses.js';
import { APPLY, byHost, keepingOn, optionsOn } from './step-inputs.js';
import type { StepInputs } from './step-inputs.js';
import type { Step, StepKind } from './step.js';
import { copiesThatNeed, copiesWhere, obstaclesTo, StepList } from './step.js';
import { addFinishing } from './finishing.js';

/** Plans the way to a healthy cluster; empty if it is one. Where something is not known yet, it ends in another diagnosis. */
export function planSteps(all: readonly SegmentDiagnosis[], plan: StepInputs): Step[] {
  const steps = new StepList();
  const again = (kind: StepKind, flags: readonly string[] = []): Step[] => {
    if (steps.all.some((step) => step.kind !== 'look')) addInventories(steps, plan);
    steps.add(kind, diagnosing(steps, flags, plan));
    return steps.all;
  };
  const asNow = plan.running.length === plan.nodes.size + plan.absent.length ? ['--running'] : [];
  const newer = all.filter(({ segment }) => plan.unlisted.get(segment) === 'newer');
  if (newer.length > 0) {
    addListing(steps, newer, true, plan);
    return again('diagnose', asNow);
  }
  let segments = all.filter(({ segment }) => plan.unlisted.get(segment) !== 'topic');
  if (hindersWork(segments, plan)) {
    steps.add('retake', { cause: 'running', commands: takingMetadata(plan) });
    steps.add('stop', { nodes: plan.running });
    addAbsent(steps, segments, plan);
    return again('diagnose');
  }
  addQuestions(steps, all, plan);

  const unfinished = copiesThatNeed(segments, 'finish');
  if (unfinished.length > 0) {
    addFinishing(steps, unfinished, plan);
    if (!unfinished.some(({ copy }) => isStuck(copy, plan))) return again('check');
    // What cannot be ended here is no reason to leave the others.
    segments = segments.filter((segment) => copiesThatNeed([segment], 'finish').length === 0);
  }
  const suspicious = new Set([...plan.overLimit.map(({ node }) => node), ...plan.emptyNodes]);
  if (suspicious.size > 0) steps.add('volume', { nodes: [...suspicious] });
  addRescue(steps, plan);
  if (all.length + steps.all.length === 0) return [];

  const united = new Set(unitedSegments(segments, plan));
  const loses = startLosses(segments, united);
  const endangered = copiesToKeep(segments, loses, united).filter(
    ({ copy }) => copy.directory === null || !plan.keptAlready.has(copy.directory),
  );
  for (const [host, due] of byHost(endangered, plan)) {
    steps.addFor('keep', due, { host, commands: keepCommands(due, keepingOn(host, plan)) });
  }
  addMending(steps, segments, plan);

  // What a start costs the others, or a copy that was not read, only the next diagnosis can tell.
  const isAllSeen =
    !plan.isPart &&
    plan.metadata.length > 0 &&
    !steps.has('look') &&
    segments.length === all.length;
  if (!isAllSeen) {
    again('diagnose', asNow);
    addSealing(steps, plan.isPart ? segments : [], plan);
    return steps.all;
  }
  // What a person has chosen, whether the seal had room for filling, and whether hosts came to one end is seen first.
  const isOpen =
    steps.has('decide', 'rescue', 'fill') || (plan.isApart && steps.has('repair', 'settle'));
  if (isOpen) again('diagnose', plan.isApart ? ['--whole-copies'] : []);
  const nodes = [...plan.nodes.keys()].filter((node) => !plan.running.includes(node));
  if (nodes.length > 0)
    steps.add('start', {
      nodes,
      loses,
      unseen: plan.without,
      ...(isOpen && { cause: 'not_known' }),
    });
  addSealing(steps, segments, plan);
  return again('check', ['--running']);
}

const CHANGES: ReadonlySet<Need> = new Set(['finish', 'keep', 'decide', 'repair', 'settle']);

/** Whether a node runs whose copy is to be changed, or that writes on in a segment of which one is. */
function hindersWork(segments: readonly SegmentDiagnosis[], { running }: StepInputs): boolean {
  return segments.some(({ control, copies }) => {
    const due = copies.filter(({ need, swept }) => !swept && CHANGES.has(need));
    const concerned = control?.state === 'active' && due.length > 0 ? copies : due;
    return concerned.some(({ node }) => running.includes(node));
  });
}

/** Asks for what is lacking or in doubt. */
function addQuestions(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  const commands = takingMetadata(plan);
  if (plan.metadata.length === 0) steps.add('metadata', { commands });
  for (const [isUnowned, group] of groupBy(segments, ({ unowned }) => unowned.length > 0)) {
    steps.addFor('retake', copiesThatNeed(group, 'retake'), {
      commands,
      ...(isUnowned && { cause: 'unowned' }),
    });
  }
  const unmeasured = segments.filter(({ notKnown }) =>
    notKnown.some(({ what }) => what === 'byte_size'),
  );
  steps.addFor('retake', copiesThatNeed(unmeasured, 'settle'), { commands, cause: 'not_known' });
  addListing(
    steps,
    segments.filter(({ segment }) => plan.unlisted.has(segment)),
    false,
    plan,
  );
  addAbsent(steps, segments, plan);
  const unread = copiesWhere(segments, isUnread);
  steps.addFor('look', unread, { obstacles: obstaclesTo(unread) });
}

/** Offers what can be done with records that a start has cut off, and that a kept copy still has. */
function addRescue(steps: StepList, plan: StepInputs): void {
  for (const [segment, kept] of groupBy(
    plan.kept.filter(({ isCut }) => isCut),
    (one) => one.segment,
  )) {
    const directories = kept.map(({ directory }) => directory);
    const donor = kept.find(({ followsEnd }) => followsEnd)?.directory;
    const options = [
      ...optionsOn(null, plan),
      ...optionsOf('--segment', [segment]),
      ...optionsOf('--donor', donor === undefined ? [] : [donor]),
      ...optionsOf('--without', plan.without),
      APPLY,
    ];
    const back = {
      when: 'To put back those that follow on its end, with the nodes stopped',
      host: null,
      commands: [callWords({ name: 'repair', options })],
    };
    const aside = {
      when: 'Once they are produced again, or given up',
      host: null,
      commands: directories.map((directory) => ['mv', directory, `${directory}.done`]),
    };
    const commands = kept.map(({ directory, offsets }) => recordWords(directory, offsets));
    steps.add('rescue', {
      segments: [segment],
      commands,
      choices: plan.isApart || donor === undefined ? [aside] : [back, aside],
    });
  }
}

function addSealing(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  plan: StepInputs,
): void {
  const choices = [
    { when: 'Once the nodes run, to see the seal', host: null, commands: takingMetadata(plan) },
  ];
  steps.addFor(
    'seal',
    copiesWhere(segments, ({ orphanedFence }) => orphanedFence),
    { choices },
  );
}

/** Whether no command ends what was cut short in a copy. */
function isStuck(copy: CopyDiagnosis, { restoring }: StepInputs): boolean {
  return restoring.get(copy)?.kind === 'unreadable';
}

/** Whether a copy was given, and what it holds is not known all the same. */
function isUnread({ need, status, swept }: CopyDiagnosis): boolean {
  // One that the metadata does not list is to be looked at because of that.
  return need === 'look' && (swept ? status === 'unreadable' : status !== null);
}
