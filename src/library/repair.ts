import type { NamedProcess } from '../disk/file-holders.js';
import { nodeDisk } from '../disk/node-disk.js';
import { InvalidInputError, RefusedError } from '../errors.js';
import {
  copiesIn,
  exitCodesOf,
  mendsIn,
  type RepairAnswer,
} from '../operations/repair/repair-answer.js';
import type { RepairRequest } from '../operations/repair/repair.js';
import {
  clusterOf,
  listOf,
  runnerOf,
  textOf,
  requireWholeNumber,
  type ClusterOptions,
  type OneOrMore,
} from './cluster-options.js';

/** The options of `malachi repair`, with the same defaults. */
export interface RepairOptions extends ClusterOptions {
  readonly nodes: Readonly<Record<string, string>>;
  /** Change the copies. Without it, and without `out`, the answer tells what would be done. */
  readonly apply?: boolean;
  /** Write good copies into this new log root, and change none. */
  readonly out?: string;
  /** Where what is replaced is kept; `./malachi-quarantine` by default. `false` keeps nothing, and needs `yes`. */
  readonly quarantine?: string | false;
  /** More places to take records from: log files, segment directories, quarantine entries, log roots. */
  readonly donors?: OneOrMore;
  /** The node or donor whose records count where versions differ. */
  readonly prefer?: string;
  /** Nodes whose copies are lost for good, or among the donors: the others do without them. */
  readonly without?: OneOrMore;
  /** Segments to repair even if their metadata looks stale. */
  readonly trustMetadata?: OneOrMore;
  /** Of a record that is whole nowhere, look for the one flipped bit. */
  readonly healBits?: boolean;
  /** Put a record together that every copy has damaged at different bytes. */
  readonly splice?: boolean;
  /** Put an empty record in the place of one that is whole nowhere, so that those behind it can be read. */
  readonly fillLost?: boolean;
  /** The data shard for missing copies, where their node has no other of the topic. */
  readonly shard?: number;
  /** Most copies to mend on one node without `yes`. */
  readonly maxMend?: number;
  /** Go on past `maxMend`, and where it cannot be checked that the nodes are stopped. */
  readonly yes?: boolean;
}

export interface Repair extends RepairAnswer {
  /** False for a dry run. */
  readonly applied: boolean;
  /** Every copy is whole or was mended, and nothing is left to do: the command would exit with 0. */
  readonly isDone: boolean;
  /** Processes that may have had files open, and could not be looked at. */
  readonly unseenProcesses: readonly NamedProcess[];
}

/**
 * Mends damaged, short and missing copies from what is whole in any of them, as `malachi repair` does and behind the same
 * guards. The nodes must be stopped: a copy that is in use has the outcome `refused`.
 *
 * @throws InvalidInputError for bad options and documents, RefusedError where the whole run is refused.
 */
export async function repair(options: RepairOptions): Promise<Repair> {
  const request = requestOf(options);
  const operation = await import('../operations/repair/repair.js');
  const unseenProcesses: NamedProcess[] = [];
  const answer = await operation.repair(nodeDisk, request, {
    onInterrupt: atExit,
    unseen: (processes) => unseenProcesses.push(...processes),
    progress: options.progress,
    runner: runnerOf(options),
  });
  const isApplied = request.apply || request.out !== null;
  return { ...answer, applied: isApplied, isDone: isDone(answer, isApplied), unseenProcesses };
}

const KNOWN: readonly string[] = [
  ...(['nodes', 'metadata', 'segments', 'ignoreFormat', 'jobs', 'progress', 'apply'] as const),
  ...(['out', 'quarantine', 'donors', 'prefer', 'without', 'healBits', 'splice'] as const),
  ...(['fillLost', 'shard', 'maxMend', 'yes', 'trustMetadata'] as const),
] satisfies (keyof RepairOptions)[];

function requestOf(options: RepairOptions): RepairRequest {
  // A mistyped `segments` must not turn into work on everything.
  const unknownKey = Object.keys(options).find((key) => !KNOWN.includes(key));
  if (unknownKey !== undefined)
    throw new InvalidInputError(`${unknownKey}: expected one of the options ${KNOWN.join(', ')}`);
  const { out, prefer, maxMend, quarantine = './malachi-quarantine' } = options;
  const {
    nodes,
    metadata,
    segments = [],
    ignoreFormat,
  } = clusterOf({ ...options, inventories: [] });
  const apply = options.apply === true;
  const yes = options.yes === true;
  if (apply && out !== undefined) {
    throw new InvalidInputError(
      'out: expected no apply beside it, for it changes none of the copies',
    );
  }
  if (apply && quarantine === false && !yes) {
    throw new RefusedError(
      'EWANTSYES',
      'refused: without a quarantine what is cut is gone for good; add yes if that is meant',
    );
  }
  return {
    nodes,
    metadata,
    segments,
    ignoreFormat,
    apply,
    yes,
    donors: listOf('donors', options.donors),
    without: listOf('without', options.without),
    trustMetadata: listOf('trustMetadata', options.trustMetadata),
    prefer: prefer ?? null,
    remaking: {
      healBits: options.healBits === true,
      splice: options.splice === true,
      fillLost: options.fillLost === true,
    },
    shard:
      options.shard === undefined ? null : BigInt(requireWholeNumber('shard', options.shard, 0)),
    maxMend: maxMend === undefined ? null : requireWholeNumber('maxMend', maxMend, 0),
    quarantine: quarantine === false ? null : textOf('quarantine', quarantine),
    out: out === undefined ? null : textOf('out', out),
  };
}

/** Signals are the program's own business: locks are given back when it exits. */
function atExit(cleanUp: () => void): () => void {
  process.prependOnceListener('exit', cleanUp);
  return () => process.off('exit', cleanUp);
}

function isDone({ segments, summary, errors }: RepairAnswer, isApplied: boolean): boolean {
  return (
    errors.length === 0 &&
    copiesIn(summary) > summary.skipped &&
    (isApplied || mendsIn(summary) === 0) &&
    segments.flatMap(exitCodesOf).every((code) => code === 0)
  );
}
