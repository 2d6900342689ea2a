import { basename, dirname, join } from 'node:path';
import { truncatesCorruption } from '../../segment/findings/segments.js';
import {
  safeNodeName,
  filesToCopy,
  stagingDirectoryOf,
  salvageCommands,
  type SegmentExport,
} from '../../segment/digests/export-commands.js';
import { hasLogFile } from '../../segment/assess/copy-state.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { rootOf, sharedOptions, repairPreviewFor, type StepInputs } from './step-inputs.js';
import type { StepList } from './step-list.js';
import {
  copiesThatNeed,
  copiesWhere,
  fullyKnown,
  replicasOf,
  type TargetCopy,
} from './target-copies.js';

/*
 * Plans transfers between hosts. Usually a host receives exported ranges with only the records it
 * lacks. If inventories cannot predict the result of a repair, each host receives the full copies
 * of the other replicas. Repair is deterministic, so all hosts reach the same result.
 */

/** Whether the hosts must exchange full copies of a segment. */
export function needsFullCopies(diagnosis: SegmentDiagnosis, inputs: StepInputs): boolean {
  const { control, copies, lost, unsure, conflictRecords } = diagnosis;
  if (!inputs.isRemote || !control || fullyKnown([diagnosis]).length === 0) return false;
  if (lost.length + unsure.length > 0 || conflictRecords > 0n || copies.some(truncatesCorruption))
    return true;
  if (repairPreviewFor(diagnosis.segment, inputs).needsAllCopies) return true;
  return inputs.wholeCopies && copies.some(({ need }) => need === 'repair' || need === 'settle');
}

/** The exported ranges needed to repair a copy. */
export function exportedRangesFor(
  { segment, copy }: TargetCopy,
  inputs: StepInputs,
): SegmentExport[] {
  const { pieces } = repairPreviewFor(segment, inputs);
  return pieces.flatMap((piece) => (piece.for === copy.node ? { ...piece, segment } : []));
}

/** The staging log directory on `host` into which the copies from `node` are unpacked. */
export function stagingDirectory(host: string, node: string, inputs: StepInputs): string {
  return join(
    stagingDirectoryOf(rootOf(host, inputs)),
    `${safeNodeName(host)}.${inputs.run}`,
    safeNodeName(node),
  );
}

/** A tar archive of a full copy, to be transferred to another node. */
interface Archive extends Pick<SegmentExport, 'segment' | 'from' | 'for' | 'directory'> {
  readonly name: string;
}

function archivesOf({ segment, copies }: SegmentDiagnosis, { run }: StepInputs): Archive[] {
  return copies.filter(hasLogFile).flatMap(({ node: from, directory }) => {
    if (directory === null) return [];
    const name = `${segment}.${safeNodeName(from)}.${run}.tar.gz`;
    const recipients = copies.filter(({ node, swept }) => !swept && node !== from);
    return recipients.map(({ node }) => ({ segment, from, for: node, directory, name }));
  });
}

/** Adds the export, copy and unpack steps that deliver each host's input files. */
export function addTransferSteps(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): void {
  const { run } = inputs;
  const fullCopySegments = segments.filter((segment) => needsFullCopies(segment, inputs));
  const others = segments.filter((segment) => !needsFullCopies(segment, inputs));
  const recipients = copiesThatNeed(others, 'repair');
  const pieces = recipients.flatMap((recipient) => exportedRangesFor(recipient, inputs));
  const archives = fullCopySegments.flatMap((segment) => archivesOf(segment, inputs));
  const placeOn = (host: string, name = ''): string =>
    join(stagingDirectoryOf(rootOf(host, inputs)), name);

  for (const [host, transfers] of Map.groupBy([...pieces, ...archives], ({ from }) => from)) {
    const directories = new Map(
      archives.filter(({ from }) => from === host).map(({ name, directory }) => [name, directory]),
    );
    steps.add({
      action: 'export',
      host,
      nodes: [...new Set(transfers.map((transfer) => transfer.for))],
      segments: [...new Set(transfers.map(({ segment }) => segment))],
      commands: [
        ...salvageCommands({ pieces: pieces.filter(({ from }) => from === host), run }),
        ...(directories.size > 0 ? [['mkdir', '-p', placeOn(host)]] : []),
        ...[...directories].map(([name, copy]) => [
          'tar',
          '-czhf',
          placeOn(host, name),
          '-C',
          dirname(copy),
          basename(copy),
        ]),
      ],
    });
  }
  const overruns = copiesWhere(
    others,
    ({ state, need }) => need === 'settle' || state === 'good_after_settle',
  );
  for (const [host, copies] of Map.groupBy(
    [...recipients, ...replicasOf(fullCopySegments), ...overruns],
    ({ copy }) => copy.node,
  )) {
    const files = [
      ...filesToCopy(
        { pieces: pieces.filter((piece) => piece.for === host), run },
        sharedOptions(inputs),
      ),
      ...archives
        .filter((archive) => archive.for === host)
        .map(({ from, name }) => ({ node: from, path: placeOn(from, name) })),
    ];
    if (files.length > 0)
      steps.addFor(copies, {
        action: 'copy',
        host,
        commands: [['mkdir', '-p', placeOn(host)]],
        files,
      });
  }
  addUnpackSteps(steps, archives, inputs);
}

function addUnpackSteps(steps: StepList, archives: readonly Archive[], inputs: StepInputs): void {
  for (const [host, arrivals] of Map.groupBy(archives, (archive) => archive.for)) {
    const nodes = [...new Set(arrivals.map(({ from }) => from))];
    steps.add({
      action: 'unpack',
      host,
      nodes,
      segments: [...new Set(arrivals.map(({ segment }) => segment))],
      commands: [
        ['mkdir', '-p', ...nodes.map((node) => stagingDirectory(host, node, inputs))],
        ...arrivals.map(({ from, name }) => [
          'tar',
          '-xzf',
          join(stagingDirectoryOf(rootOf(host, inputs)), name),
          '-C',
          stagingDirectory(host, from, inputs),
        ]),
      ],
    });
  }
}
