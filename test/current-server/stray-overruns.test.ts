/* Overruns on nodes that healing has replaced. The server truncates them without a backup once it adds the node again. */
import { cpSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { planOverrun, settle } from '../../src/index.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { WholeCluster } from '../helpers/advice/whole-nodes.js';
import { followLossless, kindsOf } from '../helpers/advice/recovery-advice.js';

const SEGMENT = 'bills-r0-s3';
const LOG = `${SEGMENT}/00000000000000000140.log`;
const STRAY = { segment: SEGMENT, replica: 'malachi@malachi2' };
const SEALED_BYTES = 1780;
const STRAY_BYTES = 4030;
const APPLY = '--apply --yes';

/** The overrun of n2 is the only finding, because n3 has lost its blank tail. */
function formerPrimary(access: Access = 'local'): UnpackedCluster {
  const cluster = new UnpackedCluster('whole-0.28/two-replicas', access);
  cpSync(cluster.at(`v/n1/log/${SEGMENT}`), cluster.at(`v/n3/log/${SEGMENT}`), { recursive: true });
  return cluster;
}

function strayBytes(cluster: UnpackedCluster): number {
  return statSync(cluster.at(`v/n2/log/${LOG}`)).size;
}

/** Removes the sidecars, which would contradict the new contents. */
function editStray(cluster: UnpackedCluster, edit: (bytes: Buffer) => Buffer): void {
  const bytes = readFileSync(cluster.at(`v/n2/log/${LOG}`));
  for (const suffix of ['idx', 'manifest', 'sealed'])
    rmSync(cluster.at(`v/n2/log/${LOG.replace(/log$/, suffix)}`));
  cluster.write(`v/n2/log/${LOG}`, edit(bytes));
}

function flipBit(bytes: Buffer, position: number): Buffer {
  bytes.writeUInt8(bytes.readUInt8(position) ^ 1, position);
  return bytes;
}

function jsonOf(cluster: UnpackedCluster, line: string) {
  const { status, stdout } = cluster.run(`${line} --json`);
  return { status, json: JSON.parse(stdout) as Record<string, unknown> };
}

function saveBatch(cluster: UnpackedCluster, inputs = 'v'): void {
  cluster.write('batch.json', cluster.run(`plan-overrun ${inputs} --json`).stdout);
}

describe.each<Access>(['local', 'remote'])('on %s volumes', (access) => {
  test('plan-overrun lists the stray, and settle backs it up and truncates it', () => {
    const cluster = formerPrimary(access);
    const { targets } = cluster;

    expect(jsonOf(cluster, `plan-overrun ${targets}`)).toMatchObject({
      status: 1,
      json: { actions: [], stray_actions: [{ ...STRAY, after_seal: 'records' }], unsettled: 1 },
    });
    expect(jsonOf(cluster, `settle ${targets} ${APPLY}`)).toMatchObject({
      status: 0,
      json: {
        results: [{ ...STRAY, dropped_records: 25, quarantine: expect.any(String) as string }],
      },
    });
    expect(strayBytes(cluster)).toBe(SEALED_BYTES);
    expect(cluster.run(`plan-overrun ${targets}`).status).toBe(0);
  });

  test('diagnose clears the start only after a plan has saved the records', () => {
    const cluster = formerPrimary(access);

    expect(cluster.diagnose([]).status).toBe(1);
    cluster.run(`diagnose ${cluster.targets} --plan-out plan.json`);
    expect(cluster.run(`apply plan.json ${cluster.targets} ${APPLY}`).status).toBe(0);

    expect(strayBytes(cluster)).toBe(SEALED_BYTES);
    const saved = readFileSync(cluster.at('plan.json.discarded'), 'utf8');
    expect(saved.trimEnd().split('\n')).toHaveLength(25);
  });

  test('beside serving peers, the printed settle lets the node rejoin', () => {
    const cluster = formerPrimary(access);
    cluster.start(['n1', 'n3']);

    const { status, stdout } = cluster.run(`diagnose ${cluster.targets}`);
    const [, command = ''] = /^ +malachi (settle .*)$/m.exec(stdout) ?? [];
    expect(status).toBe(1);
    expect(cluster.run(`${command} --yes`).status).toBe(0);

    expect(strayBytes(cluster)).toBe(SEALED_BYTES);
    expect(jsonOf(cluster, `diagnose ${cluster.targets}`).json).toMatchObject({
      stopped_nodes: [{ node: STRAY.replica, verdict: 'start' }],
    });
  });
});

test('the text of plan-overrun leads to settle', () => {
  const { stdout } = formerPrimary().run('plan-overrun v');
  expect(stdout).toMatch(
    /Outside the replica set: bills-r0-s3\/malachi@malachi2.*malachi settle v/s,
  );
});

test('the report shows the copy to settle', () => {
  const { status, stdout } = formerPrimary().run('report v --format markdown --out -');
  expect(status).toBe(1);
  expect(stdout).toMatch(/malachi2.*45\/20.*stray.*settle/);
});

test('the library plans and settles the stray', async () => {
  const cluster = formerPrimary();
  const targets = [cluster.at('v')];

  expect(await planOverrun({ targets })).toMatchObject({ isDone: false, strayActions: [STRAY] });
  const settled = await settle({ targets, apply: true, quarantine: cluster.at('quarantine') });
  expect(settled).toMatchObject({ isDone: true, results: [{ droppedRecords: 25 }] });
});

// The Raft log of n2 ends with a seal after its overrun, which was never committed.
test.each(['v', 'v/n2'])('a saved batch settles the stray, given %s', (target) => {
  const cluster = formerPrimary();
  saveBatch(cluster);

  expect(cluster.run(`settle ${target} --plan batch.json ${APPLY}`).status).toBe(0);
  expect(strayBytes(cluster)).toBe(SEALED_BYTES);
});

test('a batch that has skipped the stray does not hide it', () => {
  const cluster = formerPrimary();
  const bytes = readFileSync(cluster.at(`v/n2/log/${LOG}`));
  truncateSync(cluster.at(`v/n2/log/${LOG}`), SEALED_BYTES);
  saveBatch(cluster);
  cluster.write(`v/n2/log/${LOG}`, bytes);

  expect(cluster.run(`settle v --plan batch.json ${APPLY}`).status).toBe(1);
  expect(strayBytes(cluster)).toBe(STRAY_BYTES);
});

test('the stray waits for its replicas, unless --partial is given', () => {
  const cluster = formerPrimary();
  cluster.run('metadata v --out now.json');
  const line = `settle v/n2 --metadata now.json --segment ${SEGMENT} ${APPLY}`;

  expect(jsonOf(cluster, line)).toMatchObject({ status: 1, json: { skipped_overruns: 1 } });
  expect(cluster.run(`${line} --partial`).status).toBe(0);
  expect(strayBytes(cluster)).toBe(SEALED_BYTES);
});

test.each<[string, RegExp, string]>([
  ['at which no segment starts', /"start_offset": 160/, '"start_offset": 185'],
  ['from before the segment was opened', /"sealed_at": \d+/g, '"sealed_at": 1000'],
  ['without a time', /"sealed_at": \d+/g, '"sealed_at": null'],
])('the uncommitted seal of n2 still contradicts a seal %s', (_, pattern, replacement) => {
  const cluster = formerPrimary();
  cluster.run('metadata v --out now.json');
  const { topics } = cluster.readJson<{ topics: unknown }>('now.json');
  cluster.write('now.json', JSON.stringify({ topics }, null, 1).replace(pattern, replacement));

  const { status, stderr } = cluster.run(`settle v/n2 --metadata now.json --partial ${APPLY}`);
  expect(status).toBe(4);
  expect(stderr).toMatch(/Raft\sstate\sat\s185/);
  expect(strayBytes(cluster)).toBe(STRAY_BYTES);
});

test.each(['', ' --records'])('inventory%s shows the stray to plan-overrun', (option) => {
  const cluster = formerPrimary();
  cluster.run('metadata v --out now.json');
  const nodes = [1, 2, 3].map((n) => `--node malachi@malachi${n}=v/n${n}/log`);
  cluster.write('all.json', cluster.run(`inventory ${nodes.join(' ')}${option}`).stdout);
  saveBatch(cluster, '--inventory all.json --metadata now.json');

  const line = `settle v/n2 --plan batch.json ${APPLY}`;
  expect(cluster.run(line).status).toBe(0);
  expect(strayBytes(cluster)).toBe(SEALED_BYTES);
});

test.each<[string, (bytes: Buffer) => Buffer]>([
  ['ends at the seal', (bytes) => bytes.subarray(0, SEALED_BYTES)],
  ['is short', (bytes) => bytes.subarray(0, SEALED_BYTES / 2)],
  ['has a blank tail', (bytes) => bytes.fill(0, SEALED_BYTES)],
  ['is short, and has a blank tail', (bytes) => bytes.fill(0, SEALED_BYTES / 2)],
  ['has a torn write at the seal', (bytes) => bytes.subarray(0, SEALED_BYTES + 20)],
])('a stray that %s raises no alarm', (_, edit) => {
  const cluster = formerPrimary();
  editStray(cluster, edit);

  for (const command of ['plan-overrun', 'settle', 'diagnose'])
    expect(cluster.run(`${command} v`).status, command).toBe(0);
});

test.each([
  ['before', 100],
  ['at', SEALED_BYTES + 50],
])('a stray with corruption %s the seal is backed up before the start', (_, position) => {
  const cluster = formerPrimary();
  editStray(cluster, (bytes) => flipBit(bytes, position));

  const { steps } = jsonOf(cluster, 'diagnose v').json as { steps: { kind: string }[] };
  expect(steps.map(({ kind }) => kind)).toEqual(['keep', 'start', 'check']);
  expect(cluster.run('plan-overrun v').status).toBe(1);
});

describe("strays that had acknowledged records beyond an operator's seal", () => {
  test('count as a majority', () => {
    const cluster = new WholeCluster('blocked-returned');
    const before = cluster.keys();
    const strayKeys = () => cluster.keys().get('n2/orders-r0-s1');

    expect(cluster.run(`settle v ${APPLY}`).status).toBe(4);
    expect(strayKeys()).toEqual(before.get('n2/orders-r0-s1'));

    const trusted = cluster.run(`settle v --trust-metadata orders-r0-s1 ${APPLY}`);
    expect(trusted.status).toBe(0);
    expect(trusted.stdout).toMatch(/may\shave\sbeen\sacknowledged.*malachi salvage/s);
    expect(strayKeys()).toHaveLength(6);
  });

  test('stay protected when a batch is carried to one host', () => {
    const cluster = new WholeCluster('blocked-returned');
    const before = cluster.keys();
    saveBatch(cluster);

    expect(cluster.run(`settle v/n2 --plan batch.json ${APPLY}`).status).toBe(4);
    expect(cluster.keys()).toEqual(before);
  });

  test('are no reason to keep a replica stopped', () => {
    const cluster = new WholeCluster('blocked-returned');
    cluster.start(['n1', 'n2', 'n4', 'n5']);
    expect(jsonOf(cluster, 'diagnose v').json).toMatchObject({
      stopped_nodes: [{ node: 'malachi@malachi3', verdict: 'start' }],
    });
  });

  test('are no reason to stop their nodes', () => {
    const cluster = new WholeCluster('blocked-returned');
    cluster.start(cluster.hosts);
    expect(cluster.diagnose(cluster.hosts).status).toBe(0);
    expect(jsonOf(cluster, 'plan-overrun v').json).not.toHaveProperty('stray_actions');
  });

  test('are set aside before their nodes rejoin', () => {
    const cluster = new WholeCluster('blocked-returned');
    cluster.start(['n1', 'n3', 'n4']);

    expect(jsonOf(cluster, 'diagnose v').json).toMatchObject({
      stopped_nodes: [{ verdict: 'set_aside' }, { verdict: 'set_aside' }],
      next: [{ data_loss: false }],
    });
  });

  test('are backed up before a stopped cluster starts, and keep their records', () => {
    const cluster = new WholeCluster('blocked-returned');
    const before = cluster.keys();

    expect(kindsOf(followLossless(cluster))).toEqual(['keep', 'start', 'check']);

    expect(cluster.keys()).toEqual(before);
  });
});
