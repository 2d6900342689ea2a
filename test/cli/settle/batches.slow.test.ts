import { expect, test } from 'vitest';
import { runInProcess } from '../../helpers/cli/in-process.js';
import {
  COPY_KINDS,
  OverrunCluster,
  REPLICAS,
  copiesOf,
  runBatch,
  type CopyKind,
} from '../../helpers/cli/overrun-cluster.js';
import { randomFrom } from '../../helpers/records/random.js';

const [N1, N2, N3] = REPLICAS;

interface Route {
  /**
   * Prepares the cluster, and returns the command that selects a batch.
   *
   * @param confirmations the options that confirm the seals that a majority exceeds.
   */
  readonly command: (
    cluster: OverrunCluster,
    confirmations: readonly string[],
  ) => string[] | Promise<string[]>;
  /** The command that carries out the batch after it was saved. */
  readonly settle?: (cluster: OverrunCluster) => string[];
  readonly nodes?: readonly string[];
  /** A dry run of `settle` prints the command that applies it, instead of the next batch. */
  readonly isJsonOnly?: true;
}

const ROUTES: Readonly<Record<string, Route>> = {
  'plan-overrun': { command: ({ inputs }) => ['plan-overrun', ...inputs] },
  'a dry run': { command: ({ inputs }) => ['settle', ...inputs], isJsonOnly: true },
  'settle --apply': { command: ({ inputs, apply }) => ['settle', ...inputs, ...apply] },
  'saved batches': {
    command: ({ inputs }) => ['plan-overrun', ...inputs],
    settle: ({ target, apply }) => ['settle', target, ...apply],
  },
  inventories: {
    nodes: [N3],
    command: async (cluster) => {
      const { stdout } = await runInProcess([
        'inventory',
        ...cluster.node(N1),
        ...cluster.node(N2),
      ]);
      const sources = ['--inventory', cluster.save('others.json', stdout), ...cluster.node(N3)];
      return ['settle', ...sources, '--metadata', cluster.snapshot, ...cluster.apply];
    },
  },
  '--drop-rot of confirmed copies': {
    command: async ({ inputs, apply }, confirmations) => {
      await runInProcess(['settle', ...inputs, ...apply, ...confirmations, '--all']);
      return ['settle', ...inputs, ...apply, ...confirmations, '--drop-rot'];
    },
  },
};

function confirmationsFor(segments: readonly (readonly CopyKind[])[]): string[] {
  return segments.flatMap((kinds, segment) => {
    const overruns = kinds.filter((kind) => kind === 'overrun' || kind === 'corrupt');
    return overruns.length > REPLICAS.length / 2 ? ['--trust-metadata', `t-r0-s${segment}`] : [];
  });
}

async function scenario(seed: number, name: string) {
  const random = randomFrom(seed);
  const pick = (): CopyKind => COPY_KINDS[random(COPY_KINDS.length)] ?? 'intact';
  const segments = Array.from({ length: 1 + random(3) }, () => REPLICAS.map(pick));
  const cluster = await OverrunCluster.create(segments);
  const route = ROUTES[name];
  if (!route) throw new Error(name);
  const { nodes = REPLICAS } = route;
  const settled = name.startsWith('--drop-rot') ? ['intact', 'overrun'] : ['intact'];
  const expected = segments.flatMap((kinds, segment) =>
    REPLICAS.filter((node, at) => nodes.includes(node) && !settled.includes(kinds[at] ?? '')).map(
      (node) => `t-r0-s${segment}/${node}`,
    ),
  );
  const size = 1 + random(3);
  const command = [
    ...(await route.command(cluster, confirmationsFor(segments))),
    '--batch-size',
    String(size),
  ];
  const batches = Math.max(1, Math.ceil(expected.length / size));
  return { cluster, route, command, expected, batches };
}

/** Follows `next_after` until `is_last`, and returns the copies of each batch. */
async function followCursor(seed: number, name: string, options: readonly string[]) {
  const { cluster, route, command, expected, batches } = await scenario(seed, name);
  const visited: string[][] = [];
  let after: string[] = [];
  for (let isLast = false; !isLast && visited.length <= batches;) {
    let result = await runBatch([...command, ...options, ...after]);
    if (route.settle) {
      const saved = cluster.save('batch.json', result.stdout);
      result = await runBatch([...route.settle(cluster), '--plan', saved]);
    }
    visited.push(copiesOf(result.batch));
    after = ['--after', String(result.batch.next_after)];
    isLast = result.batch.is_last === true;
  }
  expect(visited).toHaveLength(batches);
  return { visited: visited.flat(), expected };
}

const cases = Array.from({ length: 12 }, (_, at) =>
  Object.keys(ROUTES).map((name) => [name, at + 1] as const),
).flat();

test.each(cases)(
  'next_after with --no-wrap visits each copy once: %s, seed %i',
  async (name, seed) => {
    const { visited, expected } = await followCursor(seed, name, ['--no-wrap']);
    expect(visited).toEqual(expected);
  },
);

test.each(cases)(
  'next_after alone ends, and repeats copies only to fill the last batch: %s, seed %i',
  async (name, seed) => {
    const { visited, expected } = await followCursor(seed, name, []);
    expect(visited.slice(0, expected.length)).toEqual(expected);
    expect(expected).toEqual(expect.arrayContaining(visited));
  },
);

test.each(cases.filter(([name]) => !ROUTES[name]?.isJsonOnly))(
  'the printed commands visit each copy once: %s, seed %i',
  async (name, seed) => {
    const { cluster, route, command, expected, batches } = await scenario(seed, name);
    const visited: string[] = [];
    let next: string[] | undefined = command;
    let runs = 0;
    for (; next && runs <= batches; runs++) {
      let text: string;
      if (route.settle) {
        const saved = cluster.save('batch.json', (await runBatch(next)).stdout);
        text = (await runInProcess([...route.settle(cluster), '--plan', saved])).stdout;
        const more = /plan again with (.*)\.$/m.exec(text)?.[1]?.split(' ');
        next = more && [...command, ...more];
      } else if (command[0] === 'plan-overrun') {
        text = (await runInProcess(next)).stdout;
        const more = /^Use (.*) for the next batch\.$/m.exec(text)?.[1]?.split(' ');
        next = more && [...command, ...more];
      } else {
        text = (await runInProcess(next)).stdout;
        next = /^Next batch:\n {2}malachi (.*)$/m.exec(text)?.[1]?.split(' ');
      }
      visited.push(...(text.match(/^t-r0-s\d\/\S+(?= {2})/gm) ?? []));
    }
    expect({ visited, runs }).toEqual({ visited: expected, runs: batches });
  },
);
