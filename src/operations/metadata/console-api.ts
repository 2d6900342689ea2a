import type { JsonNode } from '../../control-plane/json-node.js';
import {
  segmentsPage,
  topicOfSegments,
  topicsPage,
  type ConsolePage,
} from '../../control-plane/node-api/lists.js';
import type { Session } from './session.js';
import type { TopicReading, TopicSource } from './topic-source.js';

/** The server's maximum page size. */
const PAGE_SIZE = 1000;
/** Maximum number of attempts to read a consistent set of pages. */
const MAX_READ_ATTEMPTS = 5;
const PAUSE_MS = 200;

type Pages<Item> =
  | { readonly kind: 'pages'; readonly pages: readonly ConsolePage<Item>[] }
  | { readonly kind: 'not_found' }
  | { readonly kind: 'broken' };

/**
 * Reads topics from the console API, for releases whose dashboard no longer serves them. Results
 * are paginated, and the metadata can change between pages.
 */
export class ConsoleApi implements TopicSource {
  readonly #url: string;
  readonly #session: Session;
  readonly #sleep: (ms: number) => Promise<void>;

  constructor(url: string, session: Session, sleep: (ms: number) => Promise<void>) {
    this.#url = `${url}/api/v1/topics`;
    this.#session = session;
    this.#sleep = sleep;
  }

  async names(): Promise<string[]> {
    const paging = await this.#pages(this.#url, PAGE_SIZE, topicsPage);
    if (paging.kind === 'not_found') throw this.#session.refused(this.#url, { kind: 'not_found' });
    // Without a sample time, the console has not reached the control plane, so its list is empty or
    // stale.
    if (paging.kind === 'broken' || paging.pages.some(({ sampledAt }) => sampledAt === null)) {
      throw this.#session.refused(this.#url, { kind: 'unavailable' });
    }
    return [...new Set(paging.pages.flatMap(({ items }) => items))];
  }

  async read(name: string): Promise<TopicReading> {
    let previousText: string | null = null;
    for (let reading = 0; reading < MAX_READ_ATTEMPTS; reading++) {
      if (reading > 0) await this.#sleep(PAUSE_MS);
      // The server fails a page that ends at a foreign segment ID, so vary the page size.
      const paging = await this.#pages(this.urlOf(name), PAGE_SIZE - 7 * reading, segmentsPage);
      if (paging.kind === 'not_found') return { kind: 'absent' };
      if (paging.kind === 'broken') continue;
      const times = new Set(paging.pages.map(({ sampledAt }) => sampledAt));
      if (times.has(null)) continue;
      const segments = paging.pages.flatMap(({ items }): readonly JsonNode[] => items);
      const text = topicOfSegments(name, segments);
      // Segment state is monotonic, so two identical reads form a consistent snapshot.
      if (times.size === 1 || text === previousText)
        return { kind: 'topic', body: Buffer.from(text) };
      previousText = text;
    }
    return { kind: 'restless' };
  }

  urlOf(name: string): string {
    return `${this.#url}/${encodeURIComponent(name)}/segments`;
  }

  async #pages<Item>(
    url: string,
    size: number,
    parse: (source: string, body: Uint8Array) => ConsolePage<Item>,
  ): Promise<Pages<Item>> {
    const pages: ConsolePage<Item>[] = [];
    const tokens = new Set<string>();
    for (let token: string | null = ''; token !== null;) {
      if (tokens.has(token)) return { kind: 'broken' };
      tokens.add(token);
      const tokenQuery = token === '' ? '' : `&page_token=${encodeURIComponent(token)}`;
      const reply = await this.#session.get(`${url}?page_size=${size}${tokenQuery}`);
      if (reply.kind === 'refused') {
        const { refusal } = reply;
        if (refusal.kind === 'not_found') return { kind: 'not_found' };
        if (refusal.kind === 'other' && refusal.status === 500) return { kind: 'broken' };
        throw this.#session.refused(url, refusal);
      }
      const page = parse(url, reply.body);
      pages.push(page);
      token = page.nextToken;
    }
    return { kind: 'pages', pages };
  }
}
