import { parseJson } from '../../json/json-node.js';
import { decodeUtf8 } from '../../json/document-text.js';

/**
 * Extracts the topic names from the dashboard's `/metrics` response.
 * @throws InvalidInputError if the response is malformed.
 */
export function topicNames(source: string, body: Uint8Array): string[] {
  const root = parseJson(source, decodeUtf8(source, body));
  const topics = root.field('topics').elements("a node's list of topics");
  return [...topics].map((topic) => topic.field('name').text("the topic's name"));
}

/** Maps the number of each purged range to the offset below which its records were purged. */
export type PurgePoints = ReadonlyMap<bigint, bigint>;

export interface RangesPage {
  readonly purgePoints: PurgePoints;
  /** `null` on the last page. */
  readonly nextToken: string | null;
}

/**
 * Reads one page of `/api/v1/topics/NAME/ranges`. A page that is marked stale counts too: a purge
 * point only grows, so an old one exempts no live record from the checks.
 *
 * @throws InvalidInputError if the response is malformed.
 */
export function rangesPage(source: string, body: Uint8Array): RangesPage {
  const root = parseJson(source, decodeUtf8(source, body));
  const purgePoints = new Map<bigint, bigint>();
  for (const range of root.field('ranges').elements('an array of ranges')) {
    // A range with a foreign ID has no number.
    const seq = range.field('range').nullable((number) => number.u64());
    const start = range.field('logical_start').u64();
    if (seq !== null && start > 0n) purgePoints.set(seq, start);
  }
  const token = root.field('next_page_token').value;
  return { purgePoints, nextToken: typeof token === 'string' && token !== '' ? token : null };
}
