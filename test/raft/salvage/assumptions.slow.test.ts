/* The printed commands lead out of a salvage that assumed too much. */
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { followNext } from '../../helpers/advice/follow.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import {
  nodeDirectories,
  pathsBelow,
  realVolumes,
  remove,
  unpackVolumes,
} from '../../helpers/raft/real-volumes.js';

const shell = new Console();
afterAll(() => shell.close());

const PLAN = '--plan-out plan.json';
const HEALTHY = { faults: [], deadEnd: null };

function cluster(name: string) {
  const volumes = realVolumes(name);
  const { cwd, root, run } = volumes;
  const follow = (line: string) => followNext(shell, cwd, `malachi diagnose ${line}`, false);
  const salvage = (target: string, options = ''): void => {
    run(`diagnose ${target} ${PLAN} --salvage-raft${options}`);
    expect(run(`apply plan.json ${target} --apply`).status).toBe(0);
  };
  const metadataConfigs = () =>
    pathsBelow(root, /@[^/]+\/[^/]+\/config$/).filter((path) =>
      readFileSync(path, 'latin1').includes('MetadataMachine'),
    );
  return { ...volumes, follow, salvage, metadataConfigs };
}

test('asks for the other volumes before it offers to salvage one', () => {
  const { root, page } = cluster('short');
  pathsBelow(root, /^n\d\/ra$/).forEach(remove);
  expect(page('v/n3')).toMatch(/diagnose all volumes in one .* only for a single-node cluster/);
  expect(page(`v/n3 ${PLAN} --salvage-raft`)).toContain('only for a single-node cluster');
  expect(page('v') + page(`v ${PLAN} --salvage-raft`)).not.toContain('single-node');
});

test.each([
  ['n1 n2 n3', 'v'],
  ['n1 n2 n3', 'n1:v/n1 n2:v/n2 n3:v/n3'],
  ['n1', 'v'],
  ['n1', `v/n1 v/n2 v/n3 ${PLAN} --salvage-raft`],
  ['n1', `n1:v/n1 n2:v/n2 n3:v/n3 ${PLAN} --salvage-raft`],
])('joins the nodes after separate salvages of %s, given %s', (hosts, targets) => {
  const { root, follow, salvage, metadataConfigs } = cluster('short');
  expect(follow('v')).toMatchObject(HEALTHY);
  pathsBelow(root, /^n\d\/ra$/).forEach(remove);
  for (const host of hosts.split(' ')) salvage(`v/${host}`);
  expect(follow(targets)).toMatchObject({ ...HEALTHY, acceptedLoss: true });
  const configs = metadataConfigs().map((path) => readFileSync(path, 'latin1'));
  expect(configs.map((text) => new Set(text.match(/malachi@n\d/g)).size)).toEqual([3, 3, 3]);
});

test('offers to keep the name of the metadata group, or to salvage under another', () => {
  const { cwd, run, follow, salvage, metadataConfigs } = cluster('single-ra');
  salvage('v');
  const line = `diagnose v ${PLAN} --salvage-raft --raft-group`;
  expect(run(`${line} malachi_log`).status).toBe(0);
  const { status, stdout } = run(`${line} prod --json`);
  const { next } = JSON.parse(stdout) as { next: { command: string; data_loss: boolean }[] };
  expect([status, ...next.map((one) => one.data_loss)]).toEqual([4, false, true]);
  expect(shell.run(String(next[0]?.command), cwd).status).toBe(0);
  shell.run(String(next[1]?.command), cwd);
  expect(run('apply plan.json v --apply').status).toBe(0);
  expect(follow('v')).toMatchObject(HEALTHY);
  expect(metadataConfigs()).toEqual([expect.stringMatching(/\/PROD\w+\/config$/)]);
});

test('rebuilds a renamed node that has lost its Raft state', () => {
  const { root, find, follow } = cluster('short');
  const renames = [1, 2, 3].map((n) => `--rename-node malachi@n${n}=malachi@new${n}`);
  follow(`v ${PLAN} ${renames.join(' ')}`);
  remove(find(/^n1\/ra$/));
  expect(follow('v')).toMatchObject({ ...HEALTHY, acceptedLoss: false });
  expect(nodeDirectories(root)).toContain(join(root, 'n1/ra/malachi@new1'));
});

test('keeps a metadata group whose uid looks like those of the other groups', () => {
  const { root, page, salvage, metadataConfigs } = cluster('single-ra');
  salvage('v', ' --raft-group elixir_prod');
  for (const path of metadataConfigs()) writeFileSync(path, '');
  const failedStart = 'n1/ra/malachi@3f9c2a7b1d04';
  const other = unpackVolumes('single-hostname-changed', tempDirectory());
  renameSync(join(other, failedStart), join(root, failedStart));
  renameSync(join(root, 'n1'), join(root, 'data'));
  expect(page(`v/data ${PLAN} --salvage-raft`)).toMatch(/elixir_prod|Raft state of malachi@n1/);
  expect(page(`v/data ${PLAN} --salvage-raft`)).not.toContain('no Raft entry survives');
});

test('says how to list a segment that was copied back after a salvage', () => {
  const { cwd, find, page, salvage } = cluster('single-ra');
  const segment = find(/orders-r0-s0$/);
  renameSync(segment, join(cwd, 'aside'));
  salvage('v');
  renameSync(join(cwd, 'aside'), segment);
  expect(page()).toMatch(/Presumably expired .* orders-r0-s0\. .* plan with --salvage-raft/);
});

test('does not suggest going on without the nodes that a majority needs', () => {
  const { root, run } = cluster('short');
  pathsBelow(root, /^n[23]$/).forEach(remove);
  const without = '--without malachi@n2 --without malachi@n3';
  const { stdout } = run(`diagnose v ${without} ${PLAN} --rebuild-raft --json`);
  expect(stdout).toContain('Mount an empty volume');
  expect(stdout).not.toMatch(/malachi apply|malachi-staging/);
  expect(stdout).not.toContain(without);
});

test('carries a donor over to the salvage that it offers', () => {
  const { cwd, root, find, follow } = cluster('single-ra');
  cpSync(join(root, 'n1'), join(cwd, 'backup'), { recursive: true });
  remove(find(/orders-r0-s0$/));
  expect(follow(`v ${PLAN} --donor backup`)).toMatchObject(HEALTHY);
  expect(pathsBelow(root, /log\/orders-r0-s0\/\d+\.log$/)).toHaveLength(1);
});
