import { join } from 'node:path';
import { isDamage } from '../../format/scan/tail.js';
import type { Command } from '../common/command-call.js';
import { count } from '../../basics/counting.js';
import { mergeRanges, intersectRanges, type OffsetRange } from '../common/offset-ranges.js';
import { stagingDirectory } from './transfer-steps.js';
import { hasLogFile, hasAllRecords } from '../assess/copy-state.js';
import {
  intactOffsetsIn,
  type CopyDiagnosis,
  type SegmentDiagnosis,
} from '../assess/diagnose-segment.js';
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
import { DATA_LOSS, replicasOf, copiesWhere, type Choice, type StepList } from './step.js';

/**
 * Adds a step that shows the records of divergent replicas and offers one choice per node.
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

  // Without a known conflict, a later step moves the stray copies whatever the choice.
  const strays = diagnosis.conflictRecords > 0n ? moveStrayCopies([diagnosis], inputs) : [];

  // Try to reconstruct a corrupt tail before truncating it.
  const isEndDamaged =
    diagnosis.control?.state === 'active' && copies.some(({ status }) => isDamage(status));
  const healing = isEndDamaged ? RECONSTRUCT_OPTIONS : [];
  // Digests cannot show what a choice loses, so with inventories every candidate is offered.
  const { resolutions, suspects } = repairPreviewFor(segment, inputs);
  const options = inputs.isRemote
    ? eligible(copies).flatMap(({ node }) =>
        [...candidates, ...resolutions].some((one) => one.node === node)
          ? { node, lostRecords: null }
          : [],
      )
    : copies.flatMap(({ node }) => resolutions.filter((one) => one.node === node));
  const choices = options.flatMap(({ node, lostRecords }) => {
    const isComplete = copies.some((copy) => copy.node === node && hasAllRecords(copy));
    const needsFill = lostRecords === null ? mayNeedPlaceholders || !isComplete : lostRecords > 0n;
    const when = choiceText(diagnosis, node, needsFill ? lostRecords : 0n, inputs);
    const repairs = hosts.map(({ host, copies: targets }): Choice => {
      const isDonor = host !== null && inputs.nonReplicaNodes.includes(node);
      const how = [
        { flag: '--prefer', value: isDonor ? stagingDirectory(host, node, inputs) : node },
        ...(needsFill ? PLACEHOLDER_OPTIONS : healing),
        APPLY,
      ];
      const commands = repairCommands(targets, [diagnosis], how, inputs).flatMap(
        (one) => one.commands,
      );
      return { when, host, commands };
    });
    return [...repairs, ...strays.map(({ host, commands }) => ({ when, host, commands }))];
  });
  const offsets = differing.length > 0 ? differing : mergeRanges(notKnown);
  steps.addFor('decide', replicas, {
    host: first.host,
    commands: [
      ...first.commands,
      ...candidates.map((copy) => showRecordsCommand(directoryOn(first.host, copy), copy, offsets)),
    ],
    choices,
    ...(suspects.length > 0 && { suspects }),
    ...(differing.length === 0 && { cause: 'not_known' }),
  });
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

/** @param lostRecords the records that get placeholders; `null` if their number is unknown. */
function choiceText(
  diagnosis: SegmentDiagnosis,
  node: string,
  lostRecords: bigint | null,
  inputs: StepInputs,
): string {
  const { suspects } = repairPreviewFor(diagnosis.segment, inputs);
  const lost =
    lostRecords === null ? 'any unrecoverable records' : count(lostRecords, 'unrecoverable record');
  const fill = lostRecords === 0n ? null : `replace ${lost} with placeholders`;
  const records = conflictText(diagnosis, inputs);
  return suspects.length > 0
    ? suspectChoiceText(node, suspects, records, fill)
    : `${DATA_LOSS}to keep the records of ${node}${fill === null ? '' : `, ${fill}`} and discard the other versions of ${records}`;
}

/** Describes preferring `node` if the only version of `records` may belong to an earlier segment. */
function suspectChoiceText(
  node: string,
  suspects: readonly string[],
  records: string,
  fill: string | null,
): string {
  const action = suspects.includes(node)
    ? `keep the records of ${node} and copy ${records} to the other replicas`
    : `keep the records of ${node} and discard ${records} that may belong to an earlier segment`;
  if (fill !== null) return `${DATA_LOSS}to ${action}, and ${fill}`;
  return suspects.includes(node) ? `To ${action}` : `${DATA_LOSS}to ${action}`;
}

/** Inventories compare ranges of records, so their conflict count is an estimate. */
function conflictText({ conflictRecords }: SegmentDiagnosis, { isRemote }: StepInputs): string {
  if (conflictRecords === 0n) return 'the conflicting records that repair reported';
  return `${isRemote ? 'an estimated ' : ''}${count(conflictRecords, 'record')}`;
}

/** Excludes copies that have every offset of the seal but not its size: no repair accepts them. */
function eligible(copies: readonly CopyDiagnosis[]): readonly CopyDiagnosis[] {
  return copies.filter(({ state, records }) => state !== 'damaged' || records !== null);
}

function partsIn(copy: CopyDiagnosis, offsets: readonly OffsetRange[]): OffsetRange[] {
  const intactOffsets = intactOffsetsIn([copy]);
  return offsets.flatMap((range) => intersectRanges(intactOffsets, range));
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
