/* The sizes of the records decide where digest ranges and blocks end, and must not change a verdict. */
import { expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { ACCESSES, ACTIVE, ServingCluster } from '../../helpers/operations/serving-cluster.js';
import { seal } from '../../helpers/raft/volumes.js';
import { randomFrom } from '../../helpers/records/random.js';
import { distinctSeeds } from '../../helpers/seeds.js';

const frameAt = (at: number, size: number, fill = 1): Uint8Array =>
  encodeFrame({
    offset: BigInt(ACTIVE.start + at),
    timestamp: 1n,
    key: null,
    value: Buffer.alloc(size, fill),
    headers: [],
  });

test.each(
  distinctSeeds(100, [1, 2, 3, 7, 8, 10, 13, 14, 15, 16, 18, 21, 24, 49, 51, 56, 62, 84, 86]),
)('judges the copy of seed %i', async (seed) => {
  const random = randomFrom(seed);
  const length = 2 + random(itemAt([20, 600, 9000], random(3)));
  const anySize = (): number => 1 + random(random(50) === 0 ? 60_000 : 300);
  const sizes = Array.from({ length: length + 5 }, anySize);
  const live = sizes.map((size, at) => frameAt(at, size));
  const isSealed = random(2) === 0;
  const end = random(3) === 0 ? length + random(5) : 1 + random(length);
  const shared = Math.min(end, length);
  const at = random(2) === 0 ? shared - 1 : random(shared);
  const fault = itemAt([null, 'diverged', 'corrupt'] as const, random(at < end - 1 ? 3 : 2));
  const own = live.slice(0, end);
  if (fault === 'diverged')
    own[at] = frameAt(at, random(2) === 0 ? anySize() : itemAt(sizes, at), 2);
  if (fault === 'corrupt') own[at] = frameAt(at, itemAt(sizes, at)).fill(0xff, 6, 10);

  const cluster = new ServingCluster();
  const complete = Buffer.concat(live.slice(0, length));
  cluster.store(['n1'], ACTIVE, complete);
  cluster.store(
    ['n2'],
    ACTIVE,
    Buffer.concat(live.slice(0, 1 + random(length))),
    Buffer.alloc(4096),
  );
  cluster.store(['n3'], ACTIVE, Buffer.concat(own));
  if (isSealed) cluster.commit([seal(ACTIVE.seq, length, complete.length)]);

  const excess = end > length ? (isSealed ? 'overrun' : 'ahead') : null;
  const expected = excess === 'ahead' && fault !== 'diverged' ? excess : (fault ?? excess);
  for (const access of ACCESSES) {
    const { rejoin, summary } = await cluster.diagnose(access);
    expect(
      rejoin?.obstacles.map(({ cause }) => cause),
      access,
    ).toEqual(expected ? [expected] : []);
    expect(summary.lostRecords).toBe(0n);
  }
});
