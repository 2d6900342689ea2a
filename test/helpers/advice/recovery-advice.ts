/* Reads and follows the advice of `diagnose` on an unpacked cluster, and plants the faults that tests of it share. */
import { readFileSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { basename } from 'node:path';
import { expect } from 'vitest';
import { outputOf } from '../gate/site.js';
import type { UnpackedCluster } from './unpacked-cluster.js';

interface AdvisedStep {
  readonly kind: string;
  readonly what: string;
  readonly nodes: readonly string[];
  readonly commands: readonly string[];
  readonly adopting?: readonly string[];
  readonly wait_for?: readonly string[];
  readonly report_only_sweep?: true;
}

export interface Advice {
  readonly status: number;
  readonly steps: readonly AdvisedStep[];
  readonly next: readonly { readonly command: string; readonly data_loss: boolean }[];
  readonly segments: readonly Readonly<Record<string, unknown>>[];
  readonly summary: { readonly lost_records: number };
  readonly start_order?: string;
  readonly stopped_nodes?: readonly { readonly node: string; readonly verdict: string }[];
}

/** Runs a command line that ends with a diagnosis. */
export function adviceOf(cluster: UnpackedCluster, line = `diagnose ${cluster.targets}`): Advice {
  const result = cluster.run(`${line} --json`);
  expect(result.status, outputOf(result)).toBeLessThan(2);
  const document = JSON.parse(result.stdout) as Advice & { readonly diagnosis?: Advice };
  const {
    steps = [],
    next = [],
    ...rest
  } = { ...document, ...document.diagnosis } as Partial<Advice>;
  return { ...rest, steps, next, status: result.status } as Advice;
}

export const kindsOf = ({ steps }: Advice): string[] => steps.map(({ kind }) => kind);

/** Longer journeys are taken for loops. */
const PATIENCE = 8;

/** Runs the first `next` command until none is left. None of them may be marked as a loss. */
export function followLossless(cluster: UnpackedCluster): Advice {
  let advice = adviceOf(cluster);
  for (let round = 0; round < PATIENCE; round++) {
    const [first] = advice.next;
    if (!first || first.command.includes(' --running')) return advice;
    expect(first.data_loss, first.command).toBe(false);
    const line = first.command.replace(/^malachi /, '');
    advice = adviceOf(cluster, line.includes(' --apply') ? `${line} --yes` : line);
  }
  throw new Error('the advice does not end');
}

export function loseRaftState(cluster: UnpackedCluster, host: string): void {
  const ra = cluster.at(`v/${host}/ra`);
  for (const name of readdirSync(ra)) rmSync(`${ra}/${name}`, { recursive: true });
}

/** Makes a copy of records look as if its log had rolled at its end, and the empty next file had been sealed. */
export function endInEmptySealedFile(cluster: UnpackedCluster, copy: string): void {
  const [host, segment] = copy.split('/');
  const directory = `v/${host}/log/${segment}`;
  const logs = readdirSync(cluster.at(directory)).filter((name) => name.endsWith('.log'));
  const last = `${directory}/${logs.sort().at(-1)}`;

  const bytes = readFileSync(cluster.at(last));
  let [size, end] = [0, Number(basename(last, '.log'))];
  for (; bytes.toString('latin1', size, size + 2) === 'MQ'; end++)
    size += FRAME_HEADER_BYTES + bytes.readUInt32BE(size + 2);

  truncateSync(cluster.at(last), size);
  cluster.write(last.replace(/log$/, 'sealed'), '');
  for (const suffix of ['log', 'idx', 'sealed'])
    cluster.write(`${directory}/${String(end).padStart(20, '0')}.${suffix}`, '');
}

const FRAME_HEADER_BYTES = 10;
