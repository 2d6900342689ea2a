import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tempDirectory } from '../disk/temp.js';
import { bin } from './cli.js';

/** `spawn` options that drop root privileges, so that file permissions apply. */
export const NOBODY = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};

/** Copies the built CLI to a world-readable temporary directory. The checkout may be private. */
export function worldReadableBin(): string {
  const place = tempDirectory(tmpdir());
  for (const path of ['bin', 'dist/bundle', 'package.json'])
    cpSync(join(bin, '../..', path), join(place, path), { recursive: true });
  execFileSync('chmod', ['-R', 'a+rX', place]);
  return join(place, 'bin/malachi.js');
}
