import type { NamedProcess } from '../disk/file-holders.js';
import { nodeDisk } from '../disk/node-disk.js';
import { CurrentRun } from '../engine/quarantine/current-run.js';
import { libraryRunRecord } from '../engine/quarantine/run-record.js';
import { withoutAdvice } from '../engine/runtime/problem.js';
import { InvalidInputError } from '../errors.js';
import { type RepairResult } from '../operations/repair/repair-result.js';
import type { RepairRequest } from '../operations/repair/repair-request.js';
import { legalHoldText } from '../policy/metadata/staleness.js';
import {
  atExit,
  distinctNotes,
  quarantineOf,
  parseClusterOptions,
  requireKnownOptions,
  listOf,
  runnerOf,
  textOf,
  requireInteger,
  type ClusterOptions,
  type OneOrMore,
  type TargetOptions,
} from './cluster-options.js';
import { undoOverrides } from './undo-overrides.js';
import { exitCodeOf, highest, worstOf } from '../basics/weights.js';
import { REPAIR_WEIGHTS, repairedSegmentWeights } from '../operations/repair/repair-exit.js';

/** The options of `malachi repair`, with the same defaults. */
export interface RepairOptions extends ClusterOptions, TargetOptions {
  readonly nodes: Readonly<Record<string, string>>;
  /** Modify the copies. Without `apply` or `out`, the call is a dry run. */
  readonly apply?: boolean;
  /** Write repaired copies to this new log directory and leave the originals unchanged. */
  readonly out?: string;
  /**
   * Backup directory for replaced data; `./malachi-quarantine` by default. `false` disables backups
   * and requires `yes`.
   */
  readonly quarantine?: string | false;
  /**
   * Extra record sources: log files, quarantine entries, and backups with segment directories at any
   * depth (directories, or .tar, .tar.gz and .tar.zst archives).
   */
  readonly donors?: OneOrMore;
  /** The node or donor whose records are used if replicas diverge. */
  readonly prefer?: string;
  /** Proceed without these nodes, whose replicas are permanently lost or given as donors. */
  readonly without?: OneOrMore;
  /** Segments to repair even if their metadata looks stale. */
  readonly trustMetadata?: OneOrMore;
  /** Try to correct a single flipped bit in records that are corrupt on every replica. */
  readonly healBits?: boolean;
  /** Reconstruct records that are corrupt at different bytes on each replica. */
  readonly splice?: boolean;
  /** DATA LOSS: replace unrecoverable records with placeholders to make later records readable. */
  readonly fillLost?: boolean;
  /** DATA LOSS: segments whose unproven records are dropped. */
  readonly discardUnproven?: OneOrMore;
  /** Data shard in which to create a missing copy if its node has no other segment of the topic. */
  readonly shard?: number;
  /** Maximum copies to repair per node without `yes`. */
  readonly maxMend?: number;
  /** Confirms `quarantine: false`, and proceeds even if `maxMend` is exceeded or the log directories look swapped. */
  readonly yes?: boolean;
  /** Proceed where a running node cannot be detected, as on NFS or macOS. DATA LOSS if one is running. */
  readonly assumeStopped?: boolean;
}

type Options = RepairOptions | (Omit<RepairOptions, 'nodes'> & { readonly targets: OneOrMore });

export interface Repair extends RepairResult {
  /** False for a dry run. */
  readonly applied: boolean;
  /** True if every copy is intact or was repaired, so that the command would exit with 0. */
  readonly isDone: boolean;
  /** Processes whose open files could not be checked. */
  readonly unseenProcesses: readonly NamedProcess[];
}

/**
 * Repairs corrupt, short and missing copies from the intact records of all replicas, with the same
 * safety checks as `malachi repair`. The nodes must be stopped: a copy that is in use has the
 * outcome `refused`.
 *
 * @throws InvalidInputError for invalid options or input files.
 * @throws RefusedError if a safety check rejects the entire run.
 */
export async function repair(options: Options): Promise<Repair> {
  const explicit = requestOf(options);
  const { resolveLocalTargets } = await import('./hosts.js');
  const cluster = await resolveLocalTargets(options, explicit.without);
  const { nodes, metadata } = cluster ?? explicit;
  const isMetadataImplicit = cluster?.metadataSource === 'volumes';
  const request = { ...explicit, nodes, metadata, isMetadataImplicit };
  const operation = await import('../operations/repair/repair.js');
  const unseenProcesses: NamedProcess[] = [];
  const note = distinctNotes(options);
  const run = new CurrentRun(libraryRunRecord('repair', request), undoOverrides(request));
  const result = await operation.repair(
    nodeDisk,
    { ...request, run },
    {
      note,
      legalHold: (topic) => note(`Warning: ${legalHoldText(topic)}.`),
      onInterrupt: atExit,
      unseen: (processes) => unseenProcesses.push(...processes),
      progress: options.progress,
      runner: runnerOf(options),
    },
  );
  const isApplied = request.apply || request.out !== null;
  return {
    ...withoutAdvice(result),
    applied: isApplied,
    isDone: isDone(result, isApplied),
    unseenProcesses,
  };
}

const KNOWN_OPTIONS: readonly string[] = [
  ...(['nodes', 'metadata', 'segments', 'ignoreFormat', 'jobs', 'progress', 'apply'] as const),
  ...(['out', 'quarantine', 'donors', 'prefer', 'without', 'healBits', 'splice'] as const),
  ...(['fillLost', 'shard', 'maxMend', 'yes', 'trustMetadata', 'discardUnproven'] as const),
  ...(['targets', 'onNote', 'assumeStopped'] as const),
] satisfies (keyof RepairOptions)[];

function requestOf(options: Options): RepairRequest {
  requireKnownOptions(options, KNOWN_OPTIONS);
  const { out, prefer, maxMend } = options;
  const {
    nodes,
    metadata,
    segments = [],
    ignoreFormat,
    warn,
  } = parseClusterOptions({ ...options, inventories: [] });
  const apply = options.apply === true;
  const yes = options.yes === true;
  if (apply && out !== undefined) {
    throw new InvalidInputError(
      'out: cannot be combined with apply, because out leaves the original copies unchanged',
    );
  }
  const quarantine = quarantineOf(options);
  return {
    nodes,
    metadata,
    segments,
    ignoreFormat,
    warn,
    apply,
    yes,
    assumeStopped: options.assumeStopped === true,
    donors: listOf('donors', options.donors),
    without: listOf('without', options.without),
    trustMetadata: listOf('trustMetadata', options.trustMetadata),
    discardUnproven: listOf('discardUnproven', options.discardUnproven),
    prefer: prefer ?? null,
    reconstruction: {
      healBits: options.healBits === true,
      splice: options.splice === true,
      fillLost: options.fillLost === true,
    },
    shard: options.shard === undefined ? null : BigInt(requireInteger('shard', options.shard, 0)),
    maxMend: maxMend === undefined ? null : requireInteger('maxMend', maxMend, 0),
    quarantine,
    out: out === undefined ? null : textOf('out', out),
  };
}

function isDone({ segments, ...end }: RepairResult, isApplied: boolean): boolean {
  const ofSegments = worstOf(segments, repairedSegmentWeights(isApplied));
  return highest(ofSegments, exitCodeOf(end, REPAIR_WEIGHTS)) === 0;
}
