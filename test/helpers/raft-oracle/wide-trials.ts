/* A trial of the wide profile: a history, an outage and its salvage, more writes, and a second outage. */
import { vi } from 'vitest';
import type { Random } from '../records/random.js';
import { blockedSegments, checkContract, replay, type Violation } from './contract.js';
import { readDisks, type Disks, type RaftEntry } from './files.js';
import { commandOf } from './machine.js';
import { pick, scrambled } from './simulation.js';
import { Cluster, LOSSES, type Loss, type Outcome } from './trials.js';
import { WideSimulation, type Profile } from './wide-simulation.js';

const HOUR = 3_600_000;
/** Every fifth trial is planned and applied, even if its inference passes. */
const APPLY_EVERY = 5;

export interface Outage {
  readonly kind: keyof typeof LOSSES | 'old ra/';
  readonly original: readonly RaftEntry[];
  readonly originalDisks: Disks;
  readonly loss: Loss;
  readonly outcome: Outcome;
  /** The log directories after the recovery. */
  readonly disks: Disks;
  readonly violations: Violation[];
}

export interface Trial {
  readonly seed: number;
  readonly clockError: number;
  /** Whether the first salvage is refused, but is not with right clocks. */
  readonly isRefusedForClocks: boolean;
  /** The second outage follows only a salvage that passed. */
  readonly outages: readonly Outage[];
}

/**
 * Which salvages are planned and applied. The others only run the inference, which is much faster. A plan adds
 * checks and segment repairs, so `failures` confirms each failure of the inference, and `refusals` each refusal too.
 */
export type Plans = 'failures' | 'refusals' | 'all';

export async function runTrial(seed: number, wanted: Plans, profile: Profile = {}): Promise<Trial> {
  const plans = seed % APPLY_EVERY === 0 ? 'all' : wanted;
  const simulation = new WideSimulation(seed, profile);
  const { clockError } = simulation;
  const first = await runOutage(simulation, scrambled(~seed), plans);
  const { outcome, disks, violations } = first;
  const isRefused = outcome.kind === 'refused';
  let isRefusedForClocks = false;
  if (clockError !== 0 && (isRefused || droppedBy(first).length > 0)) {
    const control = await runOutage(
      new WideSimulation(seed, { ...profile, hasRightClocks: true }),
      scrambled(~seed),
      plans,
    );
    isRefusedForClocks = isRefused && control.outcome.kind !== 'refused';
    const usual = control.outcome.kind === 'refused' ? droppedBy(first) : droppedBy(control);
    for (const index of droppedBy(first).filter((one) => !usual.includes(one)))
      violations.push({ invariant: 'clock: drops an accepted command', detail: `entry ${index}` });
  }
  if (outcome.kind === 'refused' || violations.length > 0)
    return { seed, clockError, isRefusedForClocks, outages: [first] };
  simulation.resume(outcome.log, disks);
  const { now } = Date;
  // The second salvage must be later than the simulated commands.
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + HOUR);
  try {
    const second = await runOutage(simulation, scrambled(seed + 2 ** 30), plans);
    return { seed, clockError, isRefusedForClocks, outages: [first, second] };
  } finally {
    clock.mockRestore();
  }
}

/** The indexes of the surviving commands that the server accepted, and that the new log lacks or refuses. */
export function droppedBy({ original, loss, outcome }: Outage): number[] {
  if (outcome.kind === 'refused') return [];
  const { commands } = replay(outcome.log);
  const effective = new Set(
    commands.flatMap((one) => (one.isAccepted ? one.bytes.toString('hex') : [])),
  );
  return replay(original)
    .commands.filter(
      ({ name, index, isAccepted }) => name !== 'noop' && isAccepted && !loss.includes(index),
    )
    .flatMap(({ index, bytes }) => (effective.has(bytes.toString('hex')) ? [] : index));
}

function chooseLoss(log: readonly RaftEntry[], random: Random): Pick<Outage, 'kind' | 'loss'> {
  const { length } = log;
  const names = log.map(({ bytes }) => commandOf(bytes).name);
  const roll = random(12);
  if (roll < 4) {
    // Choosing the name first makes the loss of a rare command as likely as that of a commit.
    const name = pick(random, [...new Set(names)]);
    const indexes = names.flatMap((one, at) => (one === name ? at + 1 : []));
    return { kind: 'entry', loss: LOSSES.entry(Number(pick(random, indexes))) };
  }
  if (roll < 8) return { kind: 'gaps', loss: LOSSES.gaps(random, length) };
  if (roll === 11) return { kind: 'everything', loss: LOSSES.everything(length) };
  return {
    kind: roll === 8 ? 'tail' : 'old ra/',
    loss: LOSSES.tail(2 + random(length - 1), length),
  };
}

async function runOutage(
  simulation: WideSimulation,
  random: Random,
  plans: Plans,
): Promise<Outage> {
  // The log's length decides, so that the other choices of a seed do not depend on this one.
  const { nodes, log } = simulation;
  if (log.length % 4 === 0) simulation.loseVolume(String(nodes[log.length % nodes.length]));
  const cluster = Cluster.simulated(simulation);
  const [original, originalDisks] = [cluster.log, readDisks(cluster.roots)];
  const { kind, loss } = chooseLoss(original, random);
  if (kind === 'old ra/') cluster.restoreBackup(original.length - loss.length);
  else cluster.damage(loss, random);
  const judge = (outcome: Outcome, disks: Disks): Outage => {
    const facts = { original, originalDisks, disks };
    const violations =
      outcome.kind === 'refused'
        ? []
        : checkContract({
            ...facts,
            ...outcome,
            lost: new Set(loss),
            isRewritten: outcome.kind === 'rewritten',
            findings: outcome.review?.findings ?? [],
          });
    if (outcome.kind !== 'refused')
      for (const detail of blockedSegments(replay(outcome.log).state, cluster.roots))
        violations.push({ invariant: 'range: takes no write', detail });
    return { ...facts, kind, loss, outcome, violations };
  };
  if (plans !== 'all') {
    const inferred = judge(await cluster.salvage(loss), originalDisks);
    // Only a plan pads active segments, and saves unlisted records.
    const needsPlan =
      inferred.violations.length > 0 ||
      (plans === 'refusals' && inferred.outcome.kind === 'refused');
    if (!needsPlan) return inferred;
  }
  const outcome = await cluster.planAndApply(loss, false);
  const applied = judge(outcome, readDisks(cluster.roots));
  if (outcome.kind !== 'refused' && applied.violations.length === 0) {
    const { next } = await cluster.diagnose();
    const text = JSON.stringify(next ?? [], (_, value: unknown) =>
      typeof value === 'bigint' ? 0 : value,
    );
    if (text.includes('--salvage-raft'))
      applied.violations.push({ invariant: 'diagnosis: offers the salvage again', detail: text });
  }
  return applied;
}
