/* Rejects `HOST:PATH` in the options that only take paths on this machine. */
import type { Disk } from '../disk/disk.js';
import { pathExists } from '../disk/durable.js';
import { InvalidInputError } from '../errors.js';
import { remoteTargetOf } from '../operations/cluster/remote-target.js';
import type { CommandCall } from '../policy/common/command-call.js';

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

/** @throws InvalidInputError */
export function requireLocalOptions(disk: Disk, { options = [] }: CommandCall): void {
  for (const { flag, value = '' } of options) {
    const advice = ADVICE[flag];
    const path = flag === '--node' ? value.slice(value.indexOf('=') + 1) : value;
    if (advice === undefined || /^https?:\/\//.test(path)) continue;
    // A missing log directory is valid input, also below a local directory with a colon in its name.
    if (remoteTargetOf(disk, path) && !pathExists(disk, path.replace(/\/.*/s, '')))
      throw new InvalidInputError(
        `${flag} ${value}: expected a local path, found a remote one. ${advice}. If the path is local, start it with ./`,
      );
  }
}
