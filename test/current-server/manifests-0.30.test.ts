/* Manifests of version 3 and format 3, as the store of Malachi 0.30.0 writes them. */
import { readFileSync, rmSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { renderJson } from '../../src/json/json-output.js';
import { identifyPlan, readPlanFile } from '../../src/operations/plan/plan-file.js';
import { PLAN_SCHEMA } from '../../src/policy/advice/plan/plan.js';
import {
  UnpackedCluster,
  differingPaths,
  type Access,
} from '../helpers/advice/unpacked-cluster.js';

const METADATA = '--metadata metadata.json';
const S0 = 'orders-r0-s0';
const fileOn = (host: string, suffix: string): string =>
  `v/${host}/log/${S0}/00000000000000000000.${suffix}`;

/** The start of each frame, and then the end of the last. */
function frameBounds(log: Buffer): number[] {
  const bounds = [0];
  for (let at = 0; at < log.length; bounds.push(at)) {
    at += log[at + 1] === 0x51 ? 10 + log.readUInt32BE(at + 2) : 18 + log.readUInt32BE(at + 14);
  }
  return bounds;
}

function edit(cluster: UnpackedCluster, path: string, change: (bytes: Buffer) => Buffer): void {
  cluster.write(path, change(readFileSync(cluster.at(path))));
}

const withoutLastFrame = (log: Buffer): Buffer => log.subarray(0, frameBounds(log).at(-2));

function withRepeatedFrame(log: Buffer): Buffer {
  const [, second, third] = frameBounds(log);
  return Buffer.concat([log.subarray(0, third), log.subarray(second)]);
}

describe.each(['ttl-record', 'ttl-batch', 'format-3'])('%s', (name) => {
  const open = (access?: Access) => new UnpackedCluster(`store-0.30/${name}`, access);

  test('raises no alarm, and no command changes it', () => {
    const cluster = open();
    const original = cluster.files();

    for (const line of [
      'inspect v',
      `plan-overrun v ${METADATA}`,
      `diagnose v ${METADATA}`,
      `scrub --node malachi@n1=v/n1 ${METADATA} --state state.json`,
      'reindex v/n1 --apply --yes',
      `repair v ${METADATA} --apply --yes`,
    ]) {
      expect(cluster.run(line).status, line).toBe(0);
    }

    expect(cluster.files()).toEqual(original);
  });

  test.each([
    ['lost its last frame', withoutLastFrame],
    ['repeats a frame', withRepeatedFrame],
  ])('keeps the manifest of a file that %s', (_, damage) => {
    const cluster = open();
    edit(cluster, fileOn('n1', 'log'), damage);
    const damaged = cluster.files();

    expect(cluster.run('reindex v/n1 --apply --yes').status).toBe(1);

    expect(cluster.files()).toEqual(damaged);
    expect(cluster.run('inspect v/n1').status).toBe(1);
  });

  test.each<Access>(['local', 'remote'])('gets its own files back from a plan (%s)', (access) => {
    const cluster = open(access);
    const original = cluster.files();
    edit(cluster, fileOn('n1', 'log'), withoutLastFrame);

    cluster.run(`diagnose ${cluster.targets} ${METADATA} --plan-out plan.json`);
    expect(cluster.run(`apply plan.json ${cluster.targets} --apply --yes`).status).toBe(0);

    expect(differingPaths(cluster.files(), original)).toEqual([]);
  });

  test('keeps its manifest when a repair rebuilds the index', () => {
    const cluster = open();
    const original = cluster.files();
    cluster.write(fileOn('n1', 'idx'), 'not an index');

    expect(cluster.run(`repair v ${METADATA} --apply --yes`).status).toBe(0);

    expect(differingPaths(cluster.files(), original)).toEqual([]);
  });
});

test.each([
  ['ttl-record', 'number of stamps', 41],
  ['ttl-batch', 'expiry', 49],
])('%s: a manifest with a wrong %s is replaced by one of version 1', (name, _, lastByte) => {
  const cluster = new UnpackedCluster(`store-0.30/${name}`);
  edit(cluster, fileOn('n1', 'manifest'), (manifest) => {
    manifest.writeUInt8(manifest.readUInt8(lastByte) - 1, lastByte);
    manifest.writeUInt32BE(crc32(manifest.subarray(0, 50)), 50);
    return manifest;
  });
  expect(cluster.run('inspect v').stdout).toContain('1 with a bad manifest');

  expect(cluster.run('reindex v/n1 --apply --yes').status).toBe(0);

  expect(readFileSync(cluster.at(fileOn('n1', 'manifest')))[4]).toBe(1);
  expect(cluster.run('inspect v').status).toBe(0);
});

test.each([
  ['this release', 0],
  ['a release that could not read it', 4],
])('a plan that replaces a manifest of version 3, from %s, exits %i', (_, status) => {
  const cluster = new UnpackedCluster('store-0.30/ttl-record');
  edit(cluster, fileOn('n1', 'manifest'), (manifest) => manifest.fill(0));
  const damaged = cluster.files();
  cluster.run(`diagnose v ${METADATA} --plan-out plan.json`);
  if (status !== 0) {
    const { readsManifestV3, ...earlier } = readPlanFile(nodeDisk, cluster.at('plan.json'));
    expect(readsManifestV3).toBe(true);
    const plan = identifyPlan('plan.json', earlier, { createdAt: earlier.createdAt });
    cluster.write('plan.json', renderJson('plan', { schema: PLAN_SCHEMA, ...plan }));
  }

  const result = cluster.run('apply plan.json v --apply --yes');

  expect(result.status).toBe(status);
  expect(result.stderr.includes('which its release could not read')).toBe(status !== 0);
  expect(differingPaths(cluster.files(), damaged)).toHaveLength(status === 0 ? 1 : 0);
});

test('a repair that brings batches leaves format 3 as it is', () => {
  const cluster = new UnpackedCluster('store-0.30/format-3');
  const marker = cluster.files().get('n3/log/malachi.format');
  rmSync(cluster.at(`v/n3/log/${S0}`), { recursive: true });

  expect(cluster.run(`repair v ${METADATA} --apply --yes`).status).toBe(0);

  expect(marker).toMatch(/^format=3$/m);
  expect(cluster.files().get('n3/log/malachi.format')).toBe(marker);
});
