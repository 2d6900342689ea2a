// Creates a reproducible .tar.gz: sorted entries, root ownership and a fixed timestamp.
import { execFile, execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { promisify } from 'node:util';
import { sourceDate } from '../source.mjs';

export async function packTarball(path, parent, name) {
  const tar = path.replace(/\.gz$/, '');
  const plain = ['--sort=name', '--format=gnu', '--owner=0', '--group=0', '--numeric-owner'];
  execFileSync('tar', [...plain, `--mtime=@${sourceDate()}`, '-cf', tar, '-C', parent, name]);
  rmSync(path, { force: true });
  // Compresses better than gzip -9 in half the time, and stores no file name or timestamp.
  await promisify(execFile)('libdeflate-gzip', ['-10', tar]);
}
