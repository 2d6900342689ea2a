import { stringify } from 'lossless-json';
import { addTo } from '../../basics/lists.js';
import { parseJson, type JsonNode } from '../json-node.js';
import { decodeUtf8 } from '../document-text.js';

/** The names in what the dashboard's `/metrics` answers. @throws InvalidInputError for another text. */
export function topicNames(source: string, body: Uint8Array): string[] {
  return namesIn(parseJson(source, decodeUtf8(source, body)));
}

function namesIn(root: JsonNode): string[] {
  const topics = root.field('topics').elements("a node's list of topics");
  return [...topics].map((topic) => topic.field('name').text("the topic's name"));
}

/** A part of a list that the console gives page by page. */
export interface ConsolePage<Item> {
  readonly items: readonly Item[];
  /** Gives the next page; `null` behind the last. */
  readonly nextToken: string | null;
  /** When the console looked at the control plane; `null` if it could not, or only at an older state. */
  readonly sampledAt: string | null;
}

export function topicsPage(source: string, body: Uint8Array): ConsolePage<string> {
  const root = parseJson(source, decodeUtf8(source, body));
  return { items: namesIn(root), ...pageFacts(root) };
}

export function segmentsPage(source: string, body: Uint8Array): ConsolePage<JsonNode> {
  const root = parseJson(source, decodeUtf8(source, body));
  const items = [...root.field('segments').elements('an array of segments')];
  return { items, ...pageFacts(root) };
}

function pageFacts(root: JsonNode): Pick<ConsolePage<never>, 'nextToken' | 'sampledAt'> {
  const token = root.field('next_page_token').value;
  const sampledAt = root.field('sampled_at').value;
  const isStale = root.field('stale').value === true || root.field('complete').value === false;
  return {
    nextToken: typeof token === 'string' && token !== '' ? token : null,
    sampledAt: typeof sampledAt === 'string' && !isStale ? sampledAt : null,
  };
}

const SAME_KEYS = ['state', 'start_offset', 'length', 'byte_size', 'primary', 'replica_set'];

/** What `/topic` would answer, of the segments that the console lists. */
export function topicOfSegments(name: string, segments: readonly JsonNode[]): string {
  const ranges = new Map<bigint, object[]>();
  for (const segment of segments) {
    const range = segment.field('range').u64();

    const fields: Record<string, unknown> = { seq: segment.field('segment').value };
    for (const key of SAME_KEYS) fields[key] = segment.field(key).value ?? null;
    addTo(ranges, range, fields);
  }
  const rangeList = [...ranges].map(([seq, of]) => ({ seq, segments: of }));
  // An object always has a text.
  return stringify({ name, ranges: rangeList }) as string;
}
