import { topicText, type TopicText } from '../../control-plane/node-api/topic-text.js';
import { InvalidInputError } from '../../errors.js';
import { nearest } from '../../basics/nearest.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { withProgress, type Progress } from '../../engine/runtime/progress.js';
import {
  listTopics,
  readPurgePoints,
  readTopic,
  requireCurrentMetadata,
  topicPath,
} from './node-routes.js';
import { Session, type SessionOptions } from './session.js';

export interface MetadataRequest extends SessionOptions {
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
  /** If false, the node can report neither whether it is cut off nor its purge points. */
  readonly checkedForIsolation: boolean;
}

/** Maximum attempts to fetch a topic that is listed but unreadable. */
const MAX_ROUNDS = 4;
const PAUSE_MS = 1000;

/**
 * Fetches the metadata of all topics from one node. Handles concurrent topic creation and deletion.
 *
 * @throws StorageError if the node does not respond, is not ready or is cut off from its peers.
 * @throws InvalidInputError if the node rejects the request.
 */
export async function fetchMetadata(
  request: MetadataRequest,
  progress?: Progress,
): Promise<FetchedMetadata> {
  const session = request.session ?? new Session(request);
  try {
    const names = await listTopics(session);
    const hasConsole = await requireCurrentMetadata(session);
    const fetched = await new TopicFetcher(session, hasConsole, request, progress).fetchAll(names);
    // The rate limit can stretch the fetch to minutes, in which the node may have been cut off.
    if (hasConsole) await requireCurrentMetadata(session);
    return { ...fetched, checkedForIsolation: hasConsole };
  } finally {
    if (!request.session) await session.close();
  }
}

class TopicFetcher {
  readonly #session: Session;
  readonly #hasConsole: boolean;
  readonly #request: MetadataRequest;
  readonly #progress: Progress | undefined;
  readonly #topics = new Map<string, TopicText>();
  readonly #errors = new Map<string, Problem>();

  constructor(
    session: Session,
    hasConsole: boolean,
    request: MetadataRequest,
    progress: Progress | undefined,
  ) {
    this.#session = session;
    this.#hasConsole = hasConsole;
    this.#request = request;
    this.#progress = progress;
  }

  /** @param listing the initial topic list. */
  async fetchAll(listing: readonly string[]): Promise<Pick<FetchedMetadata, 'topics' | 'errors'>> {
    let names = this.#select(listing);
    for (let round = 1; ; round++) {
      const backlog = names.filter((name) => !this.#topics.has(name) && !this.#errors.has(name));
      if (round > 1 && backlog.length === 0) break;
      const absent = await withProgress(this.#progress, backlog.length, 'topics', () =>
        this.#fetch(backlog),
      );
      if (round >= MAX_ROUNDS) for (const name of absent) this.#giveUp(name);
      else if (absent.length > 0) await this.#request.sleep(PAUSE_MS);
      // List again to detect topics that were created or deleted during the fetch.
      names = this.#select(await listTopics(this.#session));
    }
    const errors = names.flatMap((name) => this.#errors.get(name) ?? []);
    return { topics: names.flatMap((name) => this.#topics.get(name) ?? []), errors };
  }

  /** @returns the topics that the node did not return in this round. */
  async #fetch(names: readonly string[]): Promise<string[]> {
    const absent: string[] = [];
    for (const name of names) {
      if (!(await this.#fetchTopic(name))) absent.push(name);
      this.#progress?.advance(1);
    }
    return absent;
  }

  /** @returns whether the node returned the topic. */
  async #fetchTopic(name: string): Promise<boolean> {
    const { nodeName, now } = this.#request;
    const takenAt = now();
    const body = await readTopic(this.#session, name);
    if (body === null) return false;
    const purgePoints = this.#hasConsole
      ? await readPurgePoints(this.#session, name)
      : new Map<bigint, bigint>();
    if (purgePoints === null) return false;

    const source = this.#session.urlOf(topicPath(name));
    try {
      this.#topics.set(name, topicText(name, { source, body, purgePoints, takenAt, nodeName }));
    } catch (error) {
      if (!(error instanceof InvalidInputError)) throw error;
      this.#errors.set(name, { path: name, code: error.code, message: error.message, exitCode: 1 });
    }
    return true;
  }

  #giveUp(name: string): void {
    const message = `${this.#session.urlOf(topicPath(name))}: the node lists this topic but did not return its segments. Retry or use another node`;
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
