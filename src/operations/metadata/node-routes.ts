/* The routes from which a snapshot is read. Those below `/api/v1` need 0.30.0 with its console enabled. */
import { rangesPage, topicNames, type PurgePoints } from '../../control-plane/node-api/lists.js';
import { metadataStateIn } from '../../control-plane/node-api/serving.js';
import { hasCode, StorageError } from '../../errors.js';
import { RETRYABLE_CODES } from '../../network/network.js';
import { blockedRouteError, notNodeError, outdatedNodeError } from './refusal-errors.js';
import type { Session } from './session.js';

const STREAM_PATH = '/api/v1/stream';
/** The server's maximum. */
const PAGE_SIZE = 1000;

/** @throws MalachiError on failure, or if the list may be incomplete. */
export async function listTopics(session: Session): Promise<string[]> {
  // A node that is still starting returns an incomplete list.
  await session.requireReady();
  const reply = await session.get('/metrics');
  if (reply.kind === 'refused') throw session.errorOf(reply);
  return topicNames(reply.url, reply.body);
}

/**
 * A node that is cut off from its peers stays ready, and serves its old metadata. After a failover,
 * the former primary thus lists its segment as active, which hides its own overrun.
 *
 * @returns false if the node lacks the routes below `/api/v1`, and so cannot tell.
 * @throws StorageError if the node has those routes, and does not confirm that its metadata is current.
 */
export async function requireCurrentMetadata(session: Session): Promise<boolean> {
  const reply = await session
    .get(STREAM_PATH, 'optional', (events) => metadataStateIn(events) !== null)
    .catch((error: unknown) => {
      if (!(error instanceof StorageError) || !hasCode(...RETRYABLE_CODES)(error)) throw error;
      throw noVerdictError(error.path, error.code);
    });
  if (reply.kind === 'refused') {
    if (reply.refusal.kind === 'not_found') return false;
    // The other routes have answered, so the URL is that of a node.
    if (reply.refusal.kind === 'other') throw blockedRouteError(reply.url, reply.refusal.status);
    throw session.errorOf(reply);
  }

  const state = metadataStateIn(reply.body);
  if (state === null) throw noVerdictError(reply.url, 'ECONNRESET');
  if (state !== 'current') throw outdatedNodeError(session.urlOf(''), state);
  return true;
}

function noVerdictError(url: string, code: string): StorageError {
  const message = `${url}: the node did not report whether its metadata is current. Retry or use another node. A proxy must not buffer this event stream`;
  return new StorageError(code, url, message);
}

export function topicPath(name: string): string {
  return `/topic?name=${encodeURIComponent(name)}`;
}

/** @returns the topic at one moment; `null` if it does not exist, or the node cannot serve it now. */
export async function readTopic(session: Session, name: string): Promise<Uint8Array | null> {
  const reply = await session.get(topicPath(name));
  if (reply.kind === 'answer') return isTruncated(reply.body) ? null : reply.body;
  if (reply.refusal.kind === 'not_found') return null;
  throw session.errorOf(reply);
}

/** A response without a length ends when the connection closes, so an early close raises no error. */
function isTruncated(body: Uint8Array): boolean {
  return Buffer.from(body.subarray(-8)).toString('latin1').trimEnd().at(-1) !== '}';
}

/** @returns `null` if the topic was deleted, or is newer than the console's sample of the metadata. */
export async function readPurgePoints(session: Session, name: string): Promise<PurgePoints | null> {
  const path = `/api/v1/topics/${encodeURIComponent(name)}/ranges?page_size=${PAGE_SIZE}`;
  const purgePoints = new Map<bigint, bigint>();
  const usedTokens = new Set<string>();

  for (let query = ''; ;) {
    const reply = await session.get(path + query, 'optional');
    if (reply.kind === 'refused') {
      if (reply.refusal.kind === 'unknown_topic') return null;
      if (reply.refusal.kind === 'not_found') return purgePoints;
      throw session.errorOf(reply);
    }

    const page = rangesPage(reply.url, reply.body);
    for (const [range, start] of page.purgePoints) purgePoints.set(range, start);
    if (page.nextToken === null) return purgePoints;
    if (usedTokens.has(page.nextToken)) throw notNodeError(reply.url, 'a page that repeats');
    usedTokens.add(page.nextToken);
    query = `&page_token=${encodeURIComponent(page.nextToken)}`;
  }
}
