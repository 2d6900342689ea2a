/* The first next command must not lead to work that a later command repeats. */
import { chownSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { pathsBelow, realVolumes, remove } from '../../helpers/raft/real-volumes.js';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const SALVAGE = 'malachi diagnose v --plan-out plan.json --salvage-raft';

function commandsOf({ stdout }: { readonly stdout: string }): string[] {
  return (JSON.parse(stdout) as { next: { command: string }[] }).next.map(({ command }) => command);
}

test('leaves a missing log directory to a salvage that is needed anyway', () => {
  const { run, find } = realVolumes('hot-backup-unlisted');
  for (const path of [/^n1\/log$/, /^n1\/ra$/]) remove(find(path));
  expect(commandsOf(run('diagnose v --json'))).toEqual([SALVAGE]);
});

test('puts the open decisions before a plan that already loses data', () => {
  const { run, find } = realVolumes('single-wal');
  truncateSync(find(/orders-r0-s1\/\d+\.log$/), 1000);
  expect(commandsOf(run(`${SALVAGE} --json`))).toEqual([
    `${SALVAGE} --fill-lost orders-r0-s1`,
    'malachi apply plan.json v --apply',
  ]);
});

test('verifies a plan that is already applied, although its options no longer work', () => {
  const { run } = realVolumes('single-hostname-changed');
  run('diagnose v --plan-out plan.json --rename-node malachi@n1=malachi@3f9c2a7b1d04');
  expect(run('apply plan.json v --apply').status).toBe(0);
  expect(commandsOf(run('apply plan.json v --json'))).toEqual(['malachi diagnose v']);
  expect(run('diagnose v').status).toBe(0);
  expect(run('apply plan.json v --apply').status).toBe(0);
});

test('salvages once a member without a known group is moved aside, as the refusal says', () => {
  const { run, find, root } = realVolumes('single-segment');
  const isUsers = (path: string) => readFileSync(path, 'latin1').includes('LogUsers');
  const configs = pathsBelow(root, /\/config$/).filter(isUsers);
  for (const path of [...configs, find(/names\.dets$/)]) writeFileSync(path, '');
  expect(run(SALVAGE).stderr).toContain('DATA LOSS: otherwise move its directory out of ra/');
  for (const path of configs) remove(dirname(path));
  expect(commandsOf(run('diagnose v --json'))).toEqual([SALVAGE]);
  run(SALVAGE);
  expect(run('apply plan.json v --apply').status).toBe(0);
});

test.runIf(process.getuid?.() === 0)(
  'corrects an owner before a rebuild, and advises no start',
  () => {
    const { run, root, find, diagnose } = realVolumes('two-raft-lost');
    for (const path of pathsBelow(root, /./)) chownSync(path, 1000, 1000);
    chownSync(find(/^n2\/log$/), 0, 0);
    const rebuild = 'v --plan-out plan.json --rebuild-raft';
    const line = `chown -R 1000:1000 v/n2/log && malachi diagnose ${rebuild}`;
    expect(commandsOf(run('diagnose v --json'))).toEqual([line]);
    expect(commandsOf(run(`diagnose ${rebuild} --json`))).toEqual([line]);
    expect(diagnose(rebuild).steps.map(({ kind }) => kind)).toEqual(['volume', 'diagnose']);
  },
);

test.each(['settle', 'plan-overrun'])(
  '%s does not advise a snapshot that it has called stale',
  (command) => {
    const cwd = tempDirectory();
    unpackOutage('108-1', cwd, true);
    const advised = (snapshot: string) => {
      const { stdout, stderr } = malachi([command, 'v', '--metadata', snapshot], { cwd });
      return (stdout + stderr).match(/^ +malachi .*/gm)?.map((line) => line.includes(snapshot));
    };
    expect(new Set(advised('old.json'))).toEqual(new Set([false]));
    expect(new Set(advised('current.json'))).toEqual(new Set([true]));
  },
);
