/* Programs that import the built package, as a user's project does. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fixtures } from './clusters/golden.js';
import { tempDirectory } from './disk/temp.js';

const root = join(fixtures, '..');

function createProject(): string {
  const project = tempDirectory();
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(root, join(project, 'node_modules/malachi-kit'));
  return project;
}

/** Returns the output of a Node process, without the project's path. */
function runNode(project: string, args: readonly string[]): string {
  const env = { PATH: process.env['PATH'] };
  const run = spawnSync(process.execPath, args, { cwd: project, env, encoding: 'utf8' });
  return `${run.stdout}${run.stderr}`.replaceAll(project, '');
}

/**
 * Runs a TypeScript program beside a copy of `fixtures/incident`. Returns its output.
 *
 * @param prepare adds files to the program's working directory.
 */
export function runProgram(text: string, prepare?: (directory: string) => void): string {
  const project = createProject();
  cpSync(join(fixtures, 'incident'), join(project, 'incident'), { recursive: true });
  prepare?.(project);
  writeFileSync(join(project, 'program.mts'), text);
  return runNode(project, ['program.mts']);
}

/** Returns the compiler's errors. The programs are checked together, because loading the declarations takes most of the time. */
export function typeErrors(programs: readonly string[]): string {
  const project = createProject();
  const files = programs.map((text, at) => {
    writeFileSync(join(project, `${at}.mts`), text);
    return `${at}.mts`;
  });
  const options = ['--noEmit', '--strict', '--module', 'nodenext', '--skipLibCheck'];
  return runNode(project, [join(root, 'node_modules/typescript/bin/tsc'), ...options, ...files]);
}
