import { cpSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NEWEST_MACHINE_VERSION } from '../../src/control-plane/raft/command-shapes.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { readTree } from '../helpers/disk/tree.js';
import { cluster } from '../helpers/raft/cluster.js';
import { command, noop, tuple } from '../helpers/raft/encoder.js';
import { VOLUMES, nodeName, register, replicas, seal, segment } from '../helpers/raft/volumes.js';

const NODES = VOLUMES.map((volume) => `--node ${nodeName(volume)}=${volume}/log`).join(' ');
const UNKNOWN_VERSION = NEWEST_MACHINE_VERSION + 1;
const WARNING = `Warning: the Raft state has machine version ${UNKNOWN_VERSION}`;
const COPY = 'n2/log/orders-r0-s1';

interface Metadata {
  readonly topics: readonly {
    readonly name: string;
    readonly ranges: readonly {
      readonly segments: readonly {
        readonly seq: number;
        readonly start_offset: number;
        readonly length: number | null;
        readonly byte_size: number;
      }[];
    }[];
  }[];
}

/** The golden cluster, whose Raft log continues at an unknown machine version. */
function upgraded(...commands: Buffer[]) {
  const volumes = cluster('clean');
  const { topics } = JSON.parse(volumes.text('expected.json')) as Metadata;
  const history = topics
    .filter(({ name }) => name === 'orders')
    .flatMap(({ ranges }) => ranges.flatMap(({ segments }) => segments))
    .flatMap(({ seq, start_offset: start, length, byte_size: bytes }) => [
      register(seq, start),
      ...(length === null ? [] : [seal(seq, length, bytes)]),
    ]);
  const audit = tuple('audit.v2', 0);
  volumes.setLog(
    ...history,
    command('create_topic', 'audit.v2', 8),
    command('register_segment', audit, tuple(audit, 0), replicas(), 0),
    noop(UNKNOWN_VERSION),
    ...commands,
  );
  return volumes;
}

test('warns about an unknown machine version and repairs as usual', () => {
  const { at, run } = upgraded();
  const original = readTree(at(COPY));
  const saved = run('metadata --ra-dir n1/ra --ra-dir n2/ra --ra-dir n3/ra --out saved.json');
  expect(saved.status).toBe(0);
  expect(saved.stdout).toContain(WARNING);
  rmSync(at(COPY), { recursive: true });
  const repaired = run(`repair ${NODES} --apply --yes`);
  expect(repaired.status).toBe(0);
  expect(repaired.stderr).toContain(WARNING);
  const log = (tree: typeof original) => [...tree].filter(([name]) => name.endsWith('.log'));
  expect(log(readTree(at(COPY)))).toEqual(log(original));
  const { status, stdout } = run('diagnose .');
  expect(status).toBe(0);
  expect(stdout).toMatch(/^Healthy/);
});

test('an unknown command blocks repairs, and no advice asks for more Raft directories', () => {
  const { at, run, contents } = upgraded(command('compact_segment', segment(0)));
  rmSync(at(COPY), { recursive: true });
  cpSync(at('n1/log/orders-r0-s2'), at('n1/log/orders-r1-s0'), { recursive: true });
  const before = contents();
  const repaired = run(`repair ${NODES} --apply --yes --trust-metadata orders-r0-s1`);
  expect(repaired.status).toBe(1);
  expect(repaired.stderr).toContain('Upgrade malachi, or fetch the metadata');
  expect(contents()).toEqual(before);
  const { status, stdout } = run('diagnose . --json');
  expect(status).toBe(1);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(stdout).toContain('Upgrade malachi on every host, and diagnose again');
  expect(stdout + repaired.stderr).not.toContain('Raft directories of all nodes');
});
