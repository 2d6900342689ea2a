import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { STEP_KINDS } from '../../../src/policy/advice/steps/step.js';
import { writtenTimes } from '../../../src/policy/segment/findings/segments.js';
import { findExplanation } from '../../../src/output/explanations/index.js';
import { malachi } from '../../helpers/cli/cli.js';
import { diagnose, threeNodes } from '../../helpers/cli/diagnosing.js';
import {
  NODES,
  RECORD_BYTES,
  SmallCluster,
  kindsOf,
  recordsOf,
} from '../../helpers/cli/small-cluster.js';

test('refreshes outdated metadata first and repairs only the segments that it lists', () => {
  const cluster = new SmallCluster();
  for (const node of NODES) cluster.write(node, 2, recordsOf(20, 22));
  cluster.write('n2', 0, null);
  cluster.run(['cp metadata.json more.json']);
  const result = diagnose(cluster.cwd, [...threeNodes, '--metadata', 'more.json']);
  expect(kindsOf(result)).toEqual(['retake', 'repair', 'diagnose']);
  expect(result.steps[1]?.segments).toEqual(['t-r0-s0']);
  expect(result.steps[2]?.commands).toEqual([
    `malachi diagnose ${threeNodes.join(' ')} --metadata metadata.json`,
  ]);
});

test('ignores an empty leftover directory and offers to move a deleted topic away', () => {
  const cluster = new SmallCluster();
  cluster.run(['mkdir n2/old-r0-s0', 'cp -r n1/t-r0-s0 n1/gone-r0-s0']);
  const [step] = diagnose(cluster.cwd).steps;
  expect(step?.segments).toEqual(['gone-r0-s0']);
  cluster.run(step?.choices?.[0]?.commands);
  expect(cluster.text('diagnose')).toMatch(/^Healthy/);
});

test('truncates records that belong to no segment only on request, with a warning', () => {
  const cluster = new SmallCluster();
  cluster.writeMetadata({ length: 8, byte_size: 8 * RECORD_BYTES });
  for (const inputs of [threeNodes, cluster.inventories()]) {
    const { steps } = diagnose(cluster.cwd, inputs);
    expect(steps[0]).toMatchObject({ kind: 'retake', cause: 'unowned' });
    expect(steps.flatMap(({ commands }) => commands).join()).not.toContain('--apply');
  }
  const trusting = [...threeNodes, '--trust-metadata', 't-r0-s0'];
  expect(cluster.text('settle', [...trusting, '--segment', 't-r0-s0'])).toContain(
    'no segment in the metadata covers offsets 8 to 9, after t-r0-s0',
  );
  expect(cluster.text('settle', [...trusting, '--apply'])).toMatch(
    /DATA LOSS: no segment.* Before you start a stopped node.* malachi diagnose /,
  );
});

test('proposes a metadata refresh when inventories cannot verify the sealed size', () => {
  const cluster = new SmallCluster();
  for (const node of NODES) cluster.write(node, 0, recordsOf(0, 12));
  cluster.writeMetadata({ byte_size: 10 * RECORD_BYTES + 1 });
  const { segments, steps } = diagnose(cluster.cwd, cluster.inventories());
  expect(segments[0]?.not_known).toEqual([{ what: 'byte_size', first: 0, last: 9 }]);
  expect([steps[0]?.kind, diagnose(cluster.cwd).steps[0]?.kind]).toEqual(['retake', 'retake']);
});

test('offers placeholders only as an explicit choice when every copy is missing', () => {
  const cluster = new SmallCluster();
  for (const node of NODES) cluster.write(node, 0, null);
  const fill = diagnose(cluster.cwd).steps.find(({ kind }) => kind === 'fill');
  expect(fill?.commands).toEqual([]);
  cluster.run(fill?.choices?.[0]?.commands);
  expect(cluster.text('diagnose')).toMatch(/^Healthy.* Missing and replaced with 10 placeholders/);
});

test('includes the recommended --prefer in the command that repair suggests', () => {
  const cluster = new SmallCluster();
  cluster.write('n1', 1, recordsOf(10, 20).fill(1, 580, 582));
  const output = cluster.run([`malachi repair ${threeNodes.join(' ')}`]);
  cluster.run(/malachi repair .* --prefer malachi@n2 --apply/.exec(output) ?? []);
  expect(readFileSync(cluster.log('n1', 1))).toEqual(recordsOf(10, 20));
});

test.each(['metadata.json', 'n1/n1.json'])('refuses to write an inventory to %s', (out) => {
  const { cwd } = new SmallCluster();
  expect(malachi(['inventory', '--node', 'malachi@n1=n1', '--out', out], { cwd }).status).toBe(4);
});

test('omits the time of a lost record when the adjacent timestamps decrease', () => {
  expect(writtenTimes({ timestampBefore: 1_700_000_000_000n, timestampAfter: 0n })).toEqual([]);
});

test('has an explanation for every kind of step', () => {
  expect(STEP_KINDS.filter((kind) => !findExplanation(kind)?.next)).toEqual([]);
});
