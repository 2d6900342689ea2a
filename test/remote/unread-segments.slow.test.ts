import { execFileSync } from 'node:child_process';
import { rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runInProcess } from '../helpers/cli/in-process.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { pathsBelow } from '../helpers/raft/real-volumes.js';
import { remoteVolumes } from '../helpers/raft/rebuild.js';
import { flip } from '../helpers/raft/volumes.js';

const SEALED = 15;

/** 15 old sealed segments and 3 active ones, of which `orders-r0-s5` is short on n3. */
function powerCut() {
  const { root, hosts } = remoteVolumes('short');
  for (const path of pathsBelow(root, /-s[0-4]\//)) utimesSync(path, 1e9, 1e9);
  const log = String(pathsBelow(root, /n2\/log\/bills-r0-s1\/\d+\.log$/)[0]);
  return { root, hosts, log };
}

/** Corrupts a file and restores its modification time to the nanosecond. */
function corruptUnseen(path: string): void {
  flip(path, 200);
  execFileSync('touch', ['-d', '@1000000000', path]);
}

describe('the verification after apply', () => {
  test('counts every segment, but takes no inventory of unchanged sealed ones', async () => {
    const { hosts } = powerCut();
    await hosts.plan();
    hosts.exchanges.length = 0;
    const { diagnosis } = await hosts.run('apply');
    expect(diagnosis?.summary).toEqual({
      segments: 18,
      healthy: 18,
      lostRecords: 0n,
      isHealthy: true,
    });
    const inventories = hosts.exchanges.filter(({ kind }) => kind === 'inventory');
    const text = Buffer.concat(inventories.flatMap(({ received }) => received)).toString();
    expect([text.includes(':"orders-r0-s5"'), text.includes(':"orders-r0-s1"')]).toEqual([
      true,
      false,
    ]);
  });

  test.each([false, true])(
    'notices a change that kept the size and time (quick: %s)',
    async (quick) => {
      const { hosts, log } = powerCut();
      await hosts.plan({}, { quick });
      corruptUnseen(log);
      expect((await hosts.run('apply')).diagnosis?.segments).toMatchObject([
        { segment: 'bills-r0-s1' },
      ]);
    },
  );

  test('reports again what the plan left unresolved', async () => {
    const { root, hosts } = powerCut();
    for (const path of pathsBelow(root, /bills-r0-s1\/\d+\.log$/)) corruptUnseen(path);
    await hosts.plan();
    expect((await hosts.run('apply')).diagnosis?.segments).toMatchObject([
      { segment: 'bills-r0-s1' },
    ]);
  });
});

describe('a quick diagnosis', () => {
  test('says how many segments it did not read, also in the verification', async () => {
    const { root, hosts, log } = powerCut();
    corruptUnseen(log);
    const json = (await runInProcess(['diagnose', root, '--quick', '--json'])).stdout;
    expect(schemaViolations(json)).toEqual([]);
    expect(JSON.parse(json)).toMatchObject({
      summary: { segments: 18, healthy: 17, size_only: SEALED },
    });
    expect((await runInProcess(['diagnose', root, '--quick'])).stdout).toContain(
      '--quick --plan-out',
    );
    await hosts.plan({}, { quick: true });
    expect((await hosts.run('apply')).diagnosis?.summary).toMatchObject({
      isHealthy: true,
      sizeOnly: SEALED,
    });
    expect((await runInProcess(['diagnose', root, '--quick'])).stdout).toMatch(
      /^Healthy as far as checked: 18 segments.*\n15 segments were checked by size only/,
    );
    expect((await runInProcess(['diagnose', root])).exitCode).toBe(1);
  });

  test.each<[string, (log: string) => void]>([
    ['is missing', (log) => rmSync(dirname(log), { recursive: true })],
    ['has another size', (log) => (truncateSync(log, 100), utimesSync(log, 1e9, 1e9))],
    ['was written shortly before the outage', (log) => flip(log, 200)],
    [
      'has an intent marker',
      (log) => (
        writeFileSync(join(log, '../SETTLING'), ''),
        utimesSync(join(log, '../SETTLING'), 1e9, 1e9)
      ),
    ],
  ])('reads a sealed segment if a copy %s', async (_, change) => {
    const { hosts, log } = powerCut();
    change(log);
    const { diagnosis } = await hosts.plan({}, { quick: true });
    expect(diagnosis.summary.sizeOnly).toBe(SEALED - 1);
    expect(diagnosis.segments.map(({ segment }) => segment)).toContain('bills-r0-s1');
  });
});
