import {
  appendFileSync,
  readFileSync,
  readdirSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { overlay } from '../../src/disk/overlay.js';
import { BLOCK_BYTES } from '../../src/policy/advice/plan/plan.js';
import { frameAt, logName } from '../helpers/clusters/log-files.js';
import { hostsOf, quietDisk } from '../helpers/remote/memory-hosts.js';
import { outage } from '../helpers/remote/outage.js';

const FILE_BYTES = 16 * BLOCK_BYTES + 100;

function crashedCluster(zeros: string, overrun: Uint8Array = Buffer.alloc(0)) {
  const cluster = outage();
  const log = join(cluster.copy(2, 0), logName(0));
  const records = readFileSync(log);
  appendFileSync(log, overrun);
  if (zeros === 'sparse') truncateSync(log, FILE_BYTES);
  else appendFileSync(log, Buffer.alloc(FILE_BYTES - statSync(log).size));
  return { hosts: hostsOf(cluster), log, records };
}

describe.each([
  ['sparse', 'local'],
  ['sparse', 'remote'],
  ['written', 'local'],
  ['written', 'remote'],
])('a plan for a %s blank tail on a %s host', (zeros, place) => {
  const access = place === 'local' ? { hosts: new Map() } : {};

  test('truncates the tail, and its undo restores the tail', async () => {
    const { hosts, log, records } = crashedCluster(zeros);
    const before = readFileSync(log);
    await hosts.plan({}, access);
    expect(await hosts.run('apply', access)).toMatchObject({ errors: [] });
    expect(readFileSync(log).equals(records)).toBe(true);
    expect(await hosts.run('undo', access)).toMatchObject({ errors: [] });
    expect(readFileSync(log).equals(before)).toBe(true);
  });

  test('is stale after a byte changes in the records or in the zeros', async () => {
    const { hosts, log } = crashedCluster(zeros);
    const before = readFileSync(log);
    await hosts.plan({}, access);
    for (const position of [30, 5 * BLOCK_BYTES, FILE_BYTES - 1]) {
      const changed = Buffer.from(before).fill(0xee, position, position + 1);
      writeFileSync(log, changed);
      const { errors } = await hosts.run('apply', access);
      expect(errors.map(({ message }) => message)).toEqual([
        expect.stringContaining('changed since the plan was made'),
      ]);
      expect(readFileSync(log).equals(changed)).toBe(true);
    }
  });
});

test('neither writes nor reads a blank tail in the staging area', async () => {
  const { hosts } = crashedCluster('written');
  let furthestPosition = 0;
  const track = (method: 'read' | 'write') => (fd: number, bytes: Uint8Array, position: number) => {
    const count = quietDisk[method](fd, bytes, position);
    furthestPosition = Math.max(furthestPosition, position + count);
    return count;
  };
  hosts.controllerDisk = overlay(quietDisk, { read: track('read'), write: track('write') });
  await hosts.plan();
  expect(furthestPosition).toBe(BLOCK_BYTES);
});

test('saves a discarded record whose own zeros extend into the blank tail', async () => {
  const { hosts } = crashedCluster('sparse', frameAt(6, '\0'.repeat(2 * BLOCK_BYTES)));
  await hosts.plan();
  const saved = readdirSync(hosts.workplace)
    .filter((name) => name.includes('discarded'))
    .flatMap((name) => readFileSync(join(hosts.workplace, name), 'utf8').split('\n'))
    .filter((line) => line.includes('orders-r0-s0'));
  expect(saved).toHaveLength(1);
  expect(saved[0]?.length).toBeGreaterThan(2 * BLOCK_BYTES);
});
