import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bareEnvironment, bin } from './cli.js';
import { fixtures } from '../clusters/golden.js';

const SAMPLES = ['incident', 'three-nodes'];
const CONSOLE_BLOCK = /^```console\n(.*?)^```$/gms;
/** Matches the timestamp in generated file names. */
export const STAMP = /\d{8}T\d{6}\.\d{3}Z/g;
/** A plan's ID depends on the paths and times of the files. */
const PLAN_ID = /(?<=[Pp]lan |quarantine\/)[\da-f]{16}\b/g;
const RUN_ID = /\b\d{8}-\d{6}-[\da-f]{6}\b/g;
/** Stands for the working directory. The manual tells its reader to use a temporary one. */
const SHOWN_DIRECTORY = '/tmp/work';
/** Optional overrides: another executable to test, and the directory it sees as `/`. */
const { MALACHI_PROGRAM: program = bin, MALACHI_ROOT: rootOfProgram = '' } = process.env;
/** Matches warnings about unrelated processes on the test machine. */
const MACHINE_NOTE = /^Process \d+ .*\n/gm;

/**
 * Runs the commands of all console blocks in order and returns the text with their current output.
 * The commands share a directory that contains the `SAMPLES`. `$VOLUMES` has the real volumes.
 * Files that an `exec` line opens are open during all later commands, as in one shell.
 *
 * @param directory an empty scratch directory.
 * @param variables the shell variables that the page has told its reader to set.
 */
export function withCurrentOutput(
  text: string,
  directory: string,
  variables: Readonly<Record<string, string>> = {},
): string {
  const programs = join(directory, 'programs');
  const workplace = join(directory, 'workplace');
  mkdirSync(programs);
  for (const name of SAMPLES) {
    cpSync(join(fixtures, name), join(workplace, name), { recursive: true });
  }
  mkdirSync(join(workplace, 'rescued'));
  // Make the repository's `fixtures/...` paths work too.
  symlinkSync('.', join(workplace, 'fixtures'));
  const shim = `#!/bin/sh\nexec "${program}" "$@"\n`;
  writeFileSync(join(programs, 'malachi'), shim, { mode: 0o755 });
  const stableRunId = stableRunIds();
  const PATH = `${programs}:${bareEnvironment.PATH}`;
  const redirections: string[] = [];

  return text.replace(CONSOLE_BLOCK, (_, block: string) => {
    let shown = '';
    for (const line of block.split('\n').filter((text) => text.startsWith('$ '))) {
      const command = line.slice(2);
      // Without `exit`, bash replaces itself with the command, and no other process has the files open.
      const script = [...redirections, `${command} 2>&1`, 'exit'].join('\n');
      if (command.startsWith('exec ')) redirections.push(command);
      const { stdout, status } = spawnSync('bash', ['--norc', '-c', script], {
        cwd: workplace,
        env: { PATH, VOLUMES: join(fixtures, 'golden-raft'), ...variables },
        encoding: 'utf8',
      });
      const output = stdout
        .replaceAll(workplace, SHOWN_DIRECTORY)
        .replaceAll(workplace.slice(rootOfProgram.length), SHOWN_DIRECTORY)
        .replace(STAMP, '20261130T031500.000Z')
        .replace(PLAN_ID, '5f0c2a9e7b41d368')
        .replace(RUN_ID, stableRunId)
        .replace(MACHINE_NOTE, '');
      shown += `${line}\n${output}${status === 0 ? '' : `(exit ${status})\n`}`;
    }
    return `\`\`\`console\n${shown}\`\`\``;
  });
}

/** Returns a function that replaces each distinct run ID with a fixed one, in order of appearance. */
function stableRunIds(): (id: string) => string {
  const seen: string[] = [];
  return (id) => {
    if (!seen.includes(id)) seen.push(id);
    const at = seen.indexOf(id);
    return `20261130-03${15 + at}00-${(0x5f3a9c + at * 0x2c4d7).toString(16)}`;
  };
}
