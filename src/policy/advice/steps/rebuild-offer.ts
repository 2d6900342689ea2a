/* Adds the commands that plan a rebuild, a salvage or a renaming of the Raft state to the steps. */
import { listOrCount } from '../../../basics/counting.js';
import { optionsOf, type GivenOption } from '../../commands/command-call.js';
import { doubtsSeal } from '../../metadata/staleness.js';
import { strandedNodes, laterNodes } from '../../nodes/start/decide-start.js';
import { hasFailedFirstBoot } from '../../nodes/start/first-boot.js';
import {
  decideRebuild,
  renamesOf,
  type OfferFacts,
  type RebuildOffer,
  type SalvageReason,
} from '../../nodes/start/offer-rebuild.js';
import type { StepInputs } from './step-inputs.js';
import { does, movesManualCopy, type Choice, type Step } from './step.js';
import { carriedInputs } from '../../commands/carried-inputs.js';
import { diagnoseCall, planOutFor } from '../../commands/diagnose-call.js';
import { BACKUP_LACKS } from '../../common/old-raft-state.js';

const SALVAGE: GivenOption = { flag: '--salvage-raft' };

const REASONS: Readonly<Record<SalvageReason, string>> = {
  no_state: 'no node has Raft state',
  no_metadata_group: 'no node has the metadata group',
  no_ring: 'no node has the ring group',
  lost_entries: 'a Raft entry is intact on no member',
  unknown_end: 'a Raft log may have lost its newest entries',
  unlisted: 'the Raft state does not list every segment',
  doubted_seal: 'the files do not match a seal in the Raft state',
};

/** Each offer is a choice of the first step that it replaces. Only a move of manual copies precedes it. */
export function offerRebuild(steps: readonly Step[], inputs: StepInputs): Step[] {
  const first =
    steps.find(does('back_up_raft', 'keep_stopped', 'create_log_directory')) ??
    steps.find(asksForMetadata);
  // The steps of a plan must not offer that plan again.
  if (!first || inputs.plannedRaft === 'salvage') return [...steps];
  const facts = offerFacts(steps, inputs);
  const offer = decideRebuild(facts);
  if (inputs.plannedRaft === offer.kind) return [...steps];
  const flag = offer.kind === 'salvage' ? SALVAGE : { flag: '--rebuild-raft' };
  const choices: Choice[] =
    offer.kind === 'none'
      ? []
      : [{ ...planChoice([flag], inputs), ...textOf(offer, first, inputs) }];
  // A renaming is a rebuild too.
  const renaming = decideRebuild({ ...facts, isRequested: true });
  const renames = renamesOf(inputs.start).map(({ from, to }) => `${from}=${to}`);
  if (renames.length > 0 && renaming.kind !== 'none') {
    const salvages = renaming.kind === 'salvage';
    const options = [...optionsOf('--rename-node', renames), ...(salvages ? [SALVAGE] : [])];
    const names = renames.length > 1 ? 'names' : 'name';
    const when = `To keep the new node ${names}, plan a ${salvages ? 'salvage that also renames' : 'renaming'}`;
    choices.push({ ...planChoice(options, inputs), when, ...(salvages && { loss: 'certain' }) });
  }
  const offers = choices.map((choice) => withPrecondition(choice, inputs));
  if (offers.length === 0) return [...steps];

  const { choices: own = [] } = first;
  const ordered = own.some(movesManualCopy) ? [...own, ...offers] : [...offers, ...own];
  return steps.map((step) => (step === first ? { ...step, choices: ordered } : step));
}

/** A rebuild refuses `--ra-dir`, and no option overrides that of a cluster file. */
function withPrecondition(choice: Choice, { inputOptions }: StepInputs): Choice {
  const file = inputOptions.find(
    ({ flag, spelling = flag, cluster }) => spelling === '--ra-dir' && cluster,
  )?.cluster;
  return file ? { ...choice, when: `${choice.when}. First remove "ra_dirs" from ${file}` } : choice;
}

/** Why no node may start although the Raft files would allow it; `null` if there is no such reason. */
export function offeredBan(steps: readonly Step[]): string | null {
  const choices = steps.flatMap((step) => step.choices ?? []);
  return choices.find(({ finding }) => finding)?.finding ?? null;
}

/** Supplied metadata with a topic, a stray log file or a lost node each show that the cluster may have had data. */
export function isFirstBootFailure(inputs: StepInputs): boolean {
  const { snapshot, without, strayFiles = [], plannedRaft } = inputs;
  // A planned state no longer shows the faults that could hide entries.
  if (plannedRaft) return false;
  const traces = [snapshot?.segments, snapshot?.emptyRanges, without, strayFiles];
  return traces.every((list) => !list?.length) && hasFailedFirstBoot(offerFacts([], inputs));
}

function asksForMetadata({ kind }: Step): boolean {
  return kind === 'metadata' || kind === 'retake';
}

function offerFacts(steps: readonly Step[], inputs: StepInputs): OfferFacts {
  const { start, running, absent, isRemote, hasAgents, isPartial, snapshot, staleness } = inputs;
  const blank = steps.filter(does('create_log_directory')).flatMap(({ nodes }) => nodes);
  const hasUnknownRules = snapshot?.segments.some(({ uncertain }) => uncertain === 'unknown_rules');
  return {
    ...inputs.raftRemains,
    start,
    canPlan:
      !isPartial &&
      inputs.newerRaft === null &&
      running.length === 0 &&
      inputs.situation.kind !== 'unobserved' &&
      absent.every((node) => blank.includes(node)) &&
      (hasAgents || !isRemote),
    hasMetadata: inputs.metadata.length > 0,
    hasUnlisted: !hasUnknownRules && unlistedSegments(inputs).length > 0,
    hasDoubtedSeals: !inputs.prefersOwnState && [...staleness.values()].some(doubtsSeal),
    hasUncertainSeals: !hasUnknownRules && [...staleness.values()].includes('uncertain'),
    isRequested: false,
  };
}

/** The segments that the nodes' Raft state lacks. */
function unlistedSegments({ boot, start }: StepInputs): string[] {
  // An older segment may have expired, but incomplete Raft state is no evidence of that.
  // If only a minority is damaged, a rebuild completes the state.
  const isDoubtful = !boot.isComplete && laterNodes(start).length === 0;
  return [...boot.unlisted].flatMap(([name, why]) => (why !== 'older' || isDoubtful ? name : []));
}

function planChoice(flags: readonly GivenOption[], inputs: StepInputs) {
  const { inputOptions, without, prefersOwnState, staleness, backfill } = inputs;
  // A salvage would impose a doubted seal of the snapshot again.
  const isStale = prefersOwnState || [...staleness.values()].some(doubtsSeal);
  const cluster = { options: carriedInputs(inputOptions, isStale), without, backfill };
  const commands = [diagnoseCall(cluster, [planOutFor(cluster), ...flags])];
  return { host: null, commands, rebuildsRaft: true } as const;
}

function textOf(
  offer: Exclude<RebuildOffer, { kind: 'none' }>,
  first: Step,
  inputs: StepInputs,
): Pick<Choice, 'when' | 'loss' | 'finding'> {
  const isBlank = first.action === 'create_log_directory';
  const isForbidden = inputs.start.order.kind === 'forbidden' && !isBlank;
  const finding = isForbidden || isBlank ? null : findingOf(offer, first, inputs);
  const when =
    offer.kind === 'salvage'
      ? `${salvageOpening(offer.reason, inputs)}, because ${REASONS[offer.reason]}. ` +
        'It infers the missing metadata from the segments, and the plan lists what can be lost'
      : isForbidden
        ? 'Plan a rebuild from the surviving Raft state. The plan lists any risk, and applying it backs up the old state'
        : strandedNodes(inputs.start).length > 0
          ? 'Plan a rebuild of the Raft state, which brings back every node'
          : finding
            ? 'Plan a rebuild of the Raft state, which commits the newest entries on every node'
            : 'Plan a rebuild of the Raft state. The nodes then start together, without special settings';
  return {
    when,
    ...(offer.kind === 'salvage' && { loss: 'certain' }),
    ...(finding && { finding }),
  };
}

/** Without any Raft state, nothing shows whether the given volumes are the whole cluster. */
function salvageOpening(reason: SalvageReason, { nodes, without }: StepInputs): string {
  if (reason !== 'no_state') return 'Plan a salvage';
  return nodes.size + without.length === 1
    ? 'Only for a single-node cluster, plan a salvage'
    : 'Once every volume of the cluster is given, plan a salvage';
}

/** A manual copy that no longer matches its original looks like a topic that the state has lost. */
function unlistedAdvice({ choices = [] }: Step, inputs: StepInputs): string {
  const sign = choices.find(movesManualCopy)?.manualCopySign;
  if (sign) {
    const condition =
      sign === 'minority'
        ? 'Only a minority of the nodes has the files. If the cluster needs their records'
        : 'The files look like copies of listed segments. If they belong to a lost topic instead';
    return `${condition}, restore a newer backup of ra/ or plan a salvage. ${BACKUP_LACKS}.`;
  }

  if (choices.some(({ trustsDeletion }) => trustsDeletion))
    return `The Raft state records the deletion, so the files have expired unless ra/ was restored from a backup. In that case they can be live: restore a newer backup or plan a salvage. ${BACKUP_LACKS}.`;

  const restore = `If a newer backup of ra/ exists, restore it. ${BACKUP_LACKS}.`;
  const mayBeManualCopies = unlistedSegments(inputs).every(
    (segment) => inputs.boot.unlisted.get(segment) === 'topic',
  );
  return mayBeManualCopies
    ? `If such a directory is a manual copy, move it out of the log directory and diagnose again. ${restore}`
    : restore;
}

/** Why the usual steps, which fetch the metadata from a running node, are not the way on. */
function findingOf(offer: RebuildOffer, first: Step, inputs: StepInputs): string | null {
  if (offer.kind === 'salvage' && offer.reason === 'no_state')
    return (
      'Do not start any node: no Raft state was found, and a node without it can delete every segment. ' +
      'If the cluster has other nodes, diagnose all volumes in one command, as HOST:PATH for another host: they may have the state. ' +
      'If ra/ is stored elsewhere, mount it or pass it with --ra-dir. If the volumes are copies, pass their metadata with --metadata.'
    );
  if (offer.kind === 'salvage' && offer.reason === 'unlisted') {
    const list = listOrCount(unlistedSegments(inputs), 'segment');
    return `Do not start any node: the Raft state does not list ${list}, which the nodes would delete. ${unlistedAdvice(first, inputs)}`;
  }
  if (offer.kind === 'salvage' && offer.reason === 'doubted_seal') {
    const doubted = [...inputs.staleness].flatMap(([name, doubt]) =>
      doubtsSeal(doubt) ? name : [],
    );
    return `Do not start any node: the Raft state may have a wrong seal for ${listOrCount(doubted, 'segment')}, which the nodes would enforce. If a newer backup of ra/ exists, restore it. ${BACKUP_LACKS}.`;
  }
  const isUncertain =
    offer.kind === 'rebuild' && [...inputs.staleness.values()].includes('uncertain');
  return isUncertain
    ? 'Do not start any node yet: the Raft logs end at different entries, as in a backup of running nodes, so some segments cannot be checked.'
    : null;
}
