import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../source.mjs';

/**
 * Runs a program with a checkout's package and a copy of `fixtures/incident`. Returns its output.
 *
 * @param {(directory: string) => void} [prepare] adds files to the program's working directory.
 */
export function runProgram(text, checkout = root, prepare = undefined) {
  const place = mkdtempSync(join(tmpdir(), 'malachi-program-'));
  try {
    cpSync(join(root, 'fixtures/incident'), join(place, 'incident'), { recursive: true });
    prepare?.(place);
    mkdirSync(join(place, 'node_modules'));
    symlinkSync(checkout, join(place, 'node_modules/malachi-kit'));
    writeFileSync(join(place, 'program.mjs'), text);
    const env = { PATH: process.env.PATH };
    const run = spawnSync(process.execPath, ['program.mjs'], { cwd: place, env, encoding: 'utf8' });
    return `${run.stdout}${run.stderr}`.replaceAll(place, '');
  } finally {
    rmSync(place, { recursive: true, force: true });
  }
}
