/* Replays the Raft state on each host, for `metadata`. No log file is read, and only the topics leave the host. */
import * as v from 'valibot';
import type { HostAccess } from '../../documents/cluster-file.js';
import type { NodeRaft } from '../../engine/raft/node-report.js';
import { interruptedPlansOf, raftPathsOf } from '../../engine/raft/raft-sources.js';
import { distinctNodeDirectories } from '../../engine/raft/read-raft.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Procedure } from '../../remote/agent/agent.js';
import { raftDirectoriesOf } from '../../remote/agent/inventory.js';
import { RESPONSES } from '../../remote/messages.js';
import type { Controller } from '../../remote/transport/host.js';
import { onAnyHosts } from '../../remote/transport/hosts.js';
import { remoteHost } from '../../remote/transport/remote-host.js';
import { problems, shaped, text } from './schemas.js';

/** A volume whose Raft state is to be read. */
export interface RaftVolume {
  /** The log directory. It need not exist. */
  readonly root: string;
  /** The volume of a target, whose state may be of any node; `null` for a node of the cluster file. */
  readonly path: string | null;
  /** The volume's name in the note about missing Raft state; `null` suppresses that note. */
  readonly label: string | null;
  /** The node of the cluster file, or the host of the target. It precedes remote paths. */
  readonly name: string;
  /** `undefined` for a local volume. */
  readonly access: HostAccess | undefined;
}

interface HostReplay {
  readonly paths: readonly string[];
  readonly raft: readonly NodeRaft[];
  readonly interruptions: readonly Problem[];
}

export const replayProcedure: Procedure<Pick<RaftVolume, 'path'>, HostReplay> = {
  name: 'replay',
  isReadOnly: true,
  request: v.object({ path: v.nullable(text) }),
  response: shaped(
    v.object({
      paths: v.array(text),
      raft: v.array(RESPONSES.inventory.entries.raft.item),
      interruptions: problems,
    }),
  ),
  run: (agent, { path }) => {
    const { disk, replays, target } = agent;
    const { root } = target;
    const paths = path === null ? raftDirectoriesOf(agent) : raftPathsOf(disk, path, root);
    const directories = distinctNodeDirectories(disk, paths);
    return Promise.resolve({
      paths,
      raft: directories.map((directory) => replays.report(disk, directory)),
      interruptions: interruptedPlansOf(disk, [root], directories),
    });
  },
};

/**
 * Ignores the local volumes. Every path in the result starts with the name of its host.
 *
 * @throws MultipleErrors if a host rejects its volume.
 */
export async function replayHosts(controller: Controller, volumes: readonly RaftVolume[]) {
  const items = volumes.flatMap(({ root, path, label, name, access }) => {
    if (!access) return [];
    const target = { node: name, root, raDir: access.raDir, ignoreFormat: true };
    return { path, label, host: remoteHost(controller, target, access) };
  });
  const { values, failures } = await onAnyHosts(
    controller,
    { label: 'Reading' },
    items,
    async ({ host, label, path }) => ({
      ...(await host.call(replayProcedure, { path })),
      label,
      prefix: `${host.target.node}:`,
    }),
  );
  // Two targets can lead to one directory.
  const reports = new Map(
    values.flatMap(({ prefix, raft }) =>
      raft.map((report) => [prefix + report.state.directory, [prefix, report] as const] as const),
    ),
  );
  return {
    volumes: values.map(({ label, prefix, paths }) => ({
      label,
      paths: paths.map((path) => prefix + path),
    })),
    reports: [...reports.values()],
    interruptions: values.flatMap(({ prefix, interruptions }) =>
      interruptions.map((one) => ({
        ...one,
        path: prefix + one.path,
        message: prefix + one.message,
      })),
    ),
    failures,
  };
}
