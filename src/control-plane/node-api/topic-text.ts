import { stringify } from 'lossless-json';
import { refuseOverlaps } from '../offset-ranges.js';
import { parseJson, type JsonNode } from '../../json/json-node.js';
import { decodeUtf8 } from '../../json/document-text.js';
import { readTopics, type PlacedSegment } from '../topic-response.js';
import { topicsOf } from '../topic-texts.js';
import type { PurgePoints } from './lists.js';

/** One topic's metadata, ready to be written to a metadata file. */
export interface TopicText {
  readonly name: string;
  /** A JSON object, with numbers exactly as the node sent them. */
  readonly text: string;
  /** Time of the request, in milliseconds since the Unix epoch. */
  readonly takenAt: number;
  readonly segments: number;
  readonly heads: RangeHeads;
  /** Process IDs, such as `#PID<0.807.0>`, that a standalone node reports as replica names. */
  readonly processNames: readonly string[];
}

/** Maps each range to a count that grows when a segment is opened or sealed. */
type RangeHeads = ReadonlyMap<bigint, bigint>;

export interface TopicResponse {
  /** Origin of the response, for error messages. */
  readonly source: string;
  readonly body: Uint8Array;
  /** A node reports them apart from the topic. */
  readonly purgePoints?: PurgePoints;
  readonly takenAt: number;
  /** Replaces the process IDs that a standalone node reports; `null` leaves them unchanged. */
  readonly nodeName: string | null;
}

const PROCESS_NAME = /"(#PID<[\d.]+>)"/g;

/**
 * Validates a `/topic` response by the same rules as `--metadata`, and adds a timestamp and the purge points.
 * @throws InvalidInputError with the location of the invalid value.
 */
export function topicText(name: string, response: TopicResponse): TopicText {
  const { source, purgePoints, takenAt, nodeName } = response;
  const bodyText = decodeUtf8(source, response.body).trim();
  // A topic name cannot look like a process ID, so every match is a replica name.
  const text =
    nodeName === null ? bodyText : bodyText.replace(PROCESS_NAME, () => JSON.stringify(nodeName));
  const root = parseJson(source, text).object(
    'a /topic response, an object with "name" and "ranges"',
  );
  if (root.field('name').value !== name) {
    throw root.field('name').error(JSON.stringify(name));
  }
  const { segments, foreign } = readTopics([root], new Map());
  refuseOverlaps(segments);
  const processNames = new Set([...text.matchAll(PROCESS_NAME)].map(([, node = '']) => node));
  const fullText = purgePoints?.size ? withPurgePoints(root, purgePoints) : text;
  return {
    name,
    // Prepend the key as text, so that the node's numbers are preserved exactly.
    text: root.has('taken_at') ? fullText : `{"taken_at":${takenAt},${fullText.slice(1)}`,
    takenAt,
    segments: segments.length + foreign.length,
    heads: headsOf(segments),
    processNames: [...processNames],
  };
}

function withPurgePoints(topic: JsonNode, purgePoints: PurgePoints): string {
  const ranges = [...topic.field('ranges').elements('an array of ranges')].map((range) => {
    const seq = range.field('seq').nullable((number) => number.u64());
    const start = seq === null ? undefined : purgePoints.get(seq);
    return start === undefined ? range.value : { ...(range.value as object), logical_start: start };
  });
  // `stringify` never returns `undefined` for an object.
  return stringify({ ...(topic.value as object), ranges }) as string;
}

function headsOf(segments: readonly PlacedSegment[]): RangeHeads {
  const heads = new Map<bigint, bigint>();
  for (const { entry } of segments) {
    const head = heads.get(entry.range);
    const progress = 2n * entry.segment + (entry.state === 'sealed' ? 1n : 0n);
    if (head === undefined || progress > head) heads.set(entry.range, progress);
  }
  return heads;
}

/**
 * Returns the topics of a metadata file that are missing from `others` or older there.
 * @throws InvalidInputError if `text` is not valid metadata.
 */
export function topicsAhead(
  source: string,
  text: Uint8Array,
  others: readonly TopicText[],
): string[] {
  const byName = new Map(others.map(({ name, heads }) => [name, heads]));
  const ahead: string[] = [];
  for (const topic of topicsOf(source, text)) {
    const name = topic.field('name').text("the topic's name");
    const otherHeads = byName.get(name);
    const heads = headsOf(readTopics([topic], new Map()).segments);
    const isAhead = [...heads].some(([range, head]) => head > (otherHeads?.get(range) ?? head));
    if (!otherHeads || isAhead) ahead.push(name);
  }
  return ahead;
}

/**
 * Serializes a `--metadata` file. `topics` must remain the only key, so that the file can be parsed
 * one topic at a time.
 */
export function* metadataPieces(topics: Iterable<TopicText>): Generator<string> {
  let front = '{"topics":[\n';
  for (const { text } of topics) {
    yield front + text;
    front = ',\n';
  }
  yield front === ',\n' ? '\n]}\n' : '{"topics":[]}\n';
}
