/* Makes every node's Raft directory readable on the controller. Copies are private to their owner. */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { requireFreeSpace, writeFully } from '../../disk/durable.js';
import { removeTree } from '../../disk/tree.js';
import { MultipleErrors, RefusedError, unlessMissing } from '../../errors.js';
import { blocksOf } from '../../policy/plan/copy-files.js';
import type { Responses } from '../../remote/messages.js';
import { raftTree, validated } from '../../remote/plan-schema.js';
import { digestAt } from '../../engine/raft/raft-tree.js';
import { decodeJson, protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost, openHosts } from '../../remote/transport/hosts.js';
import { remainingFailures, type ClusterRequest } from './survey-hosts.js';
import { sumOf } from '../../basics/lists.js';
import { ROOT_USER } from '../../policy/start/assess-volumes.js';
import { raftProcedure } from '../../remote/agent/handlers.js';

export type FetchedRaft = Responses['raft'] & {
  readonly node: string;
  /** Where the controller can read the directory; `null` if the node has none. */
  readonly copy: string | null;
};

/** @throws MultipleErrors if a host fails or a node is running. */
export async function fetchRaft(
  controller: Controller,
  request: ClusterRequest,
  scratch: string,
): Promise<FetchedRaft[]> {
  const failures = remainingFailures(request);
  if (failures.length > 0) throw new MultipleErrors(failures.map(({ problem }) => problem));
  const nodes = request.nodes.filter(({ node }) => !request.without?.includes(node));
  const items = openHosts(controller, { ...request, nodes }).map((host) => ({ host }));
  const phase = { label: 'Reading the Raft state of' };
  const fetched = await onEveryHost(controller, phase, items, async ({ host }) => {
    const { node } = host.target;
    if (host.isRemote)
      return {
        node,
        ...(await download(
          controller,
          host,
          join(scratch, `raft-${items.findIndex((one) => one.host === host)}`),
        )),
      };
    const response = await host.call(raftProcedure, { sendsFiles: false });
    return { node, ...response, copy: response.digest === null ? null : response.directory };
  });
  // A replaced disk has no file that shows the node's user.
  const usual = fetched.find(({ digest }) => digest !== null)?.owner;
  return fetched.map((one) =>
    usual && !one.hasRoot && one.owner.ownerId === ROOT_USER ? { ...one, owner: usual } : one,
  );
}

async function download({ disk, progress }: Controller, host: Host, parent: string) {
  const copy = join(parent, host.target.node);
  let writer: Generator<void, void, Uint8Array> | undefined;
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
    } else (writer = writeTree(disk, copy, bytes)).next();
  };
  restart();
  try {
    const response = await host.call(raftProcedure, { sendsFiles: true }, { receive, restart });
    if (digestAt(disk, copy) !== response.digest)
      throw new RefusedError(
        'EOUTDATED',
        `${response.directory} changed while it was read. Check that the node is stopped`,
      );
    return { ...response, copy: response.digest === null ? null : copy };
  } finally {
    writer?.return();
  }
}

/** Takes one block at each `next`, and ends at the first surplus block. */
function* writeTree(
  disk: Disk,
  root: string,
  description: Uint8Array,
): Generator<void, void, Uint8Array> {
  const { directories, files } = validated(raftTree, decodeJson(description), protocolError);
  for (const path of ['', ...directories]) disk.makeDirectory(join(root, path));
  const bytes = sumOf(files, (file) => file.bytes);
  requireFreeSpace(disk, root, bytes, 'for the Raft state', 'write the plan to a larger disk');
  for (const file of files) {
    const fd = disk.open(join(root, file.path), 'create');
    try {
      for (const { position } of blocksOf(file)) writeFully(disk, fd, yield, position);
    } finally {
      disk.close(fd);
    }
  }
  yield;
}
