import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };

/** The overruns of outage 300-1. Healing has replaced their nodes. */
const STRAYS = [
  ['n1', 'orders-r0-s2'],
  ['n2', 'orders-r0-s4'],
  ['n2', 'quiet-r2-s2'],
] as const;

function copyNameOf([host, segment]: (typeof STRAYS)[number]): string {
  return `${segment}/malachi@${host}`;
}

function finishedFailover(hasRaft: boolean): Site {
  const site = new Site([]);
  unpackOutage('300-1', site.cwd, hasRaft);
  return site;
}

describe.each(['plan-overrun', 'settle'])('%s', (command) => {
  test('does not report a failover that the Raft state shows as finished', () => {
    const { stdout } = finishedFailover(true).run(`${command} v --metadata old.json --json`);
    expect(JSON.parse(stdout)).not.toHaveProperty('fenced_followers');
  });

  test('without Raft state, advises a newer snapshot before a stop', () => {
    const site = finishedFailover(false);
    const { stdout, stderr } = site.run(`${command} v --metadata old.json`);
    expect(/newer\ssnapshot|stop/.exec(stdout)?.[0]).toMatch(/^newer/);
    site.move('current.json', 'metadata.json');
    const next = site.run(String(/--out metadata\.json\n {2}malachi (.*)\n/.exec(stderr)?.[1]));

    // Only the overruns of the former primaries remain.
    const listed = next.stdout.match(/^\S+\/malachi@n\d(?= {2})/gm);
    expect([next.status, new Set(listed)]).toEqual([1, new Set(STRAYS.map(copyNameOf))]);
    expect(next.stdout).not.toContain('fenced');
  });

  test('warns if every replica exceeds a seal, even in a batch of one copy', () => {
    const site = new Site();
    site.writeMetadata([SEALED]);
    for (const host of site.hosts) site.write(logPath(host, SEALED), frames(0, 12));
    for (const targets of ['v', site.remoteTargets]) {
      const line = `${command} ${targets} ${METADATA} --batch-size 1 --trust-metadata orders-r0-s0`;
      expect(site.run(line).stdout).toContain(
        'WARNING: a majority of the replicas of orders-r0-s0',
      );
      const { stdout } = site.run(`${line} --json`);
      expect(schemaViolations(stdout)).toEqual([]);
      expect(JSON.parse(stdout)).toMatchObject({
        exceeded_seals: ['orders-r0-s0'],
        is_last: false,
      });
    }
  });
});

describe('plan-overrun and a dry run of settle', () => {
  const exitCodes = (site: Site, inputs: string) =>
    ['plan-overrun', 'settle'].map((command) => site.run(`${command} ${inputs}`).status);

  // Only n1 is overrun in 104-0, and only n2 in 206-1. Without that n2, no copy can be compared.
  test.each([
    ['104-0', { none: 1, n1: 0, n2: 1, n3: 1, n4: 1 }],
    ['206-1', { none: 1, n1: 1, n2: 1, n3: 1 }],
  ])('agree on outage %s, whichever volume is omitted', (outage, expected) => {
    const site = new Site([]);
    unpackOutage(outage, site.cwd, true);
    for (const [omitted, code] of Object.entries(expected)) {
      const hosts = readdirSync(site.at('v')).filter((host) => host !== omitted);
      const local = hosts.map((host) => `v/${host}`).join(' ');
      const remote = hosts.map((host) => `${host}:${site.at(`v/${host}`)}`).join(' ');
      for (const inputs of [local, `${remote} --metadata current.json`])
        expect(exitCodes(site, inputs), inputs).toEqual([code, code]);
    }
  });

  test('exit 1 for fenced followers, as does a saved batch until their segment is sealed', () => {
    const site = new Site();
    const active = { seq: 1, start: 10, length: null };
    site.writeMetadata([SEALED, active]);
    for (const host of site.hosts) {
      site.write(logPath(host, SEALED), frames(0, 10));
      site.write(logPath(host, active), frames(10, 20));
    }
    const fence = (host: string) => site.write(join(dirname(logPath(host, active)), 'SEALED'), '');
    fence('n2');
    expect(exitCodes(site, `v ${METADATA}`)).toEqual([0, 0]);

    fence('n3');
    expect(exitCodes(site, `v ${METADATA}`)).toEqual([1, 1]);
    site.write('batch.json', site.run(`plan-overrun v ${METADATA} --json`).stdout);
    const settleBatch = () => site.run(`settle v ${METADATA} --plan batch.json --apply`).status;
    expect(settleBatch()).toBe(1);

    site.writeMetadata([SEALED, { ...active, length: 10 }]);
    expect(settleBatch()).toBe(0);
  });

  test('differ if an old snapshot lacks a roll, but hides no overrun', () => {
    const site = finishedFailover(true);
    for (const [host, segment] of STRAYS) site.remove(`v/${host}/log/${segment}`);
    expect(exitCodes(site, 'v --metadata old.json')).toEqual([0, 1]);
  });

  test.each([
    ['--failed orders-r0-s0/malachi@n1', [0, 0]],
    ['--replication-factor 3', [0, 1]],
  ])('exit for an overrun that %s excludes with %j', (option, codes) => {
    const site = new Site();
    const next = { seq: 1, start: 10, length: 10 };
    site.writeMetadata([SEALED, next]);
    // The first segment has only two replicas.
    site.write('metadata.json', String(site.read('metadata.json')).replace(',"malachi@n3"', ''));
    site.write(logPath('n1', SEALED), frames(0, 12));
    site.write(logPath('n2', SEALED), frames(0, 10));
    for (const host of site.hosts) site.write(logPath(host, next), frames(10, 20));
    expect(exitCodes(site, `v ${METADATA} ${option}`)).toEqual(codes);
  });
});
