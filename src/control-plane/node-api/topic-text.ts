import { refuseOverlaps } from '../offset-ranges.js';
import { parseJson } from '../json-node.js';
import { decodeUtf8 } from '../document-text.js';
import { readTopics, type PlacedSegment } from '../topic-answer.js';
import { topicsOf } from '../topic-texts.js';

/** What a node says of one topic, as it stands in a metadata file. */
export interface TopicText {
  readonly name: string;
  /** One object of JSON, every number as the node wrote it. */
  readonly text: string;
  /** When it was asked for, in milliseconds since the Unix epoch. */
  readonly takenAt: number;
  readonly segments: number;
  readonly heads: RangeHeads;
  /** Names that a node that runs alone gives its copies, `#PID<0.807.0>`. */
  readonly processNames: readonly string[];
}

/** The newest segment of each range, by their numbers. A range only ever gets newer ones. */
export type RangeHeads = ReadonlyMap<bigint, bigint>;

export interface TopicAnswer {
  /** Where it is from, for messages. */
  readonly source: string;
  readonly body: Uint8Array;
  readonly takenAt: number;
  /** What the copies of a node that runs alone are to be named, if not as it does. */
  readonly nodeName: string | null;
}

const PROCESS_NAME = /"(#PID<[\d.]+>)"/g;

/**
 * Takes a `/topic` answer as it is, if `--metadata` would.
 *
 * @throws InvalidInputError naming the place in it, what was expected and what was found.
 */
export function topicText(name: string, answer: TopicAnswer): TopicText {
  const { source, takenAt, nodeName } = answer;
  const bodyText = decodeUtf8(source, answer.body).trim();
  // No topic has such a name, so this is always a node.
  const text =
    nodeName === null ? bodyText : bodyText.replace(PROCESS_NAME, () => JSON.stringify(nodeName));
  const root = parseJson(source, text).object(
    'a /topic answer, an object with "name" and "ranges"',
  );
  if (root.field('name').value !== name) {
    throw root.field('name').error(JSON.stringify(name));
  }
  const { segments, foreign } = readTopics([root], new Map());
  refuseOverlaps(segments);
  const processNames = new Set([...text.matchAll(PROCESS_NAME)].map(([, node = '']) => node));
  return {
    name,
    // In front of what the node wrote, which stays as it is to the last digit.
    text: `{"taken_at":${takenAt},${text.slice(1)}`,
    takenAt,
    segments: segments.length + foreign.length,
    heads: headsOf(segments),
    processNames: [...processNames],
  };
}

function headsOf(segments: readonly PlacedSegment[]): RangeHeads {
  const heads = new Map<bigint, bigint>();
  for (const { entry } of segments) {
    const head = heads.get(entry.range);
    if (head === undefined || entry.segment > head) heads.set(entry.range, entry.segment);
  }
  return heads;
}

/**
 * The topics of a metadata file of which others know less: they are gone, or were older when they were taken.
 *
 * @throws InvalidInputError if it is none.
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
    const namesake = byName.get(name);
    const heads = headsOf(readTopics([topic], new Map()).segments);
    const isAhead = [...heads].some(([range, head]) => head > (namesake?.get(range) ?? head));
    if (!namesake || isAhead) ahead.push(name);
  }
  return ahead;
}

/** The document that `--metadata` takes. `topics` stays its only key, so that it can be read topic by topic. */
export function* metadataPieces(topics: Iterable<TopicText>): Generator<string> {
  let front = '{"topics":[\n';
  for (const { text } of topics) {
    yield front + text;
    front = ',\n';
  }
  yield front === ',\n' ? '\n]}\n' : '{"topics":[]}\n';
}
