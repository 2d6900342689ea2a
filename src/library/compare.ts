import { nodeDisk } from '../disk/node-disk.js';
import type { Comparison, ComparisonEnd } from '../operations/compare/compare.js';
import { readMetadata } from '../engine/cluster/metadata.js';
import { collectAnswer, type AnswerStream } from '../engine/runtime/stream.js';
import type { ComparedSegment } from '../policy/model/compare-verdict.js';
import { clusterOf, runnerOf, type ReadingOptions } from './cluster-options.js';

/**
 * Whether the copies of each segment hold the same records, as `malachi compare` tells it. Changes nothing.
 *
 * @throws InvalidInputError for bad options and documents. What cannot be read is among the answer's errors.
 */
export async function compare(options: ReadingOptions): Promise<Comparison> {
  const [segments, end] = await collectAnswer(compareStream(options));
  return { segments, ...end };
}

/** The same segment by segment, for any number of them, and at last the rest. */
export async function* compareStream(
  options: ReadingOptions,
): AnswerStream<ComparedSegment, ComparisonEnd> {
  const operation = await import('../operations/compare/compare.js');
  const { nodes, metadata, ...rest } = clusterOf(options);
  const snapshot = metadata.length > 0 ? readMetadata(nodeDisk, metadata) : null;
  const listing = { ...rest, progress: options.progress };
  return yield* operation.compareStream(nodeDisk, nodes, snapshot, listing, runnerOf(options));
}
