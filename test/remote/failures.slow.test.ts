import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import { overlay } from '../../src/disk/overlay.js';
import { FaultyDisk, type Fault } from '../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../helpers/disk/quiet-disk.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';
import { damagedHost } from '../helpers/remote/damaged-host.js';
import { hostsOf, quietDisk } from '../helpers/remote/memory-hosts.js';
import { NODES, outage } from '../helpers/remote/outage.js';

const CRASH: Fault = { kind: 'crash', when: 'before' };
const FULL_DISK: Fault = { kind: 'fail', code: 'ENOSPC' };

test.each([
  ['a kill', CRASH, 1],
  ['a full disk', FULL_DISK, 3],
])('resumes an install after %s at any point', async (_, fault, stride) => {
  const { run, fail, original, repaired, volume, root } = await damagedHost();
  let nth = 1;
  for (; await fail('apply', fault, nth); nth += stride) {
    await run('apply');
    expect(readTree(root), `change ${nth}`).toEqual(repaired);
    await run('undo');
    expect(readTree(volume), `change ${nth}`).toEqual(original);
  }
  expect(nth).toBeGreaterThan(50);
});

test('undoes an install that was killed at any point, and leaves nothing behind', async () => {
  const { run, fail, original, volume } = await damagedHost();
  let nth = 1;
  for (; await fail('apply', CRASH, nth); nth++) {
    await run('undo');
    expect(readTree(volume), `change ${nth}`).toEqual(original);
  }
  expect(nth).toBeGreaterThan(50);
});

test('resumes an undo that was killed at any point', async () => {
  const { run, fail, original, volume } = await damagedHost();
  let nth = 1;
  for (await run('apply'); await fail('undo', CRASH, nth); nth++) {
    await run('undo');
    expect(readTree(volume), `change ${nth}`).toEqual(original);
    await run('apply');
  }
  expect(nth).toBeGreaterThan(30);
});

test.each([1, 2, 5])('resumes after the connection drops at block %i', async (cut) => {
  const hosts = hostsOf(outage({ valueBytes: 100_000 }));
  const original = hosts.volumes();
  await hosts.plan();
  hosts.toHost = (chunk, { kind, sent }) =>
    kind === 'install' && sent.length === cut ? null : chunk;
  const dropped = await hosts.run('apply');
  expect(dropped.errors).toMatchObject([{ code: 'EHOST', exitCode: 3 }]);
  expect(dropped.diagnosis).toBeNull();
  expect([...itemAt(hosts.logDirectories(), 0).keys()].join()).not.toContain('malachi-');
  hosts.toHost = (chunk) => chunk;
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  await hosts.run('undo');
  expect(hosts.volumes()).toEqual(original);
});

test('installs no block that was corrupted in transit', async () => {
  const hosts = hostsOf(outage());
  const original = hosts.volumes();
  await hosts.plan();
  hosts.toHost = (chunk, { kind, sent }) =>
    kind === 'install' && sent.length === 1 ? chunk.fill(7, 20, 21) : chunk;
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'ECHANGED' }]);
  expect(hosts.volumes()).toEqual(original);
});

test('changes no host if one of them lacks space', async () => {
  const cluster = outage();
  rmSync(cluster.copy(2, 1), { recursive: true });
  const hosts = hostsOf(cluster);
  const original = hosts.volumes();
  await hosts.plan();
  hosts.disks.set(NODES[1], overlay(quietDisk, { freeBytes: () => 1000 }));
  expect(await hosts.run('apply')).toMatchObject({
    applied: false,
    errors: [{ code: 'ENOSPC', exitCode: 3 }],
  });
  expect(hosts.volumes()).toEqual(original);
});

test('checks the staging space before it fetches a block', async () => {
  const hosts = hostsOf(outage());
  hosts.controllerDisk = overlay(quietDisk, { freeBytes: () => 1000 });
  await expect(hosts.plan()).rejects.toMatchObject({ code: 'ENOSPC' });
  expect(hosts.exchanges.map(({ kind }) => kind)).not.toContain('read');
  expect(readdirSync(hosts.workplace)).toEqual([]);
});

test('writes the complete plan or none if the disk of the controller fills up', async () => {
  const hosts = hostsOf(outage());
  const { plan: expected } = await hosts.plan();
  const complete = tempCopy(hosts.workplace);
  let failures = 0;
  for (let nth = 1, isReached = true; isReached; nth += 2) {
    for (const name of readdirSync(hosts.workplace)) rmSync(join(hosts.workplace, name));
    let writes = 0;
    hosts.controllerDisk = withoutProcesses(
      new FaultyDisk().inject(FULL_DISK, ({ name }) => name === 'write' && ++writes >= nth),
    );
    const outcome = await hosts.plan().catch((error: unknown) => error);
    isReached = writes >= nth;
    if (!isReached) expect(outcome).toMatchObject({ plan: { id: expected?.id } });
    else {
      failures++;
      expect(outcome, `write ${nth}`).toMatchObject({ code: 'ENOSPC', exitCode: 3 });
      expect(readdirSync(hosts.workplace)).toEqual([]);
    }
  }
  expect(failures).toBeGreaterThan(5);
  expect(readdirSync(hosts.workplace)).toEqual(readdirSync(complete));
});
