import { join } from 'node:path';
import { callWords, optionsOf } from '../common/command-call.js';
import { groupBy } from '../../basics/lists.js';
import { losesDamage } from '../findings/segments/damage-cut-off.js';
import type { Stretch } from '../common/offset-ranges.js';
import { hasLogFile } from '../assess/copy-state.js';
import type { SegmentDiagnosis } from '../assess/diagnose-segment.js';
import type { StartLoss } from './start-losses.js';
import type { DueCopy } from './step.js';

/** Beside the log roots: `malachi-kept/RUN/NODE/SEGMENT`, a run being a diagnosis. */
export const KEPT_DIRECTORY = 'malachi-kept';

/** The copies that a start may cost: those of which records are whole nowhere, or in several versions, or lost by it. */
export function copiesToKeep(
  segments: readonly SegmentDiagnosis[],
  losses: readonly StartLoss[],
  unitedSegments: ReadonlySet<SegmentDiagnosis>,
): DueCopy[] {
  const losers = new Set(losses.map(({ segment, node }) => `${segment} ${node}`));
  return segments.flatMap((diagnosis) => {
    const { segment, control, copies, notKnown } = diagnosis;
    // Copies of an active segment that could not be held against each other may be two histories.
    const isOpen =
      unitedSegments.has(diagnosis) ||
      (control?.state === 'active' && notKnown.length > 0) ||
      copies.some(({ need, swept }) => need === 'decide' || (need === 'keep' && !swept));
    return copies
      .filter((copy) => hasLogFile(copy) && copy.status !== 'unreadable')
      .filter(
        (copy) =>
          isOpen ||
          copy.need === 'keep' ||
          losesDamage(copy) ||
          losers.has(`${segment} ${copy.node}`),
      )
      .map((copy) => ({ segment, copy }));
  });
}

/** Records of a kept copy that the cluster does not have, or has others in the place of. */
export interface KeptRecords {
  readonly segment: string;
  /** Of the kept copy. */
  readonly directory: string;
  readonly offsets: readonly Stretch[];
  /** The segment is active, and ends before some of them: they were cut off. */
  readonly isCut: boolean;
  /** They follow on its end, and nothing was written in their place: a repair can put them back. */
  readonly followsEnd: boolean;
}

/** The command line that prints a copy's whole records from the first to the last of some offsets, or writes them as a log. */
export function recordWords(directory: string, offsets: readonly Stretch[], out = '-'): string[] {
  const options = [
    ...offsets.slice(0, 1).map(({ first }) => ({ flag: '--from-offset', value: `${first}` })),
    ...offsets.slice(-1).map(({ last }) => ({ flag: '--to-offset', value: `${last}` })),
    ...optionsOf('--format', out === '-' ? ['ndjson'] : []),
    { flag: '--out', value: out },
  ];
  return callWords({ name: 'salvage', operands: [directory], options });
}

export interface KeepingPlace {
  /** A directory in no log root, where a node would delete what it does not know. */
  readonly outside: string;
  /** A name that no other diagnosis has given: what was kept before stays as it is. */
  readonly run: string;
}

/** A link alone keeps nothing. Typed once more after a start, it must not put the poorer copy in the place of the better one. */
const COPYING = ['cp', '-a', '-L', '-n'];

/** Copies byte for byte, so that nothing which a node discards is gone. @param program one that moves them instead. */
export function keepCommands(
  targets: readonly DueCopy[],
  { outside, run }: KeepingPlace,
  program: readonly string[] = COPYING,
): string[][] {
  const places = targets.flatMap(({ copy: { node, directory } }) =>
    directory === null ? [] : { node, directory },
  );
  if (places.length === 0) return [];
  const byNode = groupBy(places, ({ node }) => node);
  const placeOf = (node: string): string => join(outside, KEPT_DIRECTORY, run, node);
  return [
    ['mkdir', '-p', ...[...byNode.keys()].map(placeOf)],
    ...[...byNode].map(([node, copies]) => {
      const directories = copies.map(({ directory }) => directory);
      return [...program, ...directories, `${placeOf(node)}/`];
    }),
  ];
}
