/*
 * Boots the real `ra` on salvaged logs that the oracle accepts. Skipped unless RABBITMQ_PREFIX names an
 * installation. TEST_SEEDS sets the number of simulations.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { applyCase, casesOf, clusterOf } from '../../helpers/raft-oracle/cases.js';
import { commandOf } from '../../helpers/raft-oracle/machine.js';
import { RABBITMQ_PREFIX, RealRa, hasFailed } from '../../helpers/real-ra/real-ra.js';
import { seeds } from '../../helpers/seeds.js';

const SEEDS = seeds(2, 9);

describe.runIf(RABBITMQ_PREFIX)('the real ra applies every command of a salvaged log', () => {
  let ra: RealRa;
  beforeAll(() => void (ra = new RealRa(String(RABBITMQ_PREFIX))));
  afterAll(() => ra.close());

  test.for([...SEEDS, 'golden-raft/short'])('%s', async (source, { skip }) => {
    const cluster = clusterOf(source);
    const cases = casesOf(source, cluster);
    const number = typeof source === 'number' ? (7 * source + 9) % cases.length : cases.length - 1;
    const outcome = await applyCase(cluster, itemAt(cases, number));
    if (outcome.kind === 'refused') return skip(outcome.reason);
    expect(outcome.faults).toEqual([]);
    const { alone, joined } = await ra.boot(cluster.raftDirectories);
    const reports = Object.values(joined);
    expect([...Object.values(alone), ...reports].filter(hasFailed)).toEqual([]);
    const commands = outcome.log.filter(({ bytes }) => commandOf(bytes).name !== 'noop').length;
    expect(reports[0]?.members?.['malachi_log']).toMatchObject({ commands });
    expect(reports).toEqual(cluster.raftDirectories.map(() => reports[0]));
  });
});
