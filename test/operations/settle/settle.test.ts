import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { settleExitCode } from '../../../src/operations/settle/settle-exit.js';
import {
  settleLocalNodes,
  type SettleListener,
  type SettleRequest,
} from '../../../src/operations/settle/settle.js';
import {
  EXCEEDED_SEALS,
  clusterInputs,
  clusterRoot,
  expectedCluster,
} from '../../helpers/clusters/cluster.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

const silent: SettleListener = {
  unseen: () => undefined,
};

function request(cluster: string, more: Partial<SettleRequest> = {}): SettleRequest {
  return {
    inputs: { ...clusterInputs(cluster), trustMetadata: EXCEEDED_SEALS },
    plan: null,
    apply: true,
    all: true,
    dropRot: false,
    quarantine: `${cluster}-quarantine`,
    assumeStopped: false,
    ...more,
  };
}

function run(disk: Disk, asked: SettleRequest, listener = silent) {
  return settleLocalNodes(withoutProcesses(disk), asked, listener);
}

describe('a run over several nodes', () => {
  test('skips an unwritable log directory and settles the others', async () => {
    const cluster = tempCopy(clusterRoot);
    const before = readTree(join(cluster, 'n1'));
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EROFS' },
      ({ path, changes }) => changes && path.startsWith(join(cluster, 'n1')),
    );
    const answer = await run(disk, request(cluster));
    for (const { replica, outcome, error } of answer.results) {
      if (replica === 'malachi@n1') expect([outcome, error?.code]).toEqual(['failed', 'EROFS']);
      else expect(error).toBeNull();
    }
    expect(settleExitCode(answer)).toBe(3);
    expect(readTree(join(cluster, 'n1'))).toEqual(before);
  });

  test.each<[string, (note: string) => void, string]>([
    ['a FIFO', (note) => void execFileSync('mkfifo', [note]), 'ELINK'],
    ['a directory', (note) => mkdirSync(note), 'ELINK'],
    ['too large', (note) => writeFileSync(note, Buffer.alloc(70_000)), 'EFBIG'],
  ])('reports a copy whose intent marker is %s, and settles the others', async (_, spoil, code) => {
    const cluster = tempCopy(clusterRoot);
    const { dir } = expectedCluster.copies['events-r0-s1/malachi@n3'] ?? { dir: '' };
    spoil(join(cluster, dir, 'SETTLING'));
    const { results } = await run(nodeDisk, request(cluster));
    const bad = results.filter(({ error }) => error !== null);
    expect(bad).toMatchObject([
      { replica: 'malachi@n3', segment: 'events-r0-s1', error: { code } },
    ]);
    expect(results.length).toBeGreaterThan(3);
  });

  test('removes an invalid intent marker and settles the copy', async () => {
    const cluster = tempCopy(clusterRoot);
    await run(nodeDisk, request(cluster));
    const { dir } = expectedCluster.copies['events-r0-s1/malachi@n3'] ?? { dir: '' };
    const settled = readTree(cluster);
    writeFileSync(join(cluster, dir, 'SETTLING'), 'no note');
    const { results } = await run(nodeDisk, request(cluster));
    expect(results[0]).toMatchObject({ segment: 'events-r0-s1', error: null, changedFiles: 1 });
    expect(readTree(cluster)).toEqual(settled);
  });

  test('refuses a log directory of unknown format and settles the others', async () => {
    const cluster = tempCopy(clusterRoot);
    writeFileSync(join(cluster, 'n1/malachi.format'), 'format=4\nrequires=9.0.0\n');
    const asked = request(cluster);
    const answer = await run(nodeDisk, { ...asked, inputs: { ...asked.inputs, partial: true } });
    expect(answer.errors).toMatchObject([{ code: 'ENEWER', exitCode: 4 }]);
    expect(new Set(answer.results.map(({ replica }) => replica))).toEqual(
      new Set(['malachi@n2', 'malachi@n3']),
    );
    const ignoring = { ...asked.inputs, ignoreFormat: true };
    const all = await run(nodeDisk, { ...asked, inputs: ignoring });
    expect(all.results.some(({ replica }) => replica === 'malachi@n1')).toBe(true);
  });

  test('refuses a segment with two copies on one node', async () => {
    const cluster = tempCopy(clusterRoot);
    const asked = request(cluster, { apply: false });
    const { results } = await run(nodeDisk, asked);
    const plan = `${cluster}-plan.json`;
    const action = expectedCluster.actions.find(({ replica }) => replica === 'malachi@n2');
    const document = { schema: 'malachi.plan-overrun/1', batch_size: 1, after: null };
    const rest = { next_after: null, unsettled: 1, remaining: 0, actions: [action] };
    writeFileSync(
      plan,
      JSON.stringify({ ...document, ...rest }, (_, value: unknown) =>
        typeof value === 'bigint' ? Number(value) : value,
      ),
    );
    mkdirSync(join(cluster, 'n2', String(action?.['segment'])));
    const twice = await run(nodeDisk, { ...asked, plan, apply: true });
    expect(twice.results).toMatchObject([{ outcome: 'refused', error: { code: 'EDUPLICATE' } }]);
    expect(results.length).toBeGreaterThan(1);
  });

  test('revisits confirmed copies with --drop-rot', async () => {
    const cluster = tempCopy(clusterRoot);
    const first = await run(nodeDisk, request(cluster));
    const confirmed = first.results.filter(({ outcome }) => outcome === 'confirmed');
    const second = await run(nodeDisk, request(cluster, { dropRot: true }));
    const fenced = second.results.filter(({ outcome }) => outcome === 'fenced');
    const names = (of: typeof confirmed) =>
      of.map(({ segment, replica }) => `${segment}/${replica}`);
    expect(confirmed.length).toBeGreaterThan(0);
    expect(names(fenced)).toEqual(names(confirmed));
  });
});
