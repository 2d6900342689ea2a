import { optionsOf, type GivenOption } from '../../commands/command-call.js';
import { remoteRepairCall, shardOptions } from '../../segment/digests/export-commands.js';
import { ALWAYS_ALLOWED } from '../../segment/repair/repair-limit.js';
import { needsFullCopies, stagingDirectory, exportedRangesFor } from './transfer-steps.js';
import { hasLogFile } from '../../segment/assess/copy-state.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import {
  APPLY,
  byHost,
  optionsOn,
  rootOf,
  sharedOptions,
  repairPreviewFor,
  type StepInputs,
} from './step-inputs.js';
import type { Step } from './step.js';
import { namedSegments, type TargetCopy } from './target-copies.js';
import { nodeValue } from '../../commands/node-value.js';

export const RECONSTRUCT_OPTIONS: readonly GivenOption[] = [
  { flag: '--heal-bits' },
  { flag: '--splice' },
];
export const PLACEHOLDER_OPTIONS: readonly GivenOption[] = [
  ...RECONSTRUCT_OPTIONS,
  { flag: '--fill-lost' },
];

/** The commands to run on one host, and the copies they affect. */
export interface HostCommands extends Pick<Step, 'host' | 'commands'> {
  readonly copies: readonly TargetCopy[];
}

/**
 * Builds the repair commands for each host.
 * @param segments the diagnoses that the copies belong to.
 * @param extraOptions extra options, such as --apply or --fill-lost.
 */
export function repairCommands(
  copies: readonly TargetCopy[],
  segments: readonly SegmentDiagnosis[],
  extraOptions: readonly GivenOption[],
  inputs: StepInputs,
): HostCommands[] {
  const byName = new Map(segments.map((segment) => [segment.segment, segment]));
  return [...byHost(copies, inputs)].map(([host, targets]) => {
    const calls =
      host === null
        ? localRepairOptions(
            targets,
            extraOptions.some((option) => option !== APPLY),
            inputs,
          )
        : targets.flatMap((one) => {
            const segment = byName.get(one.segment);
            return segment ? [remoteRepairOptions(one, segment, inputs)] : [];
          });
    return {
      host,
      copies: targets,
      commands: calls.map((options) => ({
        name: 'repair',
        options: [...options, ...extraOptions],
      })),
    };
  });
}

/** @param hasExtraOptions always list the segments, so that extra options affect no others. */
function localRepairOptions(
  copies: readonly TargetCopy[],
  hasExtraOptions: boolean,
  inputs: StepInputs,
): GivenOption[][] {
  const ownOptions = ({ segment }: TargetCopy) => repairPreviewFor(segment, inputs).options;
  const groups = [...Map.groupBy(copies, (target) => JSON.stringify(ownOptions(target))).values()];
  return groups.map((targets) => {
    const extras = targets.slice(0, 1).flatMap(ownOptions);
    return [
      ...optionsOn(null, inputs),
      ...namedSegments(
        targets,
        hasExtraOptions || inputs.backfill || groups.length > 1 || extras.length > 0,
      ),
      ...extras,
      ...optionsOf('--without', inputs.without),
      ...limitFor(targets, inputs),
    ];
  });
}

/** Adds --max-mend, which repair requires for many copies or an empty log directory. */
function limitFor(
  targets: readonly TargetCopy[],
  { overLimit, emptyNodes, unlisted }: StepInputs,
): GivenOption[] {
  // An earlier step offers to move unlisted segments aside, which can empty a log directory.
  const mayBeEmptied = unlisted.size > 0 && targets.some(({ copy }) => copy.status === 'missing');
  const counts = [...Map.groupBy(targets, ({ copy }) => copy.node)].flatMap(([node, { length }]) =>
    length > ALWAYS_ALLOWED || emptyNodes.includes(node) || mayBeEmptied ? length : [],
  );
  if (counts.length + overLimit.length === 0) return [];
  const segments = new Set(targets.map(({ segment }) => segment)).size;
  return optionsOf('--max-mend', [`${Math.max(segments, ...overLimit.map(({ mends }) => mends))}`]);
}

function remoteRepairOptions(
  target: TargetCopy,
  diagnosis: SegmentDiagnosis,
  inputs: StepInputs,
): GivenOption[] {
  const { segment, copies, control } = diagnosis;
  const { node: host } = target.copy;
  const others = copies.filter(({ node }) => node !== host);
  const doWithout = (absent: readonly CopyDiagnosis[]): GivenOption[] =>
    optionsOf('--without', [
      ...absent.flatMap(({ node, swept }) => (swept ? [] : node)),
      ...inputs.without,
    ]);
  const limit = limitFor([target], inputs);
  if (needsFullCopies(diagnosis, inputs)) {
    const guests = others.filter(hasLogFile).map(({ node }) => {
      const root = stagingDirectory(host, node, inputs);
      // Repair rejects a --node that is in no replica set as a likely typo.
      return inputs.nonReplicaNodes.includes(node)
        ? { flag: '--donor', value: root }
        : { flag: '--node', value: nodeValue({ node, root }) };
    });
    return [
      ...optionsOn(host, inputs),
      ...guests,
      ...shardOptions(others),
      ...namedSegments([target]),
      ...doWithout(others.filter((copy) => !hasLogFile(copy))),
      ...limit,
    ];
  }
  const copy = {
    node: host,
    root: rootOf(host, inputs),
    segment,
    pieces: exportedRangesFor(target, inputs),
    run: inputs.run,
  };
  const { options = [] } = remoteRepairCall(copy, sharedOptions(inputs));

  // On its own, a host neither resyncs an active segment nor removes an overrun. The diagnosis has read its peers.
  const needsPeers =
    control?.state === 'active' || inputs.minorityOverruns.get(segment)?.includes(host) === true;
  return [...options, ...(needsPeers ? doWithout(others) : []), ...limit];
}
