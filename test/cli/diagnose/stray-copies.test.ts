import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { diagnose } from '../../helpers/cli/diagnosing.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

interface Topics {
  topics: { ranges: { segments: { seq: number; primary: string; replica_set: string[] }[] }[] }[];
}

/** Removes n3 from the segment's replica set in the metadata. */
function removeThirdReplica(cwd: string, wanted: number): void {
  const metadata = join(cwd, 'metadata.json');
  const recorded = JSON.parse(readFileSync(metadata, 'utf8')) as Topics;
  const segment = recorded.topics[0]?.ranges[0]?.segments.find(({ seq }) => seq === wanted);
  Object.assign(segment ?? {}, {
    primary: 'malachi@n2',
    replica_set: ['malachi@n2', 'malachi@n1'],
  });
  writeFileSync(metadata, JSON.stringify(recorded));
}

test('backs up and uses a stray copy that has the only intact version of some records', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  // Only n3 still has the records after its corrupt one.
  for (const node of ['n1', 'n2']) {
    truncateSync(join(cwd, node, 'orders-r0-s5', '00000000000000000145.log'), 988);
  }
  removeThirdReplica(cwd, 5);
  const { segments, steps } = diagnose(cwd);
  const copies = segments.find((one) => one.segment === 'orders-r0-s5')?.copies;
  expect(copies).toContainEqual(
    expect.objectContaining({ node: 'malachi@n3', state: 'stray', need: 'keep' }),
  );
  const [keep] = steps;
  expect(keep).toMatchObject({ kind: 'keep', segments: ['orders-r0-s5'] });
  expect(keep?.nodes).toContain('malachi@n3');
  expect(steps.find(({ kind }) => kind === 'fill')?.what).toContain(
    '1 unrecoverable record of orders-r0-s5 with an empty placeholder so that 6 later records',
  );
  expect(steps.find(({ kind }) => kind === 'start')?.loses).toEqual([]);
});

test('recovers the lost tail of an active segment from a stray copy', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  for (const node of ['n1', 'n2']) {
    truncateSync(join(cwd, node, 'orders-r0-s7', '00000000000000000180.log'), 700);
  }
  removeThirdReplica(cwd, 7);
  const { steps } = diagnose(cwd);
  const repairs = steps.find(({ kind }) => kind === 'repair')?.commands.join('\n');
  expect(repairs).toContain(' --segment orders-r0-s7 ');
  expect(repairs).not.toContain(' --prefer ');
  expect(steps.find(({ kind }) => kind === 'start')?.loses).toEqual([]);
});

test.each([
  ['is the start of the replicas', [180n], undefined],
  ['has another record', [180n, 182n], 'keep'],
  ['is a leftover, whose first record a majority contradicts', [179n], 'keep'],
  ['is newer than the replicas', [181n], 'keep'],
])('acts on a stray copy of an active segment only if needed: it %s', (_, times, need) => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const frame = (offset: bigint, time = offset) =>
    encodeFrame({ offset, timestamp: time, key: null, value: Buffer.from('v'), headers: [] });
  const write = (node: string, ...frames: Uint8Array[]) =>
    writeFileSync(join(cwd, node, 'orders-r0-s7/00000000000000000180.log'), Buffer.concat(frames));
  // As the only follower, a fenced n1 would be a finding of its own.
  rmSync(join(cwd, 'n1/orders-r0-s7/SEALED'));
  for (const node of ['n1', 'n2']) write(node, frame(180n), frame(181n));
  write('n3', ...times.map((time, at) => frame(180n + BigInt(at), time)));
  removeThirdReplica(cwd, 7);
  const copies = diagnose(cwd).segments.find((one) => one.segment === 'orders-r0-s7')?.copies;
  expect(copies?.find(({ state }) => state === 'stray')?.need).toBe(need);
});
