/* `compare` names the states of a diagnosis, and leads to `diagnose`. */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { threeNodes } from '../../helpers/cli/diagnosing.js';
import { SmallCluster, corruptRecords, recordsOf } from '../../helpers/cli/small-cluster.js';

const DIAGNOSE = `malachi diagnose ${threeNodes.join(' ')} --metadata metadata.json`;
const PLAN = `To plan a repair: ${DIAGNOSE} --plan-out plan.json `;

test.each<[string, 0 | 1, Buffer, string, string]>([
  ['rot in a sealed record', 0, corruptRecords(0, 10, 4), 'corrupt', PLAN],
  ['a short copy', 0, recordsOf(0, 8), 'short', PLAN],
  ['an overrun', 0, recordsOf(0, 12), 'overrun', PLAN],
  ['a blank overrun', 0, Buffer.concat([recordsOf(0, 10), Buffer.alloc(99)]), 'overrun', PLAN],
  ['a short copy of other records', 0, recordsOf(0, 8, 'new'), 'lagging', PLAN],
  ['an overrun of other records', 0, recordsOf(0, 12, 'new'), 'lagging', PLAN],
  ['a torn overrun', 0, recordsOf(0, 12).subarray(0, -9), 'overrun', PLAN],
  ['rot directly after the seal', 0, corruptRecords(0, 13, 10), 'rot after seal', PLAN],
  [
    'a torn active tail',
    1,
    recordsOf(10, 21).subarray(0, -9),
    'torn tail',
    `To find out what to do: ${DIAGNOSE} `,
  ],
  ['a torn tail after other records', 1, recordsOf(10, 21, 'new').subarray(0, -9), 'corrupt', PLAN],
])('names %s', (_, segment, bytes, word, next) => {
  const cluster = new SmallCluster();
  cluster.write('n3', segment, bytes);

  const text = cluster.text('compare');
  expect(text).toContain(` ${word} malachi@n3 `);
  expect(text).toMatch(new RegExp(`2 segments: 1 ${word} and 1 identical`));
  expect(text.slice(-next.length)).toBe(next);
});

test('does not call a copy with a bad index corrupt', () => {
  const cluster = new SmallCluster();
  writeFileSync(cluster.log('n1', 0).replace(/log$/, 'idx'), 'cut');
  expect(cluster.text('compare')).toContain('1 bad index and 1 identical');
});

test('names the corrupt copy, although shorter ones need more', () => {
  const cluster = new SmallCluster();
  cluster.write('n3', 1, corruptRecords(10, 24, 11));
  expect(cluster.run([`malachi compare ${threeNodes.join(' ')}`])).toMatch(/corrupt +malachi@n3/);
});
