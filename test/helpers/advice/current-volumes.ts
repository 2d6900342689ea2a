/* The volumes of `fixtures/golden-current`, which the modules of the current server wrote. */
import { join } from 'node:path';
import { archivesIn, unpackArchive } from '../disk/packed-volumes.js';
import { tempDirectory } from '../disk/temp.js';
import { fixturePath } from '../raft/real-volumes.js';

const ROOT = fixturePath('golden-current');

/** Example: `currentVolumesIn('seals')` includes `seals/sound`. */
export function currentVolumesIn(directory: string): string[] {
  return archivesIn(ROOT, directory);
}

/** Returns a new temporary directory with the archive's contents. The volumes are in its `v/`. */
export function unpackCurrent(name: string): string {
  const cwd = tempDirectory();
  unpackArchive(join(ROOT, name), cwd);
  return cwd;
}
