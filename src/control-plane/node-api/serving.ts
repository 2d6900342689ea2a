/* Reads a node's verdict on its own metadata from the server-sent events of `/api/v1/stream`. */
import { isObject } from '../../json/json-node.js';
import { objectIn } from './lenient-json.js';

/**
 * - `current`: the node has recently read all metadata from a Raft majority
 * - `isolated`: its last such read is over 10 seconds old
 * - `unread`: it has never read a part of the metadata, or its broker did not answer the check
 */
export type MetadataState = 'current' | 'isolated' | 'unread';

const DATA_FIELD = 'data:';

/** @returns `null` if the events so far have no verdict. */
export function metadataStateIn(events: Uint8Array): MetadataState | null {
  // The last line is incomplete.
  const lines = new TextDecoder().decode(events).split('\n').slice(0, -1);
  for (const line of lines.filter((one) => one.startsWith(DATA_FIELD))) {
    const serving = objectIn(line.slice(DATA_FIELD.length))?.['serving'];
    if (isObject(serving) && Array.isArray(serving['failing'])) return stateOf(serving['failing']);
  }
  return null;
}

/** The other checks also fail on a node with current metadata, for example while one of its peers is down. */
function stateOf(failingChecks: readonly unknown[]): MetadataState {
  if (failingChecks.includes('metadata_read')) return 'unread';
  return failingChecks.includes('control_plane') ? 'isolated' : 'current';
}
