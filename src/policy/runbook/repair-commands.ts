import { callWords, optionsOf, type GivenOption } from '../common/command-call.js';
import { groupBy } from '../../basics/lists.js';
import { mendingCall, shardOptions } from '../digests/piece-calls.js';
import { ALWAYS_ALLOWED } from '../repair/mend-limit.js';
import { goesWhole, guestRoot, piecesFor } from './carrying.js';
import { hasLogFile } from '../assess/copy-state.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../assess/diagnose-segment.js';
import {
  APPLY,
  byHost,
  optionsOn,
  rootOf,
  sharedOptions,
  mendingFor,
  type StepInputs,
} from './step-inputs.js';
import { namedSegments, type DueCopy, type Step } from './step.js';

export const REMAKING: readonly GivenOption[] = [{ flag: '--heal-bits' }, { flag: '--splice' }];
export const FILLING: readonly GivenOption[] = [...REMAKING, { flag: '--fill-lost' }];

/** The commands to run on one host, and the copies they affect. */
export interface HostCommands extends Pick<Step, 'host' | 'commands'> {
  readonly copies: readonly DueCopy[];
}

/**
 * Builds the repair commands for each host.
 * @param segments the diagnoses that the copies belong to.
 * @param how extra options, such as --apply or --fill-lost.
 */
export function repairCommands(
  copies: readonly DueCopy[],
  segments: readonly SegmentDiagnosis[],
  how: readonly GivenOption[],
  plan: StepInputs,
): HostCommands[] {
  const byName = new Map(segments.map((segment) => [segment.segment, segment]));
  return [...byHost(copies, plan)].map(([host, targets]) => {
    const calls =
      host === null
        ? callsHere(
            targets,
            how.some((option) => option !== APPLY),
            plan,
          )
        : targets.flatMap((one) => {
            const segment = byName.get(one.segment);
            return segment ? [callThere(one, segment, plan)] : [];
          });
    return {
      host,
      copies: targets,
      commands: calls.map((options) =>
        callWords({ name: 'repair', options: [...options, ...how] }),
      ),
    };
  });
}

/** @param isSpecial always list the segments, so that extra options affect no others. */
function callsHere(
  copies: readonly DueCopy[],
  isSpecial: boolean,
  plan: StepInputs,
): GivenOption[][] {
  const ownOptions = ({ segment }: DueCopy) => mendingFor(segment, plan).options;
  const groups = [...groupBy(copies, (target) => JSON.stringify(ownOptions(target))).values()];
  return groups.map((targets) => {
    const extras = targets.slice(0, 1).flatMap(ownOptions);
    return [
      ...optionsOn(null, plan),
      ...namedSegments(
        targets,
        isSpecial || plan.backfill || groups.length > 1 || extras.length > 0,
      ),
      ...extras,
      ...optionsOf('--without', plan.without),
      ...limitFor(targets, plan),
    ];
  });
}

/** Adds --max-mend, which repair requires for many copies or an empty log directory. */
function limitFor(
  targets: readonly DueCopy[],
  { overLimit, emptyNodes }: StepInputs,
): GivenOption[] {
  const counts = [...groupBy(targets, ({ copy }) => copy.node)].flatMap(([node, { length }]) =>
    length > ALWAYS_ALLOWED || emptyNodes.includes(node) ? length : [],
  );
  if (counts.length + overLimit.length === 0) return [];
  const segments = new Set(targets.map(({ segment }) => segment)).size;
  return optionsOf('--max-mend', [`${Math.max(segments, ...overLimit.map(({ mends }) => mends))}`]);
}

function callThere(target: DueCopy, diagnosis: SegmentDiagnosis, plan: StepInputs): GivenOption[] {
  const { segment, copies, control } = diagnosis;
  const { node: host } = target.copy;
  const others = copies.filter(({ node }) => node !== host);
  const doWithout = (absent: readonly CopyDiagnosis[]): GivenOption[] =>
    optionsOf('--without', [
      ...absent.flatMap(({ node, swept }) => (swept ? [] : node)),
      ...plan.without,
    ]);
  const limit = limitFor([target], plan);
  if (goesWhole(diagnosis, plan)) {
    const guests = others.filter(hasLogFile).map(({ node }) => {
      const root = guestRoot(host, node, plan);
      // Repair rejects a --node that is in no replica set as a likely typo.
      return plan.strangers.includes(node)
        ? { flag: '--donor', value: root }
        : { flag: '--node', value: `${node}=${root}` };
    });
    return [
      ...optionsOn(host, plan),
      ...guests,
      ...shardOptions(others),
      ...namedSegments([target]),
      ...doWithout(others.filter((copy) => !hasLogFile(copy))),
      ...limit,
    ];
  }
  const copy = {
    node: host,
    root: rootOf(host, plan),
    segment,
    pieces: piecesFor(target, plan),
    run: plan.run,
  };
  const { options = [] } = mendingCall(copy, sharedOptions(plan));
  return [...options, ...(control?.state === 'active' ? doWithout(others) : []), ...limit];
}
