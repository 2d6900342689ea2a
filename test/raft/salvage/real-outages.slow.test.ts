/* Salvages each real outage without its Raft state, and compares the result with the acknowledged records. */
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { SALVAGE_OUTAGES, realOutages, unpackOutage } from '../../helpers/advice/real-outages.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { frames } from '../../helpers/gate/metadata.js';
import { LOCAL, logPath, Site } from '../../helpers/gate/site.js';
import { blockedSegments, replay } from '../../helpers/raft-oracle/contract.js';
import { metadataMembers, readDisks, readMemberLog } from '../../helpers/raft-oracle/files.js';
import { serve } from '../../helpers/raft-oracle/oracle.js';
import { WideSimulation } from '../../helpers/raft-oracle/wide-simulation.js';
import { distinctSeeds } from '../../helpers/seeds.js';
import { readTree } from '../../helpers/disk/tree.js';

const MAX_COMMANDS = 6;

interface Result {
  readonly next?: readonly { readonly command: string }[];
  readonly summary?: { readonly lost_records: number };
}

const shell = new Console();
afterAll(() => shell.close());

function outage(name: string, hasRaft = false): string {
  const cwd = tempDirectory();
  unpackOutage(name, cwd, hasRaft);
  return cwd;
}

/** Follows the first advice until none is left. Returns the result of each command. */
function salvage(cwd: string, first = 'malachi diagnose v --plan-out plan.json --salvage-raft') {
  const results: (Result & { readonly status: number })[] = [];
  let line: string | undefined = first;
  while (line !== undefined && results.length < MAX_COMMANDS) {
    const { status, stdout } = shell.runAny(`${line.replaceAll(' --json', '')} --json`, cwd);
    results.push({ status, ...(JSON.parse(stdout) as Result) });
    line = results.at(-1)?.next?.[0]?.command;
  }
  return results;
}

function acknowledgedIn(cwd: string): string[] {
  const text = readFileSync(join(cwd, 'expected.json'), 'utf8');
  return (JSON.parse(text) as { acknowledged: string[] }).acknowledged;
}

/** Replays the new Raft state with the oracle, which shares no code with the salvage. */
function faultsOf(
  cwd: string,
  acknowledged: readonly (string | Uint8Array)[] = acknowledgedIn(cwd),
) {
  const volumes = readdirSync(join(cwd, 'v'));
  const roots = new Map(volumes.map((host) => [`malachi@${host}`, join(cwd, 'v', host, 'log')]));
  const [home] = metadataMembers(join(cwd, 'v/n1/ra/malachi@n1'));
  const { state } = replay(readMemberLog(String(home)) ?? []);
  const served = Buffer.concat(serve(state, readDisks(roots)).map(({ bytes }) => bytes));
  return {
    unserved: acknowledged.filter((value) => !served.includes(Buffer.from(value))).length,
    blocked: blockedSegments(state, roots),
  };
}

const NO_FAULTS = { unserved: 0, blocked: [] };

test.each([...realOutages('310-1'), ...SALVAGE_OUTAGES])(
  '%s serves every acknowledged record, and takes writes',
  (name) => {
    const cwd = outage(name);
    const statuses = salvage(cwd)
      .map(({ status }) => status)
      .join(' ');
    expect({ statuses, ...faultsOf(cwd) }).toEqual({
      statuses: expect.stringMatching(/^(1 )+0$/) as unknown,
      ...NO_FAULTS,
    });
  },
);

// Even seeds have three nodes.
const WITH_OLD_COPIES = distinctSeeds(16, [2, 6, 9, 11]).flatMap((half) => {
  const simulation = new WideSimulation(2 * half);
  const retained = simulation.leaveOldCopies();
  return retained ? { seed: 2 * half, simulation, retained } : [];
});

test.each(WITH_OLD_COPIES)(
  'history $seed with old copies under live names serves every retained record',
  ({ simulation, retained }) => {
    const cwd = tempDirectory();
    for (const node of simulation.nodes)
      simulation.writeLogDirectory(node, join(cwd, 'v', node.replace(/.*@/, ''), 'log'));
    expect(salvage(cwd).at(-1)?.status).toBe(0);
    expect(faultsOf(cwd, retained)).toEqual(NO_FAULTS);
  },
);

const WITH_SNAPSHOTS = [
  ...realOutages('200-1', '300-0', '306-1').map((name) => [name, 'old'] as const),
  ...realOutages('202-0').map((name) => [name, 'current'] as const),
];

test.each(WITH_SNAPSHOTS)(
  'on %s with the %s snapshot, the advised salvage stores the same records as adding --salvage-raft',
  (name, age) => {
    const [advised, added] = ['', ' --salvage-raft'].map((option) => {
      const cwd = outage(name);
      // An empty ra/ shows that the Raft state is lost, and that the volumes are no copies.
      for (const host of readdirSync(join(cwd, 'v'))) mkdirSync(join(cwd, 'v', host, 'ra'));
      const { status } =
        salvage(cwd, `malachi diagnose v --metadata ${age}.json --plan-out plan.json${option}`).at(
          -1,
        ) ?? {};
      const logs = [...readTree(join(cwd, 'v'))].filter(([path]) => /\/log\/.*\.log$/.test(path));
      return { status, logs, ...faultsOf(cwd) };
    });
    expect(advised).toEqual(added);
    expect(advised).toMatchObject(NO_FAULTS);
  },
);

test('seals a fenced segment that an old backup of ra/ lists as active', () => {
  const cwd = outage('salvage/failover-seal', true);
  for (const host of readdirSync(join(cwd, 'backup')))
    rmSync(join(cwd, 'v', host, 'ra'), { recursive: true });
  cpSync(join(cwd, 'backup'), join(cwd, 'v'), { recursive: true });
  expect(salvage(cwd).at(-1)?.status).toBe(0);
  expect(faultsOf(cwd)).toEqual(NO_FAULTS);
});

test('a contradicted segment in a retired range does not cost its topic', () => {
  const cwd = outage('salvage/empty-seal-retired');
  const copyOn = (host: string): string => join(cwd, 'v', host, 'log/bills-r0-s1');
  for (const host of ['n4', 'n5']) cpSync(copyOn('n3'), copyOn(host), { recursive: true });
  salvage(cwd);
  expect(faultsOf(cwd)).toEqual(NO_FAULTS);
});

test('does not report the expired records between leftovers and live segments as lost', () => {
  const [diagnosis] = salvage(outage('salvage/leftovers'));
  expect(diagnosis?.summary?.lost_records).toBe(0);
});

test('offers a salvage if ra/ is older than a restart of the range, and then serves the new records', () => {
  const cwd = outage('200-2', true);
  const log = join(cwd, 'v/n1/log');
  for (const name of readdirSync(log).filter((one) => one.startsWith('orders-r1-')))
    rmSync(join(log, name), { recursive: true });
  mkdirSync(join(log, 'orders-r1-s0'));
  writeFileSync(join(log, 'orders-r1-s0', logName(0)), frames(0, 15, 'excess'));
  writeFileSync(join(cwd, 'expected.json'), JSON.stringify({ acknowledged: ['excess'] }));
  const { status, stdout } = shell.run('malachi diagnose v', cwd);
  expect([status, stdout.includes('--salvage-raft')]).toEqual([1, true]);
  salvage(cwd);
  expect(faultsOf(cwd)).toEqual(NO_FAULTS);
});

test('marks a truncation of the only replica as a loss, and says how to produce the records again', () => {
  const site = new Site(['n1']);
  site.write(logPath('n1', { seq: 0, start: 0, length: 5 }), frames(0, 8));
  site.write(logPath('n1', { seq: 1, start: 5, length: null }), frames(5, 9));
  const salvage = `diagnose ${LOCAL} --plan-out plan.json --salvage-raft`;
  const confirmation = '--trust-metadata orders-r0-s0';
  expect(site.run(salvage).stdout).toContain(confirmation);

  for (const line of [`${salvage} ${confirmation}`, `apply plan.json ${LOCAL} --apply`]) {
    const text = site.run(line).stdout.replaceAll('\n', ' ');
    expect(text).toContain('DATA LOSS: orders-r0-s0 on malachi@n1: 3 records (offsets 5 to 7)');
    expect(text).toMatch(/plan.json.discarded has the 3 .* To produce a record again/);
  }
});
