import { nodeDisk } from '../disk/node-disk.js';
import type { Comparison, ComparisonEnd } from '../operations/compare/compare.js';
import { collectStream, type AnswerStream } from '../engine/runtime/stream.js';
import type { ComparedSegment } from '../policy/segment/model/compare-verdict.js';
import {
  parseClusterOptions,
  READING_OPTIONS,
  requireKnownOptions,
  runnerOf,
  type ReadingOptions,
  type TargetOptions,
} from './cluster-options.js';
import { NO_STATE, readClusterState } from '../engine/cluster/cluster-state.js';

/**
 * Checks whether replicas contain the same records, like `malachi compare`. Changes nothing.
 *
 * @throws InvalidInputError for invalid options or input files. Unreadable copies are reported in
 *   the result's `errors`.
 */
export async function compare(options: ReadingOptions & TargetOptions): Promise<Comparison> {
  const [segments, end] = await collectStream(compareStream(options));
  return { segments, ...end };
}

/** Streaming form of `compare`: yields each segment, then returns the summary. */
export async function* compareStream(
  options: ReadingOptions & TargetOptions,
): AnswerStream<ComparedSegment, ComparisonEnd> {
  requireKnownOptions(options, READING_OPTIONS);
  const operation = await import('../operations/compare/compare.js');
  const { resolveLocalTargets } = await import('./hosts.js');
  const request = parseClusterOptions(options);
  const { nodes, metadata } = (await resolveLocalTargets(options)) ?? request;
  const state =
    metadata.length > 0
      ? readClusterState(nodeDisk, { metadata, warn: request.warn }, nodes)
      : NO_STATE;
  const listing = { ...request, progress: options.progress };
  return yield* operation.compareCluster(nodeDisk, nodes, state, listing, runnerOf(options));
}
