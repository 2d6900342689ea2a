/* Follows each route on real volumes whose followers both have four acknowledged records beyond a correct seal. */
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { generateExceededSeal } from '../helpers/clusters/exceeded-seal.js';
import { logName } from '../helpers/clusters/log-files.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { runInOneProcess } from '../helpers/gate/site.js';
import { OPEN_FILES, requireLinux } from '../helpers/machine/linux.js';

const SEGMENT = 'gc-r0-s0';
const CONFIRMED = `--trust-metadata ${SEGMENT}`;
const SEALED_BYTES = 1302;
const BEYOND_SEAL = [12, 13, 14, 15];

const unflushed = (access?: Access) => new UnpackedCluster('seals/unflushed-primary', access);
const lengthsIn = (cluster: UnpackedCluster) =>
  cluster.hosts.map((host) => cluster.records().get(`${host}/${SEGMENT}`)?.length);

/** The arguments of each command that an output prints. */
function commandsIn(text: string): string[] {
  return [...text.matchAll(/^ +malachi (.*)$/gm)].map(([, line]) => String(line));
}

function offsetsIn(cluster: UnpackedCluster, file: string): number[] {
  const lines = readFileSync(cluster.at(file), 'utf8').trim().split('\n');
  return lines.map((line) => (JSON.parse(line) as { offset: number }).offset);
}

function saveBatch(cluster: UnpackedCluster, inputs: string): object {
  const { stdout } = cluster.run(`plan-overrun ${inputs} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  cluster.write('batch.json', stdout);
  return JSON.parse(stdout) as object;
}

function inventories(cluster: UnpackedCluster, options: string): string {
  const inputs = cluster.hosts.map((host) => {
    const node = `--node malachi@malachi${host.slice(1)}=v/${host}/log`;
    cluster.run(`inventory ${options}${node} --out ${host}.json`);
    return `--inventory ${host}.json`;
  });
  return `${inputs.join(' ')} --metadata snapshot.json`;
}

describe.each<Access>(['local', 'remote'])('on %s volumes', (access) => {
  test('the refusal of settle leads to an export of the removed records', () => {
    const cluster = unflushed(access);
    const before = cluster.files();
    expect(cluster.run(`settle ${cluster.targets}`).status).toBe(4);
    const refused = cluster.run(`settle ${cluster.targets} --apply`);
    expect([refused.status, cluster.files()]).toEqual([4, before]);
    expect(refused.stdout).toContain(`Kept the records beyond the seal of ${SEGMENT}`);
    expect(refused.stderr.replace(/\s+/g, ' ')).toContain('4 records follow');

    const [safeStep, override] = commandsIn(refused.stderr);
    expect(safeStep).toBe(`diagnose ${cluster.targets}`);
    expect(refused.stderr).toMatch(/^DATA LOSS: .*\n {2}malachi settle .*\n$/m);
    const preview = cluster.run(String(override).replace(' --apply', ''));
    expect(preview.stdout).toContain(`DATA LOSS: --apply would remove 4 records of ${SEGMENT}`);
    const settled = cluster.run(String(override));
    expect([settled.status, lengthsIn(cluster)]).toEqual([0, [12, 12, 12]]);
    expect(settled.stdout).toContain(`DATA LOSS: removed 4 records of ${SEGMENT}`);
    expect(/on\sthe\shost\sof/.test(settled.stdout)).toBe(access === 'remote');

    expect(cluster.run(String(commandsIn(settled.stdout)[0])).status).toBe(0);
    expect(offsetsIn(cluster, `${SEGMENT}.ndjson`)).toEqual(BEYOND_SEAL);
  });

  test('a plan changes the segment only once its seal is confirmed, and saves the records', () => {
    const cluster = unflushed(access);
    const [planning] = commandsIn(cluster.run(`plan-overrun ${cluster.targets}`).stdout);
    const { stdout } = cluster.run(`${planning} --json`);
    expect(schemaViolations(stdout)).toEqual([]);
    const { next } = JSON.parse(stdout) as { next: object[] };
    expect(next).toMatchObject([{ command: `malachi ${planning} ${CONFIRMED}`, data_loss: true }]);

    const apply = `apply plan.json ${cluster.targets} --apply`;
    expect([cluster.run(apply).status, lengthsIn(cluster)]).toEqual([1, [12, 16, 16]]);
    cluster.run(`${planning} ${CONFIRMED}`);
    expect([cluster.run(apply).status, lengthsIn(cluster)]).toEqual([0, [12, 12, 12]]);
    expect(offsetsIn(cluster, 'plan.json.discarded')).toEqual(BEYOND_SEAL);
  });

  test('the intact replica is not cleared to start beside its running peers', () => {
    requireLinux(OPEN_FILES);
    const cluster = unflushed(access);
    cluster.start(['n2', 'n3']);
    const { status, text } = cluster.diagnose(['n2', 'n3']);
    expect([status, /can start/.test(text)]).toEqual([1, false]);
    expect(text).toContain('After a start of malachi@malachi1, the server would truncate');
  });
});

test('a batch that is settled host by host says that its exports overlap', () => {
  const cluster = unflushed();
  saveBatch(cluster, 'v');
  const settle = (targets: string) =>
    cluster.run(`settle ${targets} --plan batch.json --apply ${CONFIRMED}`).stdout;
  expect(settle('v/n2')).toContain('If another host exports the same segment');
  expect(settle('v')).not.toContain('another host');
});

test.each([
  ['waits for', '', 16],
  ['goes on after the declared loss of', ' --without malachi@malachi2', 12],
])('a plan %s a follower that was not given', (_, option, length) => {
  const cluster = unflushed();
  const { stdout } = cluster.run(`diagnose v/n1 v/n3 --plan-out plan.json${option} --json`);
  expect(JSON.parse(stdout)).not.toHaveProperty('exceeded_seals');
  cluster.run('apply plan.json v/n1 v/n3 --apply');
  expect(lengthsIn(cluster)).toEqual([12, 16, length]);
});

test.each([
  ['waits for', '', true],
  ['goes on after the declared loss of', ' --without malachi@malachi2', false],
])('a repair %s a follower that was not given', (_, option, keepsOverrun) => {
  const cluster = unflushed();
  const path = cluster.at(`v/n3/log/${SEGMENT}/${logName(0)}`);
  writeFileSync(path, readFileSync(path).fill(0xff, 60, 62));
  cluster.run(`repair v/n1 v/n3 --metadata snapshot.json${option} --apply`);
  expect(readFileSync(path).length > SEALED_BYTES).toBe(keepsOverrun);
});

test('the steps start no node before the seal is confirmed', () => {
  const { steps } = JSON.parse(unflushed().run('diagnose v --json').stdout) as { steps: object[] };
  expect(steps).toMatchObject([{ kind: 'settle', commands: [] }, { kind: 'diagnose' }]);
});

test.each<[string, (cluster: UnpackedCluster) => string]>([
  ['the volumes', () => 'v'],
  ['inventories with records', (cluster) => inventories(cluster, '--records ')],
])('each host refuses a batch that was planned from %s', (_, inputsOf) => {
  const cluster = unflushed();
  const batch = saveBatch(cluster, inputsOf(cluster));
  expect(batch).toMatchObject({ exceeded_seals: [SEGMENT], actions: [{}, {}] });
  for (const host of ['n2', 'n3'])
    expect(cluster.run(`settle v/${host} --plan batch.json --apply`).status).toBe(4);
  expect(lengthsIn(cluster)).toEqual([12, 16, 16]);

  const refused = cluster.run('settle v/n2 --plan batch.json --apply');
  cluster.run(String(commandsIn(refused.stderr).at(-1)));
  expect(lengthsIn(cluster)).toEqual([12, 12, 16]);
});

test('a batch from sizes reports the undecided seal, which all volumes together then decide', () => {
  const cluster = unflushed();
  const batch = saveBatch(cluster, inventories(cluster, ''));
  expect(batch).toMatchObject({ undecided_seals: [{ segment: SEGMENT, cause: 'sizes_only' }] });
  expect(batch).not.toHaveProperty('exceeded_seals');
  expect(cluster.run('settle v --plan batch.json --apply').status).toBe(4);
  expect(lengthsIn(cluster)).toEqual([12, 16, 16]);
});

describe('with an unreadable follower', () => {
  function withUnreadableFollower(): UnpackedCluster {
    const cluster = unflushed();
    const log = cluster.at(`v/n3/log/${SEGMENT}/00000000000000000000.log`);
    rmSync(log);
    symlinkSync('missing', log);
    return cluster;
  }

  test('settle keeps the readable overrun, and asks to fix the read error', () => {
    const cluster = withUnreadableFollower();
    const log = cluster.at(`v/n2/log/${SEGMENT}/00000000000000000000.log`);
    const before = readFileSync(log);
    // Without --partial, the segment waits for the copy that could not be measured.
    const { status, stderr } = cluster.run('settle v --partial --apply');
    expect([status, readFileSync(log)]).toEqual([4, before]);
    expect(stderr).toContain('Fix the read error');
  });

  test.each([[[]], [['n1', 'n3']], [['n2', 'n3']], [['n1', 'n2', 'n3']]])(
    'diagnose advises neither a start nor a full stop while %j run',
    (hosts) => {
      requireLinux(OPEN_FILES);
      const cluster = withUnreadableFollower();
      cluster.start(hosts);
      const { stdout } = cluster.run('diagnose v --json');
      const { steps } = JSON.parse(stdout) as { steps: { kind: string }[] };
      expect(schemaViolations(stdout)).toEqual([]);
      expect(steps.map(({ kind }) => kind)).toEqual(['look', 'diagnose']);
    },
  );
});

test('one copied line settles a generated fixture whose replicas all exceed the seal', () => {
  const cwd = tempDirectory();
  generateExceededSeal(cwd);
  const run = (line: string) => runInOneProcess(line.split(' '), cwd);
  const refused = run('settle demo --metadata demo/metadata.json --apply --yes');
  expect(refused.status).toBe(4);
  expect(run(String(commandsIn(refused.stderr).at(-1))).status).toBe(0);
  expect(run('plan-overrun demo --metadata demo/metadata.json').status).toBe(0);
});
