import { stringify } from 'lossless-json';
import { addTo } from '../../basics/lists.js';
import { parseJson, type JsonNode } from '../../json/json-node.js';
import { decodeUtf8 } from '../../json/document-text.js';
import { epochMsOfDate } from '../../basics/timestamp.js';

/**
 * Extracts the topic names from the dashboard's `/metrics` response.
 * @throws InvalidInputError if the response is malformed.
 */
export function topicNames(source: string, body: Uint8Array): string[] {
  return namesIn(parseJson(source, decodeUtf8(source, body)));
}

function namesIn(root: JsonNode): string[] {
  const topics = root.field('topics').elements("a node's list of topics");
  return [...topics].map((topic) => topic.field('name').text("the topic's name"));
}

/** One page of a paginated response from the console API. */
export interface ConsolePage<Item> {
  readonly items: readonly Item[];
  /** Token for the next page; `null` on the last page. */
  readonly nextToken: string | null;
  /** When the console sampled the control plane; `null` if the data is stale or incomplete. */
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
/** The console has dates for these keys, and `/topic` has milliseconds. They reveal a reused segment name. */
const TIME_KEYS = ['opened_at', 'sealed_at'];

/** Converts the console's segment list to an equivalent `/topic` response. */
export function topicOfSegments(name: string, segments: readonly JsonNode[]): string {
  const ranges = new Map<bigint, object[]>();
  for (const segment of segments) {
    const range = segment.field('range').u64();

    const fields: Record<string, unknown> = { seq: segment.field('segment').value };
    for (const key of SAME_KEYS) fields[key] = segment.field(key).value ?? null;
    for (const key of TIME_KEYS) {
      const time = epochMsOfDate(segment.field(key).value);
      if (time !== null) fields[key] = time;
    }
    // Omitting the time in silence would disable the check for a reused name.
    const hasSealTime = (segment.field('sealed_at').value ?? null) !== null;
    if (hasSealTime && !('sealed_at' in fields)) fields['is_time_unreadable'] = true;
    addTo(ranges, range, fields);
  }
  const rangeList = [...ranges].map(([seq, of]) => ({ seq, segments: of }));
  // `stringify` never returns `undefined` for an object.
  return stringify({ name, ranges: rangeList }) as string;
}
