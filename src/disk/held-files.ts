import * as fs from 'node:fs';
import { dirname } from 'node:path';
import type { HeldAnswer, HeldBy } from './disk.js';
import { askInterpreter } from './interpreter.js';

/*
 * Whether anybody else has files open, in whatever container and as whatever user: the kernel grants a lease on a file
 * (fcntl F_SETLEASE) only while nobody has.
 *
 * A lease is given back at once. To hold it while a copy is changed would do harm: who opens the file then waits, and has
 * the replaced file afterwards.
 */

/** File systems that one kernel alone works on, as `statfs` numbers them: through others a node elsewhere has files open. */
const LOCAL_FILE_SYSTEMS = new Set([
  0xef53, // ext2, ext3, ext4
  0x58465342, // XFS
  0x9123683e, // Btrfs
  0x2fc12fc1, // ZFS
  0xf2f52010, // F2FS
  0xca451a4e, // bcachefs
  0x01021994, // tmpfs
  0x794c7630, // overlay
]);

export function isLocalFileSystem(path: string): boolean {
  return LOCAL_FILE_SYSTEMS.has(fs.statfsSync(path).type);
}

/** Asks about files, in their order. */
export function askWhoHolds(paths: readonly string[], by: HeldBy): HeldAnswer {
  if (process.platform !== 'linux') {
    return { kind: 'unknown', reason: 'the kernel cannot be asked on this system' };
  }
  const directories = new Set(paths.map((path) => dirname(path)));
  if (![...directories].every(isLocalFileSystem)) {
    return { kind: 'unknown', reason: 'the file system may be shared with other machines' };
  }
  const text = askInterpreter(by === 'writers' ? '0' : '1', paths);
  const answer = text === null ? null : parseAnswer(paths, text);
  return (
    answer ?? { kind: 'unknown', reason: 'the kernel can be asked through perl or python3 alone' }
  );
}

function parseAnswer(paths: readonly string[], text: string): HeldAnswer | null {
  const [heldAt, unknownAt, errno] = text.split(' ').map(Number);
  if (heldAt === undefined || unknownAt === undefined || errno === undefined) return null;
  const path = paths[heldAt];
  if (path !== undefined) return { kind: 'held', path };
  const at = paths[unknownAt];
  if (at === undefined) return { kind: 'free' };
  return {
    kind: 'unknown',
    reason: `the kernel does not tell who has ${at} open (errno ${errno})`,
  };
}
