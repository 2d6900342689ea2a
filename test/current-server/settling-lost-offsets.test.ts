/* `plan-overrun` and `settle` on the segments that Malachi 0.30.0 has sealed with lost offsets. */
import { readFileSync, rmSync, readdirSync, truncateSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { WholeCluster } from '../helpers/advice/whole-nodes.js';
import { schemaViolations } from '../helpers/cli/schema.js';

const S0 = 'orders-r0-s0';
const METADATA = '--metadata metadata.json';
const APPLY = '--apply --yes';

interface Batch {
  readonly actions: readonly { readonly segment: string }[];
}

function open(name: string, access?: Access): UnpackedCluster {
  return new UnpackedCluster(`store-0.30/${name}`, access);
}

function filesOf(cluster: UnpackedCluster, segment: string): [string, string][] {
  return [...cluster.files()].filter(([path]) => path.includes(`/${segment}/`));
}

function oneLine(text: string): string {
  return text.replace(/\s+/g, ' ');
}

/** Runs the `salvage` command in the text as it is printed, and returns the offsets that it has exported. */
function exportAsPrinted(cluster: UnpackedCluster, text: string): number[] {
  const [, command = '', file = ''] = /malachi (salvage .* --out ([\w.-]+))/.exec(text) ?? [];
  expect(cluster.run(command).status, command).toBe(0);
  const lines = readFileSync(cluster.at(file), 'utf8').trim().split('\n');
  return lines.map((line) => (JSON.parse(line) as { offset: number }).offset);
}

describe('a segment that the server sealed around rot', () => {
  test.each<[string, Access]>([
    ['hole-record', 'local'],
    ['hole-batch', 'local'],
    ['hole-unreleased', 'local'],
    ['holes-copied-record', 'local'],
    ['holes-copied-record', 'remote'],
  ])('is listed, and neither selected nor changed: %s, %s', (name, access) => {
    const cluster = open(name, access);
    const original = filesOf(cluster, S0);
    const inputs = `${cluster.targets} ${METADATA} --segment ${S0}`;

    const planned = cluster.run(`plan-overrun ${inputs} --json`);
    const settled = cluster.run(`settle ${inputs} --trust-metadata ${S0} --drop-rot ${APPLY}`);

    expect([planned.status, settled.status]).toEqual([0, 0]);
    expect(JSON.parse(planned.stdout)).toMatchObject({
      actions: [],
      short: [],
      confirmed: [],
      unreached: [],
      skipped_by_reason: { lost_offsets: 1 },
    });
    expect(filesOf(cluster, S0)).toEqual(original);
  });

  test('is complete while its file of batches has no manifest yet', () => {
    const cluster = open('hole-batch');
    const directory = cluster.at(`v/n1/log/${S0}`);
    for (const name of readdirSync(directory))
      if (!name.endsWith('.log')) rmSync(`${directory}/${name}`);

    expect(cluster.run(`plan-overrun v ${METADATA}`).status).toBe(0);
  });

  test('has a missing copy reported as short', () => {
    const cluster = open('holes-copied-record');
    rmSync(cluster.at(`v/n3/log/${S0}`), { recursive: true });

    const { status, stdout } = cluster.run(`plan-overrun v ${METADATA} --segment ${S0} --json`);

    expect(status).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ short: [{ replica: 'malachi@n3' }], unreached: [] });
  });

  test('is unreached if its only copy is truncated', () => {
    const cluster = open('hole-record');
    truncateSync(cluster.at(`v/n1/log/${S0}/00000000000000000000.log`), 100);

    const { stdout } = cluster.run(`plan-overrun v ${METADATA} --json`);

    expect(JSON.parse(stdout)).toMatchObject({ unreached: [{ length: 8, sealed_records: 7 }] });
    expect(schemaViolations(stdout)).toEqual([]);
  });

  test.each(['volumes', 'hosts', 'inventory', 'inventory --records'])(
    'has the size in its manifest, even if the snapshot omits the loss: %s',
    (source) => {
      const cluster = open('hole-record', source === 'hosts' ? 'remote' : 'local');
      const withoutLoss = (key: string, value: unknown) => (key === 'lost' ? undefined : value);
      cluster.write('m.json', JSON.stringify(cluster.readJson('metadata.json'), withoutLoss));
      const isInventory = source.startsWith('inventory');
      if (isInventory)
        cluster.write('n1.json', cluster.run(`${source} --node malachi@n1=v/n1`).stdout);

      const targets = isInventory ? '--inventory n1.json' : cluster.targets;
      const { stdout } = cluster.run(`plan-overrun ${targets} --metadata m.json --json`);

      expect(JSON.parse(stdout)).toMatchObject({ measured: 1, actions: [], short: [] });
    },
  );

  test('does not hold up the other copies of a saved batch', () => {
    const cluster = open('holes-copied-record');
    const { stdout } = cluster.run(`plan-overrun v ${METADATA} --json`);
    cluster.write('batch.json', stdout);

    expect((JSON.parse(stdout) as Batch).actions).toHaveLength(2);
    expect(cluster.run(`settle v --plan batch.json ${APPLY}`).status).toBe(0);
  });
});

describe("records beyond an operator's seal", () => {
  const BEYOND = [15, 16, 17, 18, 19, 20, 21, 22, 23];

  test.each<Access>(['local', 'remote'])(
    'are backed up from a minority, and exported by the printed command: %s',
    (access) => {
      const cluster = open('blocked-minority-batch', access);
      const inputs = `${cluster.targets} ${METADATA}`;

      const planned = cluster.run(`plan-overrun ${inputs}`);
      const dryRun = cluster.run(`settle ${inputs}`);
      const applied = cluster.run(`settle ${inputs} ${APPLY}`);

      for (const { stdout } of [planned, dryRun, applied])
        expect(oneLine(stdout)).toContain('may have been acknowledged');
      expect(applied.status).toBe(0);
      expect(exportAsPrinted(cluster, applied.stdout)).toEqual(BEYOND);
      expect(cluster.run(`plan-overrun ${inputs}`).status).toBe(0);
    },
  );

  test('are reported with --json, also by a host that has only the batch', () => {
    const cluster = open('blocked-minority-batch');
    const planned = cluster.run(`plan-overrun v ${METADATA} --json`);
    cluster.write('batch.json', planned.stdout);

    const settled = cluster.run(`settle --node malachi@n2=v/n2 --plan batch.json ${APPLY} --json`);

    expect(planned.stderr).toContain('may have been acknowledged');
    expect(settled.stderr).toContain('removed 9 records of orders-r0-s0 that may have been ack');
    expect(exportAsPrinted(cluster, settled.stderr)).toEqual(BEYOND);
  });

  test('stay on a majority until the seal is confirmed, and no refresh is advised', () => {
    const cluster = open('blocked-majority-record');
    const original = filesOf(cluster, S0);

    const refused = cluster.run(`settle v ${METADATA} ${APPLY}`);

    expect(refused.status).toBe(4);
    expect(oneLine(refused.stderr)).toContain('Start no stopped replica');
    expect(refused.stderr).not.toMatch(/refresh/i);
    expect(filesOf(cluster, S0)).toEqual(original);

    const confirmed = cluster.run(`settle v ${METADATA} --trust-metadata ${S0} ${APPLY}`);

    expect(confirmed.status).toBe(0);
    expect(exportAsPrinted(cluster, confirmed.stdout)).toEqual([5, 6, 7]);
  });

  test("are found with the nodes' Raft state", () => {
    const cluster = new WholeCluster('blocked-sealed');

    const { stdout } = cluster.run(`settle v --trust-metadata orders-r0-s1 ${APPLY}`);

    expect(exportAsPrinted(cluster, stdout)).toEqual([30, 31, 32, 33, 34]);
  });
});
