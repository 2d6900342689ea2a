import { nodeDisk } from '../disk/node-disk.js';
import type { Comparison, ComparisonEnd } from '../operations/compare/compare.js';
import { readMetadata } from '../engine/cluster/metadata.js';
import { collectStream, type AnswerStream } from '../engine/runtime/stream.js';
import type { ComparedSegment } from '../policy/model/compare-verdict.js';
import { clusterOf, runnerOf, type ReadingOptions } from './cluster-options.js';

/**
 * Checks whether replicas contain the same records, like `malachi compare`. Changes nothing.
 *
 * @throws InvalidInputError for invalid options or input files. Unreadable copies are reported in
 *   the result's `errors`.
 */
export async function compare(options: ReadingOptions): Promise<Comparison> {
  const [segments, end] = await collectStream(compareStream(options));
  return { segments, ...end };
}

/** Streaming form of `compare`: yields each segment, then returns the summary. */
export async function* compareStream(
  options: ReadingOptions,
): AnswerStream<ComparedSegment, ComparisonEnd> {
  const operation = await import('../operations/compare/compare.js');
  const { nodes, metadata, ...rest } = clusterOf(options);
  const snapshot = metadata.length > 0 ? readMetadata(nodeDisk, metadata) : null;
  const listing = { ...rest, progress: options.progress };
  return yield* operation.compareStream(nodeDisk, nodes, snapshot, listing, runnerOf(options));
}
