/* No command changes, or offers to change, a segment that Malachi 0.30.0 has sealed with lost offsets. */
import { cpSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Log } from '../../src/index.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { WholeCluster } from '../helpers/advice/whole-nodes.js';

const S0 = 'orders-r0-s0';
const METADATA = '--metadata metadata.json';
const APPLY = '--apply --yes';

function filesOf(cluster: UnpackedCluster, segment: string): [string, string][] {
  return [...cluster.files()].filter(([path]) => path.includes(`/${segment}/`));
}

/** Removes `lost` from the snapshot, as an operator who writes one by hand would. */
function omitLoss(cluster: UnpackedCluster): void {
  const topic = cluster.readJson('metadata.json');
  cluster.write(
    'metadata.json',
    JSON.stringify(topic, (key, value: unknown) => (key === 'lost' ? undefined : value)),
  );
}

describe.each<[string, 'the metadata' | 'a manifest', Access]>([
  ['hole-record', 'a manifest', 'local'],
  ['hole-batch', 'the metadata', 'local'],
  ['hole-unreleased', 'the metadata', 'local'],
  ['holes-copied-record', 'a manifest', 'local'],
  ['holes-copied-record', 'a manifest', 'remote'],
])('%s, with the loss known from %s, %s', (name, source, access) => {
  function open(): UnpackedCluster {
    const cluster = new UnpackedCluster(`store-0.30/${name}`, access);
    if (source === 'a manifest') omitLoss(cluster);
    return cluster;
  }

  test('is unchanged by every command, with every override', () => {
    const cluster = open();
    const { targets } = cluster;
    const original = filesOf(cluster, S0);
    const trust = `${METADATA} --trust-metadata ${S0}`;

    cluster.run(`settle ${targets} ${trust} --all --drop-rot ${APPLY}`);
    cluster.run(
      `diagnose ${targets} ${trust} --plan-out plan.json --fill-lost ${S0} --discard-unproven ${S0}`,
    );
    if (cluster.has('plan.json')) cluster.run(`apply plan.json ${targets} ${APPLY}`);
    cluster.run(`repair v ${trust} --segment ${S0} --fill-lost --heal-bits ${APPLY}`);
    cluster.run(`recover v/n1 ${APPLY}`);
    cluster.run(`reindex v/n1 ${APPLY}`);

    expect(original).not.toEqual([]);
    expect(filesOf(cluster, S0)).toEqual(original);
  });

  test('is reported as unchecked, without a loss or a change', () => {
    const cluster = open();
    const { status, stdout } = cluster.run(`diagnose ${cluster.targets} ${METADATA} --json`);
    const { errors, steps, summary } = JSON.parse(stdout) as {
      errors: { code: string; path: string }[];
      steps: { kind: string; segments: string[] }[];
      summary: object;
    };

    expect(status).toBe(1);
    expect(errors).toMatchObject([{ code: 'ELOSTOFFSETS', path: S0 }]);
    expect(summary).toMatchObject({ lost_records: 0, is_healthy: false });
    const changes = steps.filter(({ kind, segments }) => kind !== 'look' && segments.includes(S0));
    expect(changes).toEqual([]);
  });
});

test('diagnose stops no running node for such a segment, and asks for no fix', () => {
  const cluster = new WholeCluster('rot-after');
  cluster.start(['n1']);
  const { text } = cluster.diagnose(['n1']);
  expect(text).toMatch(/^Do not stop a node.* 1\. events-r0-s1 was sealed with lost offsets/);
  expect(text).not.toContain('Fix the errors');
});

test("a loss that the server declared by itself delays neither plan-overrun nor the node's start", () => {
  const cluster = new WholeCluster('rot-after');
  expect(cluster.run('plan-overrun v').status).toBe(0);
  expect(cluster.diagnose([]).text).toContain('1. Start malachi@malachi1.');
});

test.each(['diagnose v'])(
  "%s warns that a start truncates the records beyond an operator's seal",
  (line) => {
    const cluster = new WholeCluster('blocked-sealed');
    const original = filesOf(cluster, 'orders-r0-s1');

    const { status, stdout, stderr } = cluster.run(line);

    expect(status).toBe(1);
    expect(stderr).toContain('A node that starts truncates its copy at the seal');
    expect(stdout).not.toMatch(/start all nodes/i);
    expect(filesOf(cluster, 'orders-r0-s1')).toEqual(original);
  },
);

describe('a copy with declared holes that the metadata does not list', () => {
  function withCopyAt(name: string, directory: string): WholeCluster {
    const cluster = new WholeCluster(name);
    const source = new UnpackedCluster('store-0.30/hole-record').at(`v/n1/log/${S0}`);
    cpSync(source, cluster.at(directory), { recursive: true });
    return cluster;
  }

  test('forbids the start if the nodes would delete it', () => {
    const { text } = withCopyAt('three-clean', 'v/n1/log/gone-r0-s0').diagnose([]);
    expect(text).toContain('Do not start any node: the Raft state does not list gone-r0-s0');
    expect(text).not.toMatch(/start all nodes|serve the other records/i);
    expect(text.match(/malachi@malachi\d +\? unknown/g)).toHaveLength(1);
  });

  test('is no finding if its segment was deleted', () => {
    expect(withCopyAt('three-retention', 'v/n1/log/again-r0-s0').diagnose([]).status).toBe(0);
  });

  test('blocks no plan if a node could serve it, and is moved by hand before the start', () => {
    const cluster = withCopyAt('three-leftover', 'v/n3/log/logs-r1-s0');
    const original = filesOf(cluster, 'logs-r1-s0');

    cluster.run('diagnose v --plan-out plan.json');
    expect(cluster.run(`apply plan.json v ${APPLY}`).stdout).toContain('Applied plan');

    expect(filesOf(cluster, 'logs-r1-s0')).toEqual(original);
    expect(cluster.run('diagnose v --plan-out next.json').stdout.replace(/\s+/g, ' ')).toMatch(
      / 1\. Move the expired copies of logs-r1-s0 on malachi@malachi3 .* mv \S+\/logs-r1-s0 .* 2\. After step 1, start/,
    );
  });
});

test('the library does not truncate a log with declared holes', () => {
  const cluster = new UnpackedCluster('store-0.30/hole-record');
  const original = cluster.files();
  const { log } = Log.open(cluster.at(`v/n1/log/${S0}`));

  expect(() => log.truncate(2n)).toThrow('its manifest declares lost offsets');

  log.close();
  expect(cluster.files()).toEqual(original);
});
