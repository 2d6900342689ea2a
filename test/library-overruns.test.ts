/* `planOverrun` and `settle` must give the result, the verdict and the files of their commands. */
import { mkdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { jsonLine } from '../src/json/json-output.js';
import {
  InvalidInputError,
  planOverrun,
  RefusedError,
  settle,
  type PlanOverrunOptions,
  type Settlement,
  type SettleOptions,
} from '../src/index.js';
import { parseSettleOptions } from '../src/library/overrun-options.js';
import { unpackOutage } from './helpers/advice/real-outages.js';
import { readTree } from './helpers/disk/tree.js';
import { frames, WRITTEN_AT } from './helpers/gate/metadata.js';
import { logPath, METADATA, REMOTE, Site } from './helpers/gate/site.js';

const S0 = { seq: 0, start: 0, length: 5 };
const S1 = { seq: 1, start: 5, length: 5 };
const SNAPSHOT = { targets: 'v', metadata: 'metadata.json' };
const FIRST = 'orders-r0-s0/malachi@n3';

/** n3 overruns both segments. */
function overrunCluster(): Site {
  const site = new Site();
  site.writeRaft([S0, S1]);
  site.writeMetadata([S0, S1]);
  for (const host of site.hosts)
    for (const segment of [S0, S1])
      site.write(
        logPath(host, segment),
        frames(segment.start, segment.start + (host === 'n3' ? 7 : 5)),
      );
  return site;
}

function withReusedName(site: Site): void {
  site.remove('v');
  site.writeMetadata([{ ...S0, sealedAt: WRITTEN_AT - 86_400_000 }]);
  for (const host of site.hosts) site.write(logPath(host, S0), frames(0, 60));
}

function withRotAfterSeal(site: Site): void {
  site.write(logPath('n1', S0), Buffer.concat([frames(0, 5), Buffer.alloc(50, 'x')]));
}

/** The copies were moved aside. The segment is active, so no seal shows that they are missing. */
function withEmptyLogDirectories(site: Site): void {
  site.writeRaft([{ ...S0, length: null }]);
  for (const host of site.hosts) {
    site.move(`v/${host}/log`, `v/${host}/log.bak`);
    mkdirSync(site.at(`v/${host}/log`));
  }
}

/** Drops what differs between two runs. `Site.call` prints offsets as strings. */
function comparable(json: string, { cwd }: Site): unknown {
  const text = jsonLine(JSON.parse(json)).replaceAll(cwd, '');
  return JSON.parse(text.replaceAll(/\d{8}-\d{6}-[0-9a-f]{6}/g, 'RUN'), (key, value: unknown) => {
    if (key === 'schema' || key === 'is_done') return undefined;
    if (key === 'quarantine') return value !== null;
    return typeof value === 'number' ? String(value) : value;
  });
}

const logsOf = (site: Site) =>
  [...readTree(site.at('v'))].filter(([path]) => /^n\d\/log\//.test(path));

interface Case {
  readonly line: string;
  readonly options: (site: Site) => PlanOverrunOptions & SettleOptions;
  readonly prepare?: (site: Site) => void;
}

function expectAgreement(
  name: 'planOverrun' | 'settle',
  { line, options, prepare }: Case,
  status: number,
): void {
  const [ofCommand, ofLibrary] = [overrunCluster(), overrunCluster()];
  prepare?.(ofCommand);
  prepare?.(ofLibrary);
  const words = line.replace('HOSTS', ofCommand.remoteTargets);
  const command = ofCommand.run(`${name === 'settle' ? name : 'plan-overrun'} ${words} --json`);
  const call = ofLibrary.call(name, options(ofLibrary));
  expect([command.status, call.status], call.stderr).toEqual([status, 0]);
  expect(JSON.parse(call.stdout)).toMatchObject({ isDone: status === 0 });
  expect(comparable(call.stdout, ofLibrary)).toEqual(comparable(command.stdout, ofCommand));
  expect(logsOf(ofLibrary)).toEqual(logsOf(ofCommand));
}

/** With the exit codes of `plan-overrun` and of `settle --apply`. */
const SELECTIONS: [string, Case, number, number][] = [
  ['Raft state', { line: 'v', options: () => ({ targets: 'v' }) }, 1, 0],
  ['named nodes', { line: '--cluster local.json', options: ({ nodes }) => ({ nodes }) }, 1, 0],
  [
    'remote targets',
    { line: 'HOSTS', options: (site) => ({ targets: site.remoteTargets.split(' ') }) },
    1,
    0,
  ],
  [
    'a first batch',
    {
      line: `v ${METADATA} --batch-size 1`,
      options: () => ({ ...SNAPSHOT, batchSize: 1, after: null }),
    },
    1,
    1,
  ],
  [
    'a cursor that wraps',
    { line: `v --after ${FIRST}`, options: () => ({ targets: 'v', after: FIRST }) },
    1,
    0,
  ],
  [
    'a cursor that does not wrap',
    {
      line: `v --after ${FIRST} --no-wrap`,
      options: () => ({ targets: 'v', after: FIRST, wrap: false }),
    },
    1,
    1,
  ],
  [
    'one volume',
    {
      line: `v/n3 ${METADATA} --partial`,
      options: () => ({ ...SNAPSHOT, targets: 'v/n3', partial: true }),
    },
    1,
    0,
  ],
  [
    'a failed copy',
    {
      line: `v --segment orders-r0-s0 --failed ${FIRST}`,
      options: () => ({ targets: 'v', segments: 'orders-r0-s0', failed: FIRST }),
    },
    0,
    0,
  ],
  [
    'a replication factor',
    { line: 'v --replication-factor 4', options: () => ({ targets: 'v', replicationFactor: 4 }) },
    1,
    1,
  ],
  [
    'a reused name',
    { line: `v ${METADATA}`, options: () => SNAPSHOT, prepare: withReusedName },
    1,
    4,
  ],
  [
    'a trusted seal',
    {
      line: `v ${METADATA} --trust-metadata orders-r0-s0`,
      options: () => ({ ...SNAPSHOT, trustMetadata: 'orders-r0-s0' }),
      prepare: withReusedName,
    },
    1,
    0,
  ],
  [
    'rot that no option drops',
    { line: 'v', options: () => ({ targets: 'v' }), prepare: withRotAfterSeal },
    1,
    0,
  ],
  [
    'empty log directories beside saved ones',
    { line: 'v', options: () => ({ targets: 'v' }), prepare: withEmptyLogDirectories },
    1,
    1,
  ],
];

describe.each(SELECTIONS)('with %s', (_, selection, planStatus, settleStatus) => {
  test('planOverrun agrees with its command', () => {
    expectAgreement('planOverrun', selection, planStatus);
  });

  test('settle agrees with its command', () => {
    const line = `${selection.line} --apply --yes --quarantine q`;
    const options = (site: Site) => ({
      ...selection.options(site),
      apply: true,
      yes: true,
      quarantine: 'q',
    });
    expectAgreement('settle', { ...selection, line, options }, settleStatus);
  });
});

test('planOverrun agrees with its command on inventories and on the nodes to keep up', () => {
  const line = `--inventory all.json ${METADATA} --down malachi@n1`;
  const options = () => ({
    inventories: 'all.json',
    metadata: 'metadata.json',
    down: 'malachi@n1',
  });
  const prepare = (site: Site) => site.run('inventory --cluster local.json --out all.json');
  expectAgreement('planOverrun', { line, options, prepare }, 1);
});

test.each<[string, Case, number]>([
  [
    'a dry run on named hosts',
    { line: REMOTE, options: ({ nodes, remoteHosts }) => ({ nodes, hosts: remoteHosts }) },
    1,
  ],
  [
    'a saved batch',
    {
      line: 'v --plan batch.json --apply --yes',
      options: () => ({
        targets: 'v',
        plan: 'batch.json',
        partial: false,
        wrap: true,
        apply: true,
        yes: true,
      }),
      prepare: (site) => site.saveBatch('v'),
    },
    0,
  ],
  [
    'all copies, without a backup and without their rot',
    {
      line: 'v --all --batch-size 1 --drop-rot --no-quarantine --apply --yes',
      options: () => ({
        targets: 'v',
        all: true,
        batchSize: 1,
        dropRot: true,
        quarantine: false,
        apply: true,
        yes: true,
      }),
      prepare: withRotAfterSeal,
    },
    0,
  ],
])('settle agrees with its command on %s', (_, inputs, status) => {
  expectAgreement('settle', inputs, status);
});

test.each(['local', 'remote'])(
  'settles a real outage in %s batches, and each undo works',
  (access) => {
    const site = new Site(['n1', 'n2', 'n3', 'n4', 'n5']);
    site.remove('v');
    unpackOutage('100-0', site.cwd, true);
    const before = logsOf(site);
    const targets = access === 'local' ? 'v' : site.remoteTargets.split(' ');
    const batch = (after: string | null) => {
      const options = { targets, after, batchSize: 2, wrap: false, apply: true, yes: true };
      return JSON.parse(site.call('settle', options).stdout) as Required<Settlement>;
    };
    const first = batch(null);
    const second = batch(first.nextAfter);
    expect([first, second]).toMatchObject([
      { summary: { trimmed: 2 }, isLast: false, isDone: false },
      { summary: { trimmed: 1 }, isLast: true, isDone: true },
    ]);
    for (const { run } of [second, first])
      expect(site.run(`${run.undo.slice(1).join(' ')} --yes`).status).toBe(0);
    expect(logsOf(site)).toEqual(before);
  },
);

test.each<[SettleOptions, boolean]>([
  [{ apply: true }, false],
  [{ apply: true, yes: true }, false],
  [{ apply: true, assumeStopped: true }, true],
])('settle with %j proceeds if it cannot check for open files: %s', (options, proceeds) => {
  expect(parseSettleOptions({ targets: 'v', ...options }).request.assumeStopped).toBe(proceeds);
});

describe('options are checked before any path is read', () => {
  const MISSING = { targets: '/no/such/volume', metadata: '/no/such/snapshot' };
  const expectInvalid = async (call: Promise<unknown>, option: string) => {
    await expect(call).rejects.toThrow(InvalidInputError);
    await expect(call).rejects.toThrow(new RegExp(`^${option}: `));
  };

  test.each<[string, unknown]>([
    ['segment', 'orders-r0-s0'],
    ['segments', []],
    ['batchSize', 0],
    ['batchSize', '2'],
    ['after', ''],
    ['after', 'orders-r0-s0'],
    ['wrap', 'false'],
    ['failed', 'n1'],
    ['replicationFactor', 1.5],
    ['nodes', null],
    ['hosts', { 'malachi@n1': { ssh: 'n1' } }],
    ['parallel', 0],
    ['onNote', true],
    ['progress', {}],
    ['apply', 'true'],
    ['quarantine', ''],
    ['jobs', 0],
    ['down', 1],
  ])('%s: %j', async (option, value) => {
    for (const call of [planOverrun, settle])
      await expectInvalid(call({ ...MISSING, [option]: value }), option);
  });

  test.each<SettleOptions>([
    { all: true },
    { wrap: false },
    { after: FIRST },
    { segments: ['orders-r0-s0'] },
  ])('%j conflicts with a saved batch', (options) =>
    expectInvalid(
      settle({ ...MISSING, plan: 'batch.json', ...options }),
      Object.keys(options).join(),
    ),
  );

  test('settle needs options and a volume', async () => {
    await expectInvalid(settle(undefined as never), 'options');
    await expectInvalid(settle({ inventories: 'all.json' }), 'targets');
  });

  test('settle needs yes to discard data', () =>
    expect(settle({ ...MISSING, apply: true, quarantine: false })).rejects.toThrow(RefusedError));
});
