import { appendFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { fileStem } from '../../../src/format/layout/names.js';
import { parseResult } from '../../helpers/cli/cli.js';
import type { Diagnosis } from '../../helpers/cli/diagnosing.js';
import { NODES, SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';
import { runNode, readableRecords } from '../../helpers/clusters/node-run.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** Simulates three hosts that use the same path by moving one host's disk there at a time. */
class Hosts {
  /** The commands run so far, in the notation of the manual: `n1$ malachi …`. */
  readonly typed: string[] = [];
  readonly #cluster: SmallCluster;
  readonly #disks = tempDirectory();
  readonly #home = join(tempDirectory(), 'malachi');

  constructor(cluster: SmallCluster) {
    this.#cluster = cluster;
    for (const host of NODES) {
      mkdirSync(join(this.#disks, host));
      renameSync(join(cluster.cwd, host), join(this.#disks, host, 'log'));
    }
    renameSync(join(cluster.cwd, 'metadata.json'), join(this.#disks, 'n1', 'metadata.json'));
  }

  /** Runs diagnose on n1 and follows the steps of every round. Returns the last diagnosis. */
  follow(
    line = `malachi diagnose --node malachi@n1=${this.#home}/log --metadata metadata.json --steps`,
    round = 1,
  ): Diagnosis {
    expect(round).toBeLessThan(5);
    const result = parseResult<Diagnosis>(this.#type(null, [`${line} --json`]));
    for (const { kind, host, commands, files = [], fetch, choices = [] } of result.steps) {
      if (kind === 'diagnose') return this.follow(commands.join(), round + 1);
      expect(kind).not.toBe('start');
      this.#type(host, commands);
      for (const file of files) {
        const [path = '', from = null] = file.split(':').reverse();
        this.#copy(from, path, host, join('malachi-pieces', basename(path)));
      }
      if (fetch) this.#copy(host, fetch.from, null, fetch.to);
      for (const choice of choices)
        if (choice.when.includes('malachi@n2')) this.#type(choice.host, choice.commands);
    }
    return result;
  }

  /** Returns the records that each node can read from its copy of the segment. */
  read(segment: string): Buffer[][] {
    return NODES.map((host) => readableRecords(join(this.#disks, host, 'log', segment)));
  }

  /** Starts the nodes, appends a record on all but n3, and returns the output of diagnose. */
  run(): string {
    for (const host of NODES) {
      const copy = join(this.#disks, host, 'log', 't-r0-s1');
      runNode(copy, { appends: false });
      if (host !== 'n3') appendFileSync(join(copy, `${fileStem(10n)}.log`), recordsOf(20, 21));
    }
    const inventories = ['malachi@n2', 'malachi@n3'].map((node) => {
      this.#type(node, [`malachi inventory --records --node ${node}=log --out now.json`]);
      this.#copy(node, 'now.json', null, `${node}.json`);
      return `--inventory ${node}.json`;
    });
    return this.#type(null, [
      `malachi diagnose --node malachi@n1=${this.#home}/log --metadata metadata.json ${inventories.join(' ')} --running`,
    ]);
  }

  #type(node: string | null, lines: readonly string[]): string {
    for (const line of lines) {
      const shown = line.replaceAll(this.#home, '/var/lib/malachi').replace(' --json', '');
      this.typed.push(`${node?.slice(-2) ?? 'n1'}$ ${shown}`);
    }
    return this.#on(node, () => this.#cluster.run(lines, this.#home));
  }

  #copy(from: string | null, source: string, to: string | null, target: string): void {
    const bytes = this.#on(from, () => readFileSync(resolve(this.#home, source)));
    this.#on(to, () => writeFileSync(resolve(this.#home, target), bytes));
  }

  #on<T>(node: string | null, work: () => T): T {
    const disk = join(this.#disks, node?.slice(-2) ?? 'n1');
    renameSync(disk, this.#home);
    try {
      return work();
    } finally {
      renameSync(this.#home, disk);
    }
  }
}

test('the recovery runbook leads from one log directory to a healthy cluster', () => {
  const cluster = new SmallCluster();
  for (const node of NODES) cluster.write(node, 0, recordsOf(0, 10).fill(1, 220, 230));
  cluster.write('n1', 1, recordsOf(10, 18));
  cluster.write('n3', 1, recordsOf(10, 20).subarray(0, -30));
  const hosts = new Hosts(cluster);
  expect(hosts.follow()).toMatchObject({
    summary: { is_healthy: true },
    filled: [{ segment: 't-r0-s0', first: 3, last: 3 }],
  });
  for (const records of hosts.read('t-r0-s0'))
    expect(Buffer.concat(records.slice(4))).toEqual(recordsOf(4, 10));
  for (const records of hosts.read('t-r0-s1'))
    expect(Buffer.concat(records)).toEqual(recordsOf(10, 20));
  expect(hosts.run()).toMatch(/^Healthy: 2 segments/);

  const manual = readFileSync(
    new URL('../../../docs/internals/manual-transfer.md', import.meta.url),
    'utf8',
  );
  const shown = manual.match(/^n\d\$ malachi (?!metadata).*/gm) ?? [];
  expect(shown.length).toBeGreaterThan(4);
  for (const line of shown) expect(hosts.typed).toContain(line);
});

test('detects divergence that inventories miss before any node starts', () => {
  const cluster = new SmallCluster();
  cluster.write('n1', 1, Buffer.concat([recordsOf(10, 17), recordsOf(17, 19, 'new')]));
  const hosts = new Hosts(cluster);
  expect(hosts.follow()).toMatchObject({
    steps: [],
    kept: expect.arrayContaining([
      expect.objectContaining({ offsets: [{ first: 17, last: 18 }] }),
    ]) as unknown,
  });
  for (const records of hosts.read('t-r0-s1'))
    expect(Buffer.concat(records)).toEqual(recordsOf(10, 20));
});
