import { topicText, type TopicText } from '../../control-plane/node-api/topic-text.js';
import { InvalidInputError, MalachiError } from '../../errors.js';
import { nearest } from '../../basics/nearest.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { withProgress, type Progress } from '../../engine/runtime/progress.js';
import { Session, type LoginOptions } from './session.js';
import type { TopicSource, TopicReading } from './topic-source.js';
import {
  topicNames,
  segmentsPage,
  topicOfSegments,
  topicsPage,
  type ConsolePage,
} from '../../control-plane/node-api/lists.js';
import type { JsonNode } from '../../json/json-node.js';

export interface MetadataRequest extends LoginOptions {
  /** A node's dashboard URL, including any proxy path prefix, without a trailing slash. */
  readonly url: string;
  /** Topics to fetch; empty selects all topics. */
  readonly topics: readonly string[];
  /** Overrides the replica name that a standalone node reports. */
  readonly nodeName: string | null;
  /** Returns epoch milliseconds. */
  readonly now: () => number;
  /** A session that the caller closes. By default, the fetch has its own. */
  readonly session?: Session;
}

export interface FetchedMetadata {
  /** One consistent snapshot per topic, in the order listed by the node. */
  readonly topics: readonly TopicText[];
  /** Topics that could not be fetched. Any error means that the metadata is incomplete. */
  readonly errors: readonly Problem[];
}

/** Maximum attempts to fetch a topic that is listed but unreadable. */
const MAX_ROUNDS = 4;
const PAUSE_MS = 1000;

/**
 * Fetches the metadata of all topics from one node. Handles concurrent topic creation and deletion.
 *
 * @throws StorageError if the node does not respond or is not ready.
 * @throws InvalidInputError if the node rejects the request.
 */
export async function fetchMetadata(
  request: MetadataRequest,
  progress?: Progress,
): Promise<FetchedMetadata> {
  const session = request.session ?? createSession(request);
  try {
    const { source, names } = await sourceOf(endpointsOf(request.url), session, request);
    return await new TopicFetcher(source, request, progress).fetchAll(names);
  } finally {
    if (!request.session) await session.close();
  }
}

/** Sends nothing: the session logs in when it first needs a token. */
export function createSession(request: MetadataRequest): Session {
  return new Session(endpointsOf(request.url).dashboard, request);
}

interface Endpoints {
  readonly dashboard: string;
  readonly console: string;
}

/** Derives both endpoints from a default port. With any other port, both use the given URL. */
function endpointsOf(url: string): Endpoints {
  const { port } = new URL(url);
  const at = (other: string): string => {
    const address = new URL(url);
    address.port = other;
    return address.href.replace(/\/$/, '');
  };
  return port === '4041' || port === '4042'
    ? { dashboard: at('4041'), console: at('4042') }
    : { dashboard: url, console: url };
}

/** Error codes that trigger the fallback from the dashboard to the console API. */
const WITHOUT_DASHBOARD = ['ENOTNODE', 'EROLE', 'EINVALID', 'ECONNREFUSED'];

async function sourceOf(
  endpoints: Endpoints,
  session: Session,
  { sleep }: MetadataRequest,
): Promise<{ readonly source: TopicSource; readonly names: readonly string[] }> {
  const dashboard = new Dashboard(endpoints.dashboard, session);
  try {
    return { source: dashboard, names: await dashboard.names() };
  } catch (error) {
    if (!(error instanceof MalachiError) || !WITHOUT_DASHBOARD.includes(error.code)) throw error;
    const other = new ConsoleApi(endpoints.console, session, sleep);
    try {
      return { source: other, names: await other.names() };
    } catch (second) {
      // If the console is also unavailable, report the original dashboard error.
      const isNone = second instanceof MalachiError && WITHOUT_DASHBOARD.includes(second.code);
      throw isNone ? error : second;
    }
  }
}

class TopicFetcher {
  readonly #source: TopicSource;
  readonly #request: MetadataRequest;
  readonly #progress: Progress | undefined;
  readonly #topics = new Map<string, TopicText>();
  readonly #errors = new Map<string, Problem>();

  constructor(source: TopicSource, request: MetadataRequest, progress: Progress | undefined) {
    this.#source = source;
    this.#request = request;
    this.#progress = progress;
  }

  /** @param listing the initial topic list. */
  async fetchAll(listing: readonly string[]): Promise<FetchedMetadata> {
    let names = this.#select(listing);
    for (let round = 1; ; round++) {
      const backlog = names.filter((name) => !this.#topics.has(name) && !this.#errors.has(name));
      if (round > 1 && backlog.length === 0) break;
      const absent = await withProgress(this.#progress, backlog.length, 'topics', () =>
        this.#fetch(backlog),
      );
      if (round >= MAX_ROUNDS) for (const name of absent) this.#fail(name, NO_SEGMENTS_MESSAGE);
      else if (absent.length > 0) await this.#request.sleep(PAUSE_MS);
      // List again to detect topics that were created or deleted during the fetch.
      names = this.#select(await this.#source.names());
    }
    const errors = names.flatMap((name) => this.#errors.get(name) ?? []);
    return { topics: names.flatMap((name) => this.#topics.get(name) ?? []), errors };
  }

  /** @returns the topics that the node did not return in this round. */
  async #fetch(names: readonly string[]): Promise<string[]> {
    const absent: string[] = [];
    for (const name of names) {
      const takenAt = this.#request.now();
      const reading = await this.#source.read(name);
      if (reading.kind === 'restless') this.#fail(name, UNSTABLE_MESSAGE);
      else if (reading.kind === 'absent' || isTruncated(reading.body)) absent.push(name);
      else this.#keep(name, reading.body, takenAt);
      this.#progress?.advance(1);
    }
    return absent;
  }

  #keep(name: string, body: Uint8Array, takenAt: number): void {
    const source = this.#source.urlOf(name);
    const { nodeName } = this.#request;
    try {
      this.#topics.set(name, topicText(name, { source, body, takenAt, nodeName }));
    } catch (error) {
      if (!(error instanceof InvalidInputError)) throw error;
      this.#errors.set(name, { path: name, code: error.code, message: error.message, exitCode: 1 });
    }
  }

  #fail(name: string, reason: string): void {
    const message = `${this.#source.urlOf(name)}: ${reason}`;
    this.#errors.set(name, { path: name, code: 'ENOTOPIC', message, exitCode: 1 });
  }

  #select(listing: readonly string[]): readonly string[] {
    const { topics } = this.#request;
    const unknownTopic = topics.find((name) => !listing.includes(name));
    if (unknownTopic === undefined) return topics.length === 0 ? listing : [...new Set(topics)];
    const near = nearest(unknownTopic, listing);
    const hint = near === null ? '' : `: did you mean ${near}?`;
    throw new InvalidInputError(
      `--topic: expected a topic of this node, found ${JSON.stringify(unknownTopic)}${hint}`,
    );
  }
}

/**
 * Detects a truncated body. The node ends each response by closing the connection, so an early
 * close raises no error.
 */
function isTruncated(body: Uint8Array): boolean {
  return Buffer.from(body.subarray(-8)).toString('latin1').trimEnd().at(-1) !== '}';
}

const NO_SEGMENTS_MESSAGE =
  'the node lists this topic but did not return its segments. Retry or use another node';
const UNSTABLE_MESSAGE =
  'the segments changed during every read attempt. Retry when write traffic is lower';

/** Reads topics from a node's dashboard, which returns each topic as an atomic snapshot. */
class Dashboard implements TopicSource {
  readonly #url: string;
  readonly #session: Session;

  constructor(url: string, session: Session) {
    this.#url = url;
    this.#session = session;
  }

  async names(): Promise<string[]> {
    // A node that is still starting returns an incomplete topic list.
    await this.#requireReady();
    const url = `${this.#url}/metrics`;
    const reply = await this.#session.get(url);
    if (reply.kind === 'refused') throw this.#session.refused(url, reply.refusal);
    return topicNames(url, reply.body);
  }

  async read(name: string): Promise<TopicReading> {
    const url = this.urlOf(name);
    const reply = await this.#session.get(url);
    if (reply.kind === 'answer') return { kind: 'topic', body: reply.body };
    if (reply.refusal.kind === 'not_found') return { kind: 'absent' };
    throw this.#session.refused(url, reply.refusal);
  }

  urlOf(name: string): string {
    return `${this.#url}/topic?name=${encodeURIComponent(name)}`;
  }

  async #requireReady(): Promise<void> {
    const url = `${this.#url}/ready`;
    const reply = await this.#session.get(url, true);
    if (reply.kind === 'refused' && reply.refusal.kind === 'unavailable') {
      throw this.#session.refused(url, reply.refusal);
    }
  }
}

/** The server's maximum page size. */
const PAGE_SIZE = 1000;
/** Maximum number of attempts to read a consistent set of pages. */
const MAX_READ_ATTEMPTS = 5;
const CONSOLE_PAUSE_MS = 200;

type Pages<Item> =
  | { readonly kind: 'pages'; readonly pages: readonly ConsolePage<Item>[] }
  | { readonly kind: 'not_found' }
  | { readonly kind: 'broken' };

/**
 * Reads topics from the console API, for releases whose dashboard no longer serves them. Results
 * are paginated, and the metadata can change between pages.
 */
class ConsoleApi implements TopicSource {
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
      if (reading > 0) await this.#sleep(CONSOLE_PAUSE_MS);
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
