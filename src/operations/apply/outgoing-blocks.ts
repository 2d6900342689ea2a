/* The bytes that a host needs for its part of a plan, from the plan's data and from other hosts. */
import { itemAt } from '../../basics/lists.js';
import { StorageError, isMediaErrorCode } from '../../errors.js';
import {
  blocksOf,
  partsToSend,
  type Block,
  type SourceRange,
} from '../../policy/advice/plan/copy-files.js';
import { BLOCK_BYTES } from '../../policy/advice/plan/plan.js';
import { protocolError } from '../../remote/transport/frames.js';
import { hostProblem } from '../../remote/transport/hosts.js';
import { relay } from '../../remote/transport/relay.js';
import type { BlockReader } from '../plan/block-file.js';
import type { CheckedHost } from './check-hosts.js';
import { readProcedure } from '../../remote/agent/handlers.js';

/** In the order in which the host writes them. */
export function pendingParts({ untouched, raftProgress, body }: CheckedHost) {
  const needsRaft = raftProgress === 'before' || raftProgress === 'swapping';
  const raftFiles = needsRaft ? (body.plan.raft?.after?.files ?? []) : [];
  return [...untouched.flatMap(partsToSend), ...raftFiles.flatMap(blocksOf)];
}

export function isBlock(part: Block | SourceRange): part is Block {
  return 'sha256' in part;
}

/** The receiver verifies each file. */
export async function* outgoingBlocks(
  target: CheckedHost,
  hosts: readonly CheckedHost[],
  store: BlockReader,
): AsyncGenerator<Uint8Array> {
  const parts = pendingParts(target);
  const ranges = parts.flatMap((part) => (isBlock(part) ? [] : part));
  const received = readInOrder(ranges, hosts);
  try {
    for (const part of parts) {
      if (isBlock(part)) yield store.read(part);
      for (let at = 0; !isBlock(part) && at < part.bytes; at += BLOCK_BYTES) {
        const block = await received.next();
        if (block.done === true) throw protocolError('fewer blocks than were requested');
        yield block.value;
      }
    }
    await received.next();
  } finally {
    await received.return(undefined);
  }
}

/** Consecutive ranges from one host share a request. */
async function* readInOrder(ranges: readonly SourceRange[], hosts: readonly CheckedHost[]) {
  let start = 0;
  for (const [index, { node }] of ranges.entries()) {
    if (ranges[index + 1]?.node === node) continue;
    yield* readRanges(ranges.slice(start, index + 1), hosts);
    start = index + 1;
  }
}

async function* readRanges(ranges: readonly SourceRange[], hosts: readonly CheckedHost[]) {
  const { node } = itemAt(ranges, 0);
  const { host } = itemAt(
    hosts.filter((one) => one.host.target.node === node),
    0,
  );
  const files = ranges.map(({ path, name, position, bytes }) => ({
    path,
    name,
    ranges: [{ position, bytes }],
  }));
  try {
    yield* relay((transfer) => host.call(readProcedure, { files }, transfer));
  } catch (error) {
    const { code, path, message } = hostProblem(host, error);
    throw new StorageError(
      isMediaErrorCode(code) ? 'ESOURCE' : code,
      path,
      `cannot copy from ${message}`,
    );
  }
}
