/* Makes every node's Raft directory readable on the controller. Copies are private to their owner. */
import { join } from 'node:path';
import { DATA_LOSS } from '../../basics/next-command.js';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import type { Disk } from '../../disk/disk.js';
import { requireFreeSpace, writeFully } from '../../disk/durable.js';
import { removeTree } from '../../disk/tree.js';
import {
  MultipleErrors,
  RefusedError,
  StorageError,
  isMediaError,
  unlessMissing,
} from '../../errors.js';
import { blocksOf } from '../../policy/advice/plan/copy-files.js';
import type { Responses } from '../../remote/messages.js';
import { raftTree, validated } from '../../remote/plan-schema.js';
import { receiveBlock } from '../../remote/readable-parts.js';
import { digestAt, readTree, treeDigest, unreadableIn } from '../../engine/raft/raft-tree.js';
import { holesText } from '../../engine/runtime/bad-sectors.js';
import type { RaftTree, UnreadableFile } from '../../policy/advice/plan/plan.js';
import { decodeJson, protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost, openHosts } from '../../remote/transport/hosts.js';
import type { ClusterRequest } from '../hosts/survey-hosts.js';
import { sumOf } from '../../basics/lists.js';
import { ROOT_USER } from '../../policy/nodes/start/assess-volumes.js';
import { raftProcedure } from '../../remote/agent/handlers.js';

export type FetchedRaft = Responses['raft'] & {
  readonly node: string;
  /** Where the controller can read the directory; `null` if the node has none. */
  readonly copy: string | null;
  readonly unreadable: readonly UnreadableFile[];
};

/** @throws MultipleErrors if a host fails or a node is running. */
export async function fetchRaft(
  controller: Controller,
  request: ClusterRequest,
  scratch: string,
): Promise<FetchedRaft[]> {
  const { failedHosts: failures = [] } = request;
  if (failures.length > 0) throw new MultipleErrors(failures.map(({ problem }) => problem));
  const nodes = request.nodes.filter(({ node }) => !request.without?.includes(node));
  const items = openHosts(controller, { ...request, nodes }).map((host) => ({ host }));
  const phase = { label: 'Reading the Raft state of' };
  const fetched = await onEveryHost(controller, phase, items, async ({ host }) => {
    const parent = join(scratch, `raft-${items.findIndex((one) => one.host === host)}`);
    try {
      const read = host.isRemote ? download(controller, host, parent) : locate(controller, host);
      return { node: host.target.node, ...(await read) };
    } catch (error) {
      if (!isMediaError(error) || error.path.startsWith(scratch)) throw error;
      const advice = `Repair the file system with fsck. ${DATA_LOSS}to rebuild without this node's entries, move its Raft directory out of ra/`;
      throw new StorageError(error.code, error.path, `${error.message}. ${advice}`);
    }
  });
  for (const { node, directory, unreadable } of fetched)
    for (const { path, holes } of unreadable)
      controller.note(
        `${node}: cannot read ${holesText(holes)} of ${join(directory, path)}. They count as corrupt. Check the disk for bad sectors.`,
      );
  // A replaced disk has no file that shows the node's user.
  const usual = fetched.find(({ digest }) => digest !== null)?.owner;
  return fetched.map((one) =>
    usual && !one.hasRoot && one.owner.ownerId === ROOT_USER ? { ...one, owner: usual } : one,
  );
}

async function locate({ disk }: Controller, host: Host) {
  const response = await host.call(raftProcedure, { sendsFiles: false });
  if (response.digest === null) return { ...response, copy: null, unreadable: [] };
  const tree = readTree(disk, response.directory);
  requireDigest(response, treeDigest(tree));
  return { ...response, copy: response.directory, unreadable: unreadableIn(tree) };
}

async function download({ disk, progress }: Controller, host: Host, parent: string) {
  const copy = join(parent, host.target.node);
  let writer: Generator<void, void, Uint8Array> | undefined;
  let unreadable: UnreadableFile[] = [];
  const restart = (): void => {
    writer?.return();
    writer = undefined;
    unlessMissing(() => removeTree(disk, parent));
    disk.makeDirectory(parent);
  };
  const receive = (bytes: Uint8Array): void => {
    progress?.advance(bytes.length);
    if (writer) {
      if (writer.next(bytes).done === true) throw protocolError('more blocks than were announced');
    } else {
      const tree = validated(raftTree, decodeJson(bytes), protocolError);
      unreadable = unreadableIn(tree);
      (writer = writeTree(disk, copy, tree)).next();
    }
  };
  restart();
  try {
    const response = await host.call(raftProcedure, { sendsFiles: true }, { receive, restart });
    requireDigest(response, digestAt(disk, copy));
    return { ...response, copy: response.digest === null ? null : copy, unreadable };
  } finally {
    writer?.return();
  }
}

function requireDigest({ directory, digest }: Responses['raft'], actual: string | null): void {
  if (actual === digest) return;
  throw new RefusedError(
    'EOUTDATED',
    `${directory} changed while it was read: ${RETRY_IF_CHANGED}`,
  );
}

/** Takes one block at each `next`, and ends at the first surplus block. */
function* writeTree(
  disk: Disk,
  root: string,
  { directories, files }: RaftTree,
): Generator<void, void, Uint8Array> {
  for (const path of ['', ...directories]) disk.makeDirectory(join(root, path));
  const bytes = sumOf(files, (file) => file.bytes);
  requireFreeSpace(disk, root, bytes, 'for the Raft state', 'write the plan to a larger disk');
  for (const file of files) {
    const fd = disk.open(join(root, file.path), 'create');
    try {
      for (const block of blocksOf(file))
        writeFully(disk, fd, yield* receiveBlock(block, file.holes), block.position);
    } finally {
      disk.close(fd);
    }
  }
  yield;
}
