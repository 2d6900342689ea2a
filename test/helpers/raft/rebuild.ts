/* Clusters for tests of `--rebuild-raft`. */
import { cpSync, existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDets } from '../../../src/format/raft/dets.js';
import { encodeDets } from '../../../src/format/raft/new-files.js';
import { textOf } from '../../../src/format/raft/term-access.js';
import { tempCopy, tempDirectory } from '../disk/temp.js';
import { MemoryHosts } from '../remote/memory-hosts.js';
import { nodeDirectories, unpackVolumes } from './real-volumes.js';
import { goldenCase } from './volumes.js';

/** A cluster with intact Raft state: `short`, `boot/NAME`, or a case of `fixtures/golden-control`. */
export function intactVolumes(name: string): string {
  if (name === 'short' || name.startsWith('boot/')) {
    const root = unpackVolumes(name, tempDirectory());
    const active = (volume: string) => join(root, volume, 'log/orders-r0-s5');
    if (name === 'short') cpSync(active('n1'), active('n3'), { recursive: true });
    return root;
  }
  const root = tempCopy(goldenCase(name));
  // These copies omit the groups that store secrets, but still list them.
  for (const directory of nodeDirectories(root)) {
    const path = join(directory, 'names.dets');
    const rows = parseDets(readFileSync(path)).rows.flatMap(([group, uid]) =>
      existsSync(join(directory, String(textOf(uid))))
        ? [[group as string, Buffer.from(String(textOf(uid)))]]
        : [],
    );
    writeFileSync(path, encodeDets(rows));
  }
  return root;
}

/** The volumes of a case in `fixtures/golden-raft`, behind in-process agents. */
export function remoteVolumes(name: string) {
  const root = name === 'intact' ? intactVolumes('short') : unpackVolumes(name, tempDirectory());
  const roots = readdirSync(root).map(
    (volume) => [`malachi@${volume}`, join(root, volume, 'log')] as const,
  );
  const hosts = new MemoryHosts(new Map(roots));
  const plan = (raftHistory: readonly string[] = []) =>
    hosts.plan({ rebuildRaft: true, raftHistory });
  return { root, hosts, plan };
}
