import { describe, expect, test, vi } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames, nameOf } from '../../helpers/gate/metadata.js';
import { copyPath, logPath } from '../../helpers/gate/site.js';
import { BLANK, expiryOf, skipPauses } from '../../helpers/operations/busy-sweep.js';
import { ACCESSES, OLDEST, SEALED } from '../../helpers/operations/serving-cluster.js';
import { overrunCluster, settleServing } from '../../helpers/operations/serving-settle.js';

const TRUNCATED = { segment: nameOf(SEALED), replica: 'malachi@n3', outcome: 'trimmed' };
const SKIPPED = { exitCode: 0, skippedExpired: [nameOf(OLDEST)] };

describe.each(ACCESSES)('through %s', (access) => {
  test('skips an expired segment, and settles only the other named segments', async () => {
    const cluster = overrunCluster();
    cluster.expire(OLDEST);
    expect(await settleServing(cluster, access, [OLDEST])).toMatchObject({
      ...SKIPPED,
      results: [],
    });
    await expect(settleServing(cluster, access, [OLDEST, { ...SEALED, seq: 9 }])).rejects.toThrow(
      '--segment orders-r0-s9: expected',
    );
    expect(await settleServing(cluster, access, [OLDEST, SEALED])).toMatchObject({
      ...SKIPPED,
      results: [TRUNCATED],
    });
  });

  test('waits for a deletion to be committed', async () => {
    const cluster = overrunCluster();
    const [propose, commit] = expiryOf(OLDEST).stagesOn(cluster);
    propose?.();
    skipPauses(commit);
    expect(await settleServing(cluster, access, [OLDEST])).toMatchObject(SKIPPED);
  });

  test("reads one page of a peer's blank-tailed copy", async () => {
    const cluster = overrunCluster();
    cluster.store(['n3'], OLDEST, frames(0, 10));
    cluster.append(['n2'], OLDEST, Buffer.alloc(100_000));
    const { disk } = cluster;
    const { identity } = disk.stat(cluster.at(logPath('n2', OLDEST)));
    let bytesRead = 0;
    cluster.disk = overlay(disk, {
      read: (fd, target, position) => {
        if (disk.fstat(fd).identity === identity) bytesRead += target.length;
        return disk.read(fd, target, position);
      },
    });
    expect(await settleServing(cluster, access)).toMatchObject({
      exitCode: 0,
      results: [TRUNCATED],
      blankTails: [{ segment: nameOf(OLDEST), replica: 'malachi@n2' }],
    });
    expect(bytesRead).toBe(4096);
  });
});

test('reports the faults that a second reading confirms', async () => {
  const cluster = overrunCluster();
  cluster.remove(copyPath('n1', OLDEST));
  cluster.store(['n2'], SEALED, frames(10, 21), BLANK);
  const onPause = vi.fn<() => void>();
  skipPauses(onPause);
  expect(await settleServing(cluster, 'log directories')).toMatchObject({
    exitCode: 4,
    shortCopies: 1,
  });
  expect(onPause).toHaveBeenCalledOnce();
});

test('does not take an uncommitted deletion for an expiry', async () => {
  const cluster = overrunCluster();
  expiryOf(OLDEST).stagesOn(cluster)[0]?.();
  skipPauses();
  const settle = () => settleServing(cluster, 'log directories', [OLDEST]);
  expect(await settle()).toMatchObject({
    exitCode: 1,
    results: [],
    errors: [{ code: 'EMETADATA' }],
  });
  cluster.running = [];
  await expect(settle()).rejects.toThrow('--segment orders-r0-s0: expected');
});

test.each(['settle', 'plan-overrun'])('%s lists a named segment of an expired range', (name) => {
  const cluster = overrunCluster();
  cluster.expireRange();
  const line = `${name} v --segment orders-r0-s0`;
  const { status, stdout } = cluster.run(line);
  expect(stdout).toContain('Skipped 1 expired segment: orders-r0-s0.');
  expect(status).toBe(0);
  expect(schemaViolations(cluster.run(`${line} --json`).stdout)).toEqual([]);
});
