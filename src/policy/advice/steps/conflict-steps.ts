import { join } from 'node:path';
import { isDamage } from '../../../format/scan/tail.js';
import type { Command } from '../../commands/command-call.js';
import { count, offsetRangesText, sentenceList } from '../../../basics/counting.js';
import { mergeRanges, commonRanges, type OffsetRange } from '../../../basics/offset-ranges.js';
import { stagingDirectory } from './transfer-steps.js';
import { hasLogFile, hasAllRecords, shownState } from '../../segment/assess/copy-state.js';
import {
  intactOffsetsIn,
  type CopyDiagnosis,
  type SegmentDiagnosis,
} from '../../segment/assess/diagnose-segment.js';
import { exportRecordsCommand, copyAsideCommands } from './backups.js';
import {
  PLACEHOLDER_OPTIONS,
  repairCommands,
  RECONSTRUCT_OPTIONS,
  type HostCommands,
} from './repair-commands.js';
import {
  APPLY,
  backupLocationOn,
  byHost,
  repairPreviewFor,
  type StepInputs,
} from './step-inputs.js';
import type { Choice } from './step.js';
import type { StepList } from './step-list.js';
import { copiesWhere, replicasOf } from './target-copies.js';
import type { Resolution } from '../../segment/assess/resolutions.js';
import { sealedRecordsIn } from '../../segment/model/compare-verdict.js';

/** A way to resolve a conflict. Without nodes, it discards the unproven records. */
interface Option {
  readonly nodes: readonly string[];
  /** `null` if only digests are available. */
  readonly cost: Resolution | null;
}

/**
 * Adds a step that shows the records of divergent replicas and offers each distinct choice.
 * @param mayNeedPlaceholders whether records may also be lost, in which case repair needs placeholders.
 */
export function addConflictStep(
  steps: StepList,
  diagnosis: SegmentDiagnosis,
  mayNeedPlaceholders: boolean,
  inputs: StepInputs,
): void {
  const { segment, copies, differing, notKnown } = diagnosis;
  const replicas = replicasOf([diagnosis]);
  const hosts = repairCommands(replicas, [diagnosis], [], inputs);
  const [first] = hosts;
  if (!first) return;
  // Use each copy's current records, because the conflict blocks the previewed repair.
  const holders = copies.filter(hasLogFile).map((copy) => {
    const preview = repairPreviewFor(segment, inputs).copies.get(copy.node);
    return preview ? { ...copy, readable: preview.intact } : copy;
  });
  const parties = holders.filter((copy) => partsIn(copy, differing).length > 0);
  const candidates = parties.length > 0 ? parties : holders;
  const directoryOn = (host: string | null, { node, directory }: CopyDiagnosis): string =>
    host === null || host === node
      ? (directory ?? segment)
      : join(stagingDirectory(host, node, inputs), segment);

  // Try to reconstruct a corrupt tail before truncating it.
  const isEndDamaged =
    diagnosis.control?.state === 'active' && copies.some(({ status }) => isDamage(status));
  const healing = isEndDamaged ? RECONSTRUCT_OPTIONS : [];
  const { suspects, conflictCause, isPrimaryOutdated } = repairPreviewFor(segment, inputs);
  const primary = isPrimaryOutdated ? null : diagnosis.primary;
  const options = byWeight(optionsFor(diagnosis, candidates, inputs), { ...diagnosis, primary });
  const choices = options.flatMap((option) => {
    const { nodes, cost } = option;
    const node = nodes.find((one) => holders.some((copy) => copy.node === one)) ?? nodes[0];
    const isComplete = copies.some(
      (copy) => copy.node === node && hasSealedLength(copy, diagnosis),
    );
    const needsFill = cost ? cost.lostRecords > 0n : mayNeedPlaceholders || !isComplete;
    const { effect, isLossy } = effectOf(diagnosis, option, needsFill, inputs);
    const history = { node: node ?? null, nodes, needsPlaceholders: needsFill, effect };
    const choice = { when: `To ${effect}`, history, ...(isLossy && { loss: 'certain' as const }) };
    const repairs = hosts.map(({ host, copies: targets }): Choice => {
      const isDonor = host !== null && inputs.nonReplicaNodes.some((one) => one === node);
      const decision =
        node === undefined
          ? { flag: '--discard-unproven', value: segment }
          : { flag: '--prefer', value: isDonor ? stagingDirectory(host, node, inputs) : node };
      const how = [decision, ...(needsFill ? PLACEHOLDER_OPTIONS : healing), APPLY];
      const commands = repairCommands(targets, [diagnosis], how, inputs).flatMap(
        (one) => one.commands,
      );
      return { ...choice, host, commands };
    });
    const strays = movesAfterChoice(diagnosis, option, inputs);
    return [...repairs, ...strays.map(({ host, commands }) => ({ ...choice, host, commands }))];
  });
  const offsets = differing.length > 0 ? differing : mergeRanges(notKnown);
  steps.addFor(replicas, {
    action: 'decide',
    host: first.host,
    commands: [
      ...first.commands,
      ...candidates.map((copy) => showRecordsCommand(directoryOn(first.host, copy), copy, offsets)),
    ],
    choices,
    ...(suspects.length > 0 && { suspects }),
    ...(conflictCause && { conflictCause }),
    ...(differing.length === 0 && { cause: 'not_known' }),
  });
}

/**
 * A choice moves the stray copies, which would otherwise renew the conflict. An intact copy of the chosen records
 * stays unless Raft state confirms the replica set: an old snapshot can make a replica look like a stray.
 */
function movesAfterChoice(
  diagnosis: SegmentDiagnosis,
  { nodes }: Option,
  inputs: StepInputs,
): HostCommands[] {
  // Without a known conflict, a later step moves the stray copies whatever the choice.
  if (diagnosis.conflictRecords === 0n) return [];
  const stays = ({ node, status }: CopyDiagnosis): boolean =>
    !inputs.snapshot?.deleted && status === 'ok' && nodes.includes(node);
  const copies = diagnosis.copies.filter((copy) => !stays(copy));
  return moveStrayCopies([{ ...diagnosis, copies }], inputs);
}

/** Repair never changes a stray copy, so frames that it rejects are reported until the copy moves. */
export function moveStrayCopies(
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): HostCommands[] {
  const strays = copiesWhere(segments, ({ swept }) => swept);
  return [...byHost(strays, inputs)].map(([host, copies]) => {
    const location = { ...backupLocationOn(host, inputs), run: `${inputs.run}.stray` };
    return { host, copies, commands: copyAsideCommands(copies, location, 'move') };
  });
}

/** States what a choice keeps, and every record that it gives up. */
function effectOf(
  diagnosis: SegmentDiagnosis,
  { nodes, cost }: Option,
  needsFill: boolean,
  inputs: StepInputs,
): { effect: string; isLossy: boolean } {
  const { conflictCause, suspects } = repairPreviewFor(diagnosis.segment, inputs);
  const costs: string[] = [];
  if (!cost) costs.push('discard the other versions (inventories cannot show how many records)');
  else if (cost.discardedRecords > 0n) {
    const isTail = conflictCause === 'expired' && nodes.length === 0;
    const noun = nodes.length > 0 || isTail ? 'record' : 'unproven record';
    const remark = suspects.length > 0 ? ' that may belong to an earlier segment' : '';
    const records = `${count(cost.discardedRecords, noun)} (${offsetRangesText(cost.discarded)})`;
    costs.push(`discard ${records}${isTail ? ' as expired' : remark}`);
  }
  if (needsFill) {
    const lost = cost ? count(cost.lostRecords, 'missing record') : 'any unrecoverable records';
    const isSame = cost?.lostRecords === cost?.discardedRecords && conflictCause === 'expired';
    costs.push(isSame ? 'insert placeholders instead' : `replace ${lost} with placeholders`);
  }
  const ofNodes = `keep the records of ${sentenceList(nodes)}`;
  const kept = conflictCause
    ? {
        unproven: 'keep the unproven records and copy them to the other replicas',
        manifest: 'accept the records as they are',
        expired:
          cost?.discardedRecords === 0n
            ? 'keep these records (only if they are live)'
            : `${ofNodes} (only if all are live)`,
      }[conflictCause]
    : ofNodes;
  const effect = sentenceList([...(nodes.length > 0 ? [kept] : []), ...costs]);
  return { effect, isLossy: costs.length > 0 };
}

/** First comes what a restart would serve, and then what most nodes have. A leftover is neither. */
function byWeight(options: readonly Option[], { primary, copies }: SegmentDiagnosis): Option[] {
  const weightOf = ({ nodes }: Option): number =>
    nodes.some((node) => node === primary)
      ? copies.length + 1
      : copies.filter((copy) => hasLogFile(copy) && nodes.includes(copy.node)).length;
  return options.toSorted((a, b) => weightOf(b) - weightOf(a));
}

function optionsFor(
  { segment, copies }: SegmentDiagnosis,
  candidates: readonly CopyDiagnosis[],
  inputs: StepInputs,
): Option[] {
  const { resolutions } = repairPreviewFor(segment, inputs);
  // Digests cannot show what a choice costs, so with inventories every candidate is offered.
  const offered = [
    ...candidates.map(({ node }) => node),
    ...resolutions.flatMap(({ nodes }) => nodes),
  ];
  return inputs.isRemote
    ? eligible(copies).flatMap(({ node }) =>
        offered.includes(node) ? { nodes: [node], cost: null } : [],
      )
    : resolutions.flatMap((cost) => {
        const nodes = cost.nodes.filter((node) => copies.some((copy) => copy.node === node));
        return nodes.length > 0 || cost.nodes.length === 0 ? { nodes, cost } : [];
      });
}

function hasSealedLength(copy: CopyDiagnosis, { control }: SegmentDiagnosis): boolean {
  const isFull = control?.state !== 'sealed' || copy.records === sealedRecordsIn(control);
  return hasAllRecords(copy) || (copy.diverged === true && isFull);
}

/** Excludes copies that have every offset of the seal but not its size: no repair accepts them. */
function eligible(copies: readonly CopyDiagnosis[]): readonly CopyDiagnosis[] {
  return copies.filter((copy) => shownState(copy) !== 'damaged' || copy.records !== null);
}

function partsIn(copy: CopyDiagnosis, offsets: readonly OffsetRange[]): OffsetRange[] {
  const intactOffsets = intactOffsetsIn([copy]);
  return commonRanges(intactOffsets, offsets);
}

/** Prints records with `dump`, or with `salvage` if they may come after corruption. */
function showRecordsCommand(
  directory: string,
  { status }: CopyDiagnosis,
  offsets: readonly OffsetRange[],
): Command {
  const [first, last] = [offsets[0]?.first, offsets.at(-1)?.last];
  if (status !== 'ok' || first === undefined || last === undefined)
    return exportRecordsCommand(directory, offsets);
  const options = [
    { flag: '--from-offset', value: `${first}` },
    { flag: '--limit', value: `${last - first + 1n}` },
  ];
  return { name: 'dump', operands: [directory], options };
}
