/* The bytes that a host needs for its part of a plan, from the plan's data and from other hosts. */
import { itemAt } from '../../basics/lists.js';
import { StorageError } from '../../errors.js';
import {
  blocksOf,
  partsToSend,
  type Block,
  type SourceRange,
} from '../../policy/plan/copy-files.js';
import { hostProblem } from '../../remote/transport/hosts.js';
import { relay } from '../../remote/transport/relay.js';
import type { BlockReader } from '../plan/block-file.js';
import type { CheckedHost } from './check-hosts.js';

/** In the order in which the host writes them. */
export function pendingParts({ untouched, raftProgress, body }: CheckedHost) {
  const needsRaft = raftProgress === 'before' || raftProgress === 'swapping';
  const raftFiles = needsRaft ? (body.plan.raft?.after?.files ?? []) : [];
  return [...untouched.flatMap(partsToSend), ...raftFiles.flatMap(blocksOf)];
}

export function isBlock(part: Block | SourceRange): part is Block {
  return 'sha256' in part;
}

/** Consecutive ranges from one host share a request. The receiver verifies each file. */
export async function* outgoingBlocks(
  target: CheckedHost,
  hosts: readonly CheckedHost[],
  store: BlockReader,
): AsyncGenerator<Uint8Array> {
  let ranges: SourceRange[] = [];
  for (const part of pendingParts(target)) {
    if (ranges.length > 0 && (isBlock(part) || part.node !== ranges[0]?.node)) {
      yield* readRanges(ranges, hosts);
      ranges = [];
    }
    if (isBlock(part)) yield store.read(part);
    else ranges.push(part);
  }
  if (ranges.length > 0) yield* readRanges(ranges, hosts);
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
    yield* relay((transfer) => host.request('read', { files }, transfer));
  } catch (error) {
    const { code, path, message } = hostProblem(host, error);
    throw new StorageError(code, path, `cannot copy from ${message}`);
  }
}
