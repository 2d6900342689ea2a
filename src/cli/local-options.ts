/* Rejects `HOST:PATH` where only a path on this machine is allowed. */
import { dirname, join } from 'node:path';
import type { ClusterFile } from '../documents/cluster-file.js';
import type { Disk } from '../disk/disk.js';
import { pathExists } from '../disk/durable.js';
import { InvalidInputError } from '../errors.js';
import { remoteTargetOf } from '../operations/cluster/remote-target.js';
import type { CommandCall } from '../policy/commands/command-call.js';
import { parseRunDonor } from '../policy/commands/run-donor.js';
import { rootOfNodeValue } from '../policy/commands/node-value.js';

const COPY_IT = 'Copy it to this machine first';
const ADVICE: Readonly<Record<string, string>> = {
  '--node': 'Give HOST:PATH as a target, without --node, or list the host in a cluster file',
  '--ra-dir':
    'Give the volume as a target, which includes its Raft directory, or copy the directory to this machine',
  '--metadata': COPY_IT,
  '--inventory': COPY_IT,
  '--donor': COPY_IT,
  '--cluster': COPY_IT,
};
const ON_HOST = 'Run the command on that host';
/** By command name. */
const OPERAND_ADVICE: Readonly<Record<string, string>> = {
  recover: ON_HOST,
  reindex: ON_HOST,
  salvage: ON_HOST,
  apply: COPY_IT,
};

/** @throws InvalidInputError */
export function requireLocalOptions(
  disk: Disk,
  { name, operands = [], options = [] }: CommandCall,
): void {
  for (const path of operands) requireLocal(disk, path, path, OPERAND_ADVICE[name]);
  for (const { flag, value = '' } of options) {
    requireLocal(disk, `${flag} ${value}`, pathIn(flag, value), ADVICE[flag]);
  }
}

function pathIn(flag: string, value: string): string {
  if (flag === '--node') return rootOfNodeValue(value);
  if (flag === '--donor') return parseRunDonor(value)?.quarantine ?? value;
  return value;
}

/** @throws InvalidInputError */
export function requireLocalEntries(disk: Disk, name: string, file: ClusterFile): void {
  const check = (path: string, advice: string): void =>
    requireLocal(disk, `${name}: ${path}`, path, advice, dirname(name));
  for (const [node, root] of file.nodes)
    if (!file.hosts.has(node))
      check(
        root,
        `Keep only the path under "nodes", and add "hosts": {"${node}": {"ssh": "HOST"}}`,
      );
  for (const path of [...file.metadata, ...file.inventories, ...file.raDirs]) check(path, COPY_IT);
}

/** @param advice `undefined` if the path need not be local. */
function requireLocal(disk: Disk, label: string, path: string, advice?: string, base = '.'): void {
  if (advice === undefined) return;
  // A missing log directory is valid input, also below a local directory with a colon in its name.
  if (remoteTargetOf(disk, path) && !pathExists(disk, join(base, path.replace(/\/.*/s, ''))))
    throw new InvalidInputError(
      `${label}: expected a local path, found a remote one. ${advice}. If the path is local, start it with ./`,
    );
}
