import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tempDirectory } from '../disk/temp.js';
import { bin } from './cli.js';

/** Options of `spawn` for a user whom permissions bind. */
export const NOBODY = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};

/** The built program where every user can read it, until the test ends: the clone may be its owner's alone. */
export function binForAll(): string {
  const place = tempDirectory(tmpdir());
  for (const path of ['bin', 'dist/bundle', 'package.json'])
    cpSync(join(bin, '../..', path), join(place, path), { recursive: true });
  execFileSync('chmod', ['-R', 'a+rX', place]);
  return join(place, 'bin/malachi.js');
}
