import { isatty, WriteStream } from 'node:tty';
import { isStorageError, orNull } from '../errors.js';
import type { Disk } from './disk.js';
import { canOpen } from './file-source.js';
import { childProcess } from './interpreter.js';
import { readStatFields } from './process-identity.js';

/** Whether this process has a controlling terminal, which `ssh` and `sudo` use for their questions. */
export function hasTerminal(disk: Disk): boolean {
  return canOpen(disk, '/dev/tty') || [0, 1, 2].some((descriptor) => isatty(descriptor));
}

/** Opens the controlling terminal. Returns `null` in a background job, which a question would stop. */
export function openForegroundTerminal(disk: Disk): WriteStream | null {
  if (!isForeground(disk)) return null;
  const fd = orNull(() => disk.open('/dev/tty', 'write'), isStorageError);
  return fd === null ? null : new WriteStream(fd);
}

/** Whether the terminal's foreground process group is that of this process. */
function isForeground(disk: Disk): boolean {
  const fields = readStatFields(disk, 'self');
  const [own, foreground] = fields ? [fields[2], fields[5]] : groupsFromPs();
  return own !== undefined && own === foreground;
}

/** For systems without `/proc`. Empty if `ps` fails. */
function groupsFromPs(): string[] {
  const args = ['-o', 'pgid=', '-o', 'tpgid=', '-p', String(process.pid)];
  const { status, stdout } = childProcess().spawnSync('ps', args, { encoding: 'utf8' });
  return status === 0 ? stdout.trim().split(/\s+/) : [];
}
