/* The cases of the salvage sweep. Each is determined by its name. */
import { Simulation, scrambled } from './simulation.js';
import { Cluster, LOSSES, type Loss, type Outcome } from './trials.js';

/** Every unsharded fixture with an intact log that starts at entry 1. */
export const REAL_LOGS = [
  ...[
    ...['clean', 'killed', 'lagging', 'overwritten', 'restarted', 'restarted-ra2', 'retention'],
    ...['split-active', 'split-merge', 'tail', 'two-folders', 'upgraded'],
  ].map((name) => `golden-control/${name}`),
  ...['short', 'group-tail', 'group-allshort', 'volume-lost', 'raft-replaced'].map(
    (name) => `golden-raft/${name}`,
  ),
];

export interface Case {
  readonly kind: keyof typeof LOSSES;
  readonly loss: Loss;
  /** Decides how the loss is spread over the nodes and their files. */
  readonly seed: number;
}

const RANDOM_GAPS = 20;

/** A number is the seed of a simulation, and a string one of `REAL_LOGS`. */
export type Source = number | string;

export const clusterOf = (source: Source): Cluster =>
  typeof source === 'number' ? Cluster.simulated(new Simulation(source)) : Cluster.real(source);

/** Every entry and tail of a real log, or ten losses of a simulated one. */
export function casesOf(source: Source, { log: { length } }: Cluster): Case[] {
  const isReal = typeof source === 'string';
  const random = scrambled(isReal ? length : ~source);
  const indexes = (count: number): number[] =>
    Array.from({ length: isReal ? length : count }, (_, at) => 1 + (isReal ? at : random(length)));
  const losses: Omit<Case, 'seed'>[] = [
    ...indexes(3).map((index) => ({ kind: 'entry' as const, loss: LOSSES.entry(index) })),
    ...indexes(2)
      .filter((first) => !isReal || first > 1)
      .map((first) => ({ kind: 'tail' as const, loss: LOSSES.tail(first, length) })),
    ...Array.from({ length: isReal ? RANDOM_GAPS : 4 }, () => ({
      kind: 'gaps' as const,
      loss: LOSSES.gaps(random, length),
    })),
    { kind: 'everything', loss: LOSSES.everything(length) },
  ];
  return losses.map((one) => ({ ...one, seed: 1 + random(2 ** 30) }));
}

export function salvageCase(cluster: Cluster, { loss, seed }: Case): Promise<Outcome> {
  cluster.damage(loss, scrambled(seed));
  return cluster.salvage(loss);
}

export function applyCase(cluster: Cluster, { loss, seed }: Case): Promise<Outcome> {
  cluster.damage(loss, scrambled(seed));
  return cluster.planAndApply(loss, seed % 2 === 0);
}
