/*
 * Only a diagnosis tells anyone to stop a node. Any other message sees one volume, so it cannot know whether the
 * peers can spare that node. Example: n3 is down, and n2 has an overrun. Stopping n2 to settle it would end the
 * majority, and with it all writes. Such a message states its fact, and adds the sentence below.
 */

/** Has no final period, like the errors that it ends. */
export const BEFORE_A_STOP =
  'Before you stop a node, run "malachi diagnose" on all volumes: a stop can end the majority';

/** The risk of the override where no running node can be detected. Has no final period either. */
export const ASSUME_STOPPED_RISK =
  'a change can destroy the records of a running node. Only if the node is stopped, add --assume-stopped';

/** Follows the finding that files changed unexpectedly. */
export const RETRY_IF_CHANGED = `run the command again. If the error recurs, a node may be running. ${BEFORE_A_STOP}`;

/** Precedes the question of a prompt. A node on another host, as with NFS, cannot be detected. */
export const ONLY_STOPPED_NODES = `Only the copies of stopped nodes may change. ${BEFORE_A_STOP}.`;
