import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { putLeft } from '../../scripts/released/left.mjs';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempCopy } from '../helpers/disk/temp.js';

const nodes = ['n1', 'n2', 'n3'].flatMap((name) => ['--node', `malachi@${name}=${name}`]);
const cluster = ['--metadata', 'metadata.json', ...nodes];
const apply = ['--apply', '--yes'];
const kept = ['--quarantine', 'kept'];

/** The command that resumes the operation for each intent marker. */
const RESUME_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  SETTLING: ['settle', ...apply, ...kept, ...cluster, '--segment', 'orders-r0-s1'],
  RECOVERING: ['recover', ...apply, ...kept, 'n1'],
  REPAIRING: ['repair', ...apply, ...kept, ...cluster, '--segment', 'orders-r0-s4'],
};

const incident = join(fixtures, 'incident');
const all = readdirSync(join(fixtures, 'released', 'left'));

function interruptedCluster(name: string): string {
  const cwd = tempCopy(incident);
  putLeft(name, cwd);
  return cwd;
}

/** Lists every file with a digest of its contents. */
function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => {
      const path = join(parentPath, name);
      const digest = createHash('sha1').update(readFileSync(path)).digest('hex');
      return `${path.slice(directory.length)} ${digest}`;
    })
    .sort();
}

function run(cwd: string, args: readonly string[]): void {
  const { status, stdout, stderr } = malachi(args, { cwd });
  expect(status, `${stdout}${stderr}`).toBe(0);
}

test.each(all)('rolls back an interrupted operation: %s', (name) => {
  const cwd = interruptedCluster(name);
  const entries = readdirSync(join(cwd, 'kept')).map((entry) => join('kept', entry));
  run(cwd, ['restore', ...apply, ...entries]);
  for (const node of ['n1', 'n2', 'n3']) {
    expect(filesBelow(join(cwd, node))).toEqual(filesBelow(join(incident, node)));
  }
});

test.each(all.filter((name) => !name.endsWith('RESTORING')))(
  'resumes an interrupted operation with the same result as a fresh run: %s',
  (name) => {
    const args = RESUME_COMMANDS[name.split('-')[1] ?? ''] ?? [];
    const [interrupted, fresh] = [interruptedCluster(name), tempCopy(incident)];
    for (const cwd of [interrupted, fresh]) run(cwd, args);
    for (const node of ['n1', 'n2', 'n3']) {
      expect(filesBelow(join(interrupted, node))).toEqual(filesBelow(join(fresh, node)));
    }
  },
);
