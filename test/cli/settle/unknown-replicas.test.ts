/* Records beyond a seal stay while the replicas with unknown records could complete a majority. */
import { mkdirSync, readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { corrupt, frames, nodeOf } from '../../helpers/gate/metadata.js';
import { copyPath, logPath, METADATA, outputOf, Site } from '../../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };
const TRUST = '--trust-metadata orders-r0-s0';

const EXACT = frames(0, 10);
const LAGGING = frames(0, 6);
const OVERRUN = frames(0, 14);
const zeros = (kibibytes: number): Buffer => Buffer.alloc(kibibytes * 1024);
const BLANK = Buffer.concat([EXACT, zeros(256)]);
const TORN = OVERRUN.subarray(0, EXACT.length + 20);
const LOST_PAGES = Buffer.concat([EXACT, zeros(128), frames(10, 14), zeros(128)]);

/** The log files of n1, n2 and n3. */
type Logs = readonly [Buffer, Buffer, Buffer];

function siteOf(logs: Logs): Site {
  const site = new Site();
  site.writeMetadata([SEALED]);
  for (const [at, log] of logs.entries()) site.write(logPath(`n${at + 1}`, SEALED), log);
  return site;
}

const named = (host: string): string => `--node ${nodeOf(host)}=v/${host}/log`;
const logOn = (site: Site, host: string): Buffer => site.read(logPath(host, SEALED));
const unwrapped = (text: string): string => text.replace(/\s+/g, ' ');

/** Returns the options that name the inventories. */
function takeInventories(site: Site, options: readonly string[] = [], hosts = site.hosts): string {
  for (const host of hosts)
    site.write(`${host}.json`, site.run(['inventory', named(host), ...options].join(' ')).stdout);
  return hosts.map((host) => `--inventory ${host}.json`).join(' ');
}

const settleOn = (site: Site, host: string, ...options: string[]) =>
  site.run([`settle ${named(host)} --plan batch.json`, ...options].join(' '));

/** Leaves an empty mount point. The volume is then at `disk`. */
function unmount(site: Site, host: string): void {
  site.move(`v/${host}/log`, 'disk');
  mkdirSync(site.at(`v/${host}/log`));
}

describe('a batch from sizes', () => {
  function planned(logs: Logs): Site {
    const site = siteOf(logs);
    site.saveBatch(`${takeInventories(site)} ${METADATA}`);
    return site;
  }

  test('keeps the records of a majority on each host, until the seal is confirmed', () => {
    const site = planned([EXACT, OVERRUN, OVERRUN]);
    const dryRun = settleOn(site, 'n2');
    expect(dryRun.status).toBe(4);
    expect(unwrapped(dryRun.stderr)).toMatch(
      /n3 were not read.* --records .*DATA LOSS: .* --trust-m/,
    );

    for (const host of ['n2', 'n3']) {
      expect(settleOn(site, host, '--apply').status).toBe(4);
      expect(logOn(site, host)).toEqual(OVERRUN);
    }

    expect(settleOn(site, 'n2', TRUST, '--apply').stdout).toContain('DATA LOSS');
    expect(logOn(site, 'n2')).toEqual(EXACT);
  });

  test('keeps them if 0.14.0 has saved the batch', () => {
    const site = planned([EXACT, OVERRUN, OVERRUN]);
    const batch = JSON.parse(site.read('batch.json').toString()) as object;
    const undecided = [{ segment: 'orders-r0-s0', cause: 'sizes_only' }];
    site.write('batch.json', JSON.stringify({ ...batch, undecided_seals: undecided }));
    expect(settleOn(site, 'n2', '--apply').status).toBe(4);
  });

  test.each<[string, Logs]>([
    ['the only overrun', [EXACT, OVERRUN, EXACT]],
    ['an overrun beside a follower that lags', [EXACT, OVERRUN, LAGGING]],
    ['the blank tail of a majority', [EXACT, BLANK, BLANK]],
    ['the torn tail of a majority', [EXACT, TORN, TORN]],
  ])('settles %s', (_, logs) => {
    const site = planned(logs);
    const result = settleOn(site, 'n2', '--drop-rot --apply');
    expect(logOn(site, 'n2'), outputOf(result)).toEqual(EXACT);
  });

  test.each<[string, (site: Site) => void]>([
    ['given all volumes', (site) => site.run('settle v --plan batch.json --apply')],
    [
      'planned again with --records',
      (site) => {
        site.saveBatch(`${takeInventories(site, ['--records'])} ${METADATA}`);
        settleOn(site, 'n2', '--apply');
      },
    ],
  ])('settles an overrun beside a blank tail once it is %s, as advised', (_, follow) => {
    const site = planned([EXACT, OVERRUN, BLANK]);
    expect(settleOn(site, 'n2', '--apply').status).toBe(4);

    follow(site);
    expect(logOn(site, 'n2')).toEqual(EXACT);
  });

  test('keeps an overrun beside an empty mount point', () => {
    const site = siteOf([EXACT, OVERRUN, OVERRUN]);
    unmount(site, 'n3');
    site.saveBatch(`${takeInventories(site)} ${METADATA}`);
    expect(settleOn(site, 'n2', '--apply').status).toBe(4);
  });
});

test('settle keeps an overrun beside a larger copy of which an inventory has only the size', () => {
  const site = siteOf([EXACT, OVERRUN, OVERRUN]);
  const inventories = takeInventories(site, [], ['n1', 'n3']);
  const result = site.run(`settle ${named('n2')} ${inventories} ${METADATA} --apply`);
  expect([result.status, logOn(site, 'n2')], outputOf(result)).toEqual([4, OVERRUN]);
});

test.each<[string, Logs, Buffer]>([
  ['keeps them on a majority', [EXACT, LOST_PAGES, LOST_PAGES], LOST_PAGES],
  ['keeps them on a majority beside a torn tail', [TORN, LOST_PAGES, LOST_PAGES], LOST_PAGES],
  ['removes them from a minority', [EXACT, LOST_PAGES, EXACT], EXACT],
  ['removes them from a minority beside a torn tail', [TORN, LOST_PAGES, EXACT], EXACT],
])('given records after lost pages, --drop-rot on one host %s', (_, logs, expected) => {
  const site = siteOf(logs);
  site.saveBatch(`v ${METADATA}`);
  const result = settleOn(site, 'n2', '--drop-rot --apply');
  expect(logOn(site, 'n2').equals(expected), outputOf(result)).toBe(true);
});

test('--drop-rot on one host keeps records after lost pages beside a running peer with a blank tail', () => {
  const site = siteOf([EXACT, LOST_PAGES, LOST_PAGES]);
  site.saveBatch(`v ${METADATA}`);

  // A batch lists the copy of a running node only in `blank_tails`.
  const batch = JSON.parse(String(site.read('batch.json'))) as Record<
    string,
    { replica: string }[]
  >;
  const isRunning = ({ replica }: { replica: string }) => replica === nodeOf('n3');
  const stopped = (key: string) => batch[key]?.filter((copy) => !isRunning(copy));
  const blankTails = [{ replica: nodeOf('n3'), segment: 'orders-r0-s0' }];
  const lists = {
    actions: stopped('actions'),
    overruns: stopped('overruns'),
    blank_tails: blankTails,
  };
  site.write('batch.json', JSON.stringify({ ...batch, ...lists, unsettled: 1 }));

  expect(settleOn(site, 'n2', '--drop-rot --apply').status).toBe(4);
  expect(logOn(site, 'n2').equals(LOST_PAGES)).toBe(true);
});

describe('an empty mount point', () => {
  function unmounted(log: Buffer = OVERRUN): Site {
    const site = siteOf([EXACT, log, EXACT]);
    unmount(site, 'n3');
    return site;
  }

  test.each(['local', 'remote'])('stops a %s settle until the volume is mounted', (place) => {
    const site = unmounted();
    const targets = place === 'local' ? site.nodeOptions : '--cluster remote.json';
    const line = `settle ${targets} ${METADATA} --apply`;
    const refused = site.run(line);
    expect([refused.status, logOn(site, 'n2')]).toEqual([4, OVERRUN]);
    expect(unwrapped(refused.stderr)).toMatch(/Mount that volume.*DATA LOSS: .* --trust-metadata/);

    site.move('disk', 'v/n3/log');
    expect([site.run(line).status, logOn(site, 'n2')]).toEqual([0, EXACT]);
  });

  test('is reported by the library, and carried to the hosts by a batch', () => {
    const site = unmounted();
    const { stdout } = site.call('settle', { nodes: site.nodes, metadata: 'metadata.json' });
    expect(stdout).toContain('"unmounted"');

    site.saveBatch(`${site.nodeOptions} ${METADATA}`);
    expect(settleOn(site, 'n2', '--apply').status).toBe(4);
  });

  test.each([
    ['settle', TRUST, OVERRUN],
    ['settle', '--partial', OVERRUN],
    ['repair', `--yes ${TRUST}`, corrupt(OVERRUN)],
    ['repair', `--yes --without ${nodeOf('n3')}`, corrupt(OVERRUN)],
  ])('stops a %s, except with %s', (command, override, log) => {
    const site = unmounted(log);
    const line = `${command} ${site.nodeOptions} ${METADATA} --apply`;
    site.run(`${line} --yes`);
    expect(logOn(site, 'n2')).toEqual(log);

    site.run(`${line} ${override}`);
    expect(logOn(site, 'n2')).toEqual(EXACT);
  });

  test('gets no plan, which would hide the missing mount, until the seal is confirmed', () => {
    const site = unmounted();
    const diagnose = `diagnose ${site.nodeOptions} ${METADATA} --plan-out plan.json`;
    const apply = `apply plan.json ${site.nodeOptions} --confirm-volume ${nodeOf('n3')} --apply --yes`;
    expect(JSON.parse(site.run(`${diagnose} --json`).stdout)).toMatchObject({
      undecided_seals: [{ cause: 'unmounted' }],
      plan: null,
      next: [{ command: expect.stringContaining(TRUST) as string, data_loss: true }],
    });

    site.run(`${diagnose} ${TRUST}`);
    site.run(apply);
    expect([logOn(site, 'n2'), logOn(site, 'n3')]).toEqual([EXACT, EXACT]);
  });

  test('receives no copy of another segment, until the seal is confirmed', () => {
    const site = unmounted();
    const next = { seq: 1, start: 10, length: 5 };
    site.writeMetadata([SEALED, next]);
    for (const host of ['n1', 'n2']) site.write(logPath(host, next), frames(10, 15));
    const inputs = `${site.nodeOptions} ${METADATA}`;

    expect(site.run(`diagnose ${inputs} --steps`).stdout).not.toContain('--segment orders-r0-s1');
    for (const options of ['', ' --apply --yes', ' --apply --yes --segment orders-r0-s1']) {
      const { status, stdout } = site.run(`repair ${inputs}${options}`);
      expect([status, unwrapped(stdout)]).toEqual([
        4,
        expect.stringMatching(`Mount that volume.*DATA LOSS: .*${TRUST}`),
      ]);
    }
    expect(readdirSync(site.at('v/n3/log'))).toEqual([]);

    site.run(`repair ${inputs} --apply --yes ${TRUST}`);
    expect(site.read(logPath('n3', next))).toEqual(frames(10, 15));
  });

  test('receives no copy beside records beyond an empty seal, which needs no repair itself', () => {
    const site = unmounted(EXACT);
    const empty = { seq: 1, start: 10, length: 0 };
    site.writeMetadata([SEALED, empty]);
    site.write(logPath('n2', empty), frames(10, 15));

    expect(site.run(`repair ${site.nodeOptions} ${METADATA} --apply --yes`).status).toBe(4);
    expect(readdirSync(site.at('v/n3/log'))).toEqual([]);
  });

  test('gets no plan beside the overrun of a node that is no longer a replica', () => {
    const site = unmounted();
    site.writeMetadata([
      { ...SEALED, replicas: ['n1', 'n3'] },
      { seq: 1, start: 10, length: null },
    ]);

    const { stdout } = site.run(
      `diagnose ${site.nodeOptions} ${METADATA} --plan-out plan.json --json`,
    );

    expect(JSON.parse(stdout)).toMatchObject({
      undecided_seals: [{ cause: 'unmounted' }],
      plan: null,
    });
  });

  test('is presumed in the inventory of an earlier release, which lacks the key', () => {
    const site = unmounted();
    const inventories = takeInventories(site);
    site.write('n3.json', String(site.read('n3.json')).replace(/,\s*"empty": ?true/, ''));
    expect(String(site.read('n3.json'))).not.toContain('"empty"');
    site.saveBatch(`${inventories} ${METADATA}`);

    expect(settleOn(site, 'n2', '--apply').status).toBe(4);
  });

  test('differs in an inventory of sizes from a mounted volume without copies', () => {
    const site = siteOf([EXACT, OVERRUN, EXACT]);
    site.remove(copyPath('n3', SEALED));
    site.saveBatch(`${takeInventories(site)} ${METADATA}`);

    expect([settleOn(site, 'n2', '--apply').status, logOn(site, 'n2')]).toEqual([0, EXACT]);
  });

  test('does not protect a blank tail', () => {
    const site = unmounted(BLANK);
    site.run(`settle ${site.nodeOptions} ${METADATA} --apply`);
    expect(logOn(site, 'n2')).toEqual(EXACT);
  });

  test('differs from a mounted volume that has lost its only copy', () => {
    const site = siteOf([EXACT, OVERRUN, EXACT]);
    site.remove(copyPath('n3', SEALED));
    site.run(`settle ${site.nodeOptions} ${METADATA} --apply`);
    expect(logOn(site, 'n2')).toEqual(EXACT);
  });
});

test('a plan keeps the overrun of a former replica beside a replica that was not given', () => {
  const site = siteOf([EXACT, OVERRUN, OVERRUN]);
  site.writeMetadata([
    { ...SEALED, replicas: ['n1', 'n3'] },
    { seq: 1, start: 10, length: null },
  ]);
  const given = `${named('n1')} ${named('n2')}`;
  const planAndApply = (options: string): Buffer => {
    site.run(`diagnose ${given} ${METADATA} --plan-out plan.json${options}`);
    site.run(`apply plan.json ${given} --apply --yes`);
    return logOn(site, 'n2');
  };

  expect(planAndApply('')).toEqual(OVERRUN);
  expect(planAndApply(` --without ${nodeOf('n3')}`)).toEqual(EXACT);
});

describe('a repair of one node', () => {
  const REPAIR = `repair ${named('n2')} --donor v/n1/log ${METADATA}`;

  test.each([
    TRUST,
    `--without ${nodeOf('n1')} --without ${nodeOf('n3')}`,
    `${named('n1')} ${named('n3')}`,
  ])('keeps the records beyond the seal, except with %s', (options) => {
    const site = siteOf([EXACT, corrupt(OVERRUN), EXACT]);
    site.write('backup/orders-r0-s0/00000000000000000000.log', EXACT);
    const line = `repair ${named('n2')} --donor backup ${METADATA}`;
    expect(unwrapped(site.run(line).stderr)).toMatch(
      /Add the log dir.*DATA LOSS: .* --trust-metadata/,
    );
    expect([site.run(`${line} --apply`).status, logOn(site, 'n2')]).toEqual([1, corrupt(OVERRUN)]);

    expect([site.run(`${line} ${options} --apply`).status, logOn(site, 'n2')]).toEqual([0, EXACT]);
  });

  test('removes a blank tail', () => {
    const site = siteOf([EXACT, corrupt(BLANK), EXACT]);
    expect([site.run(`${REPAIR} --apply`).status, logOn(site, 'n2')]).toEqual([0, EXACT]);
  });

  test('passes in the steps of a diagnosis, which has read the other replicas', () => {
    const site = siteOf([EXACT, corrupt(OVERRUN), EXACT]);
    const inventories = takeInventories(site, ['--records']);
    const { stdout } = site.run(`diagnose ${inventories} ${METADATA} --steps`);
    expect(stdout).toMatch(/malachi repair .*--without malachi@n1 --without malachi@n3.* --apply/);
  });
});
