import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { malachi } from '../cli/cli.js';

const REPLICAS = ['malachi@n1', 'malachi@n2'];

/** Generates the cluster `demo` in `cwd`. Both replicas of its only segment have records after the seal. */
export function generateExceededSeal(cwd: string): void {
  const segment = {
    topic: 'orders',
    range: 0,
    segment: 0,
    state: 'sealed',
    length: 20,
    replica_set: REPLICAS,
    records: [{ count: 23, value: 'order {offset}' }],
    copies: Object.fromEntries(REPLICAS.map((name) => [name, { count: 23 }])),
  };
  const nodes = REPLICAS.map((name) => ({ name, path: name.replace('malachi@', '') }));
  const spec = { cluster: { name: 'demo', nodes, segments: [segment] } };
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify(spec));
  expect(malachi(['fixture', 'spec.json', '--out', 'demo'], { cwd }).status).toBe(0);
}
