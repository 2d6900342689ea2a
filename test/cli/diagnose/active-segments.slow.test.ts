import { closeSync, openSync, appendFileSync, readFileSync, truncateSync, rmSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { diagnose, threeNodes } from '../../helpers/cli/diagnosing.js';
import {
  NODES,
  RECORD_BYTES,
  SmallCluster,
  kindsOf,
  recordsOf,
} from '../../helpers/cli/small-cluster.js';

describe.each(['log directories', 'inventories'])('from %s', (source) => {
  const inputsOf = (cluster: SmallCluster): string[] =>
    source === 'log directories' ? threeNodes : cluster.inventories();

  test('ranks a primary without a copy as most severe and warns not to start it yet', () => {
    const cluster = new SmallCluster();
    cluster.write('n1', 1, null);
    for (const node of NODES) cluster.write(node, 0, recordsOf(0, 9));
    const inputs = inputsOf(cluster);
    const [worst] = diagnose(cluster.cwd, inputs).segments;
    expect(worst).toMatchObject({ segment: 't-r0-s1', at_risk: [{ first: 10, last: 19 }] });
    expect(worst?.copies[0]).toMatchObject({ node: 'malachi@n1', need: 'repair' });
    expect(cluster.text('diagnose', [...inputs, '--steps'])).toMatch(
      /DO NOT START malachi@n1 .* start all nodes together. Do not wait for one node/,
    );
  });

  test('needs no action for a torn write', () => {
    const cluster = new SmallCluster();
    appendFileSync(cluster.log('n1', 1), recordsOf(20, 21).subarray(0, 25));
    expect(diagnose(cluster.cwd, inputsOf(cluster))).toMatchObject({
      steps: [],
      summary: { is_healthy: true },
    });
  });

  test('proposes healing a last record that is corrupt on every replica', () => {
    const cluster = new SmallCluster();
    for (const node of NODES)
      appendFileSync(cluster.log(node, 1), recordsOf(20, 21).fill(1, 40, 41));
    expect(kindsOf(diagnose(cluster.cwd, inputsOf(cluster)))).toContain('heal');
  });

  test('reports data loss when every copy lacks the first records', () => {
    const cluster = new SmallCluster();
    for (const node of NODES) cluster.write(node, 1, recordsOf(14, 20), 14);
    const inputs = inputsOf(cluster);
    expect(cluster.text('diagnose', [...inputs, '--steps'])).toContain(
      '4 unrecoverable records of t-r0-s1 with empty placeholders so that 6 later records',
    );
    expect(cluster.text('compare', inputs)).toContain('Not passed');
  });

  test('does not report healthy when all log directories are empty', () => {
    const cluster = new SmallCluster();
    cluster.writeMetadata(null);
    for (const node of NODES) for (const segment of [0, 1]) cluster.write(node, segment, null);
    const inputs = inputsOf(cluster);
    const { steps, summary } = diagnose(cluster.cwd, inputs);
    expect([steps[0]?.kind, steps[0]?.nodes.length, summary.is_healthy]).toEqual([
      'volume',
      3,
      false,
    ]);
    expect(cluster.text('compare', inputs)).toContain('Not passed');
  });

  test('accepts a lagging follower on running nodes, but not a divergent one', () => {
    const cluster = new SmallCluster();
    cluster.write('n2', 1, recordsOf(10, 18));
    const running = () => diagnose(cluster.cwd, [...inputsOf(cluster), '--running']);
    expect(running()).toMatchObject({ lagging: ['t-r0-s1'], summary: { is_healthy: true } });
    cluster.write('n3', 1, recordsOf(10, 20, 'new'));
    expect(kindsOf(running()).slice(0, 2)).toEqual(['retake', 'stop']);
  });
});

test('detects running nodes and reports a primary that does not catch up', () => {
  const cluster = new SmallCluster();
  cluster.write('n2', 1, recordsOf(10, 18));
  const files = NODES.map((node) => openSync(cluster.log(node, 1), 'a'));
  onTestFinished(() => files.forEach(closeSync));
  expect(cluster.text('diagnose')).toMatch(
    /^Healthy: .* Running: malachi@n1, malachi@n2 and malachi@n3/,
  );
  const again = diagnose(cluster.cwd, ['n1']).steps.at(-1);
  expect(again?.commands[0]).not.toContain('--running');
  expect(again?.choices?.[0]?.commands[0]).toMatch(/ --running$/);
  truncateSync(cluster.log('n1', 1), 9 * RECORD_BYTES);
  expect(kindsOf(diagnose(cluster.cwd))).toEqual(['retake', 'stop', 'diagnose']);
});

test.each([
  ['n1', 'new'],
  ['n2', 'old'],
])('backs up and shows divergent replicas, and lets the operator choose %s', (node, word) => {
  const cluster = new SmallCluster();
  const historyOf = (text: string): Buffer =>
    Buffer.concat([recordsOf(10, 18), recordsOf(18, 20, text)]);
  cluster.write('n1', 1, historyOf('new'));
  const result = diagnose(cluster.cwd);
  expect(kindsOf(result)).toEqual(['keep', 'decide', 'diagnose', 'start', 'check']);
  const [keep, decide] = result.steps;
  cluster.run(keep?.commands);
  expect(cluster.run(decide?.commands)).toMatch(/new 18.*new 19.*old 18.*old 19/s);
  cluster.run(decide?.choices?.find(({ when }) => when.includes(`malachi@${node}`))?.commands);
  for (const replica of NODES)
    expect(readFileSync(cluster.log(replica, 1))).toEqual(historyOf(word));
  const { summary, kept } = diagnose(cluster.cwd);
  expect([summary.is_healthy, kept[0]?.offsets]).toEqual([true, [{ first: 18, last: 19 }]]);
});

test.each([
  ['restored', 0, 22],
  ['discarded', 1, 20],
])('reports records that exist only in a backup until they are %s', (_, choice, end) => {
  const cluster = new SmallCluster();
  cluster.write('malachi-kept/earlier/malachi@n2', 1, recordsOf(10, 22));
  const {
    steps: [rescue],
    summary,
  } = diagnose(cluster.cwd);
  expect([rescue?.kind, summary.is_healthy]).toEqual(['rescue', false]);
  expect(cluster.run(rescue?.commands)).toMatch(/old 20.*old 21/s);
  cluster.run(rescue?.choices?.[choice]?.commands);
  expect(cluster.text('diagnose')).toMatch(/^Healthy/);
  expect(readFileSync(cluster.log('n1', 1))).toEqual(recordsOf(10, end));
});

test('resyncs without an unavailable replica only after the operator excludes it', () => {
  const cluster = new SmallCluster();
  cluster.write('n1', 1, recordsOf(10, 18));
  const asking = diagnose(cluster.cwd, threeNodes.slice(0, 4));
  expect(kindsOf(asking)).not.toContain('repair');
  const again = asking.steps.at(-1)?.choices?.[0]?.commands;
  const planning = cluster.run(/malachi diagnose .*/.exec(cluster.run(again)) ?? []);
  cluster.run(/malachi apply .*/.exec(planning) ?? []);
  expect(readFileSync(cluster.log('n1', 1))).toEqual(recordsOf(10, 20));
  expect(cluster.run(again)).toMatch(
    /^Healthy.*Records stored only on malachi@n3 could not be checked/s,
  );
});

test('reports that an empty copy needs repair while another replica is unavailable', () => {
  const cluster = new SmallCluster();
  rmSync(cluster.log('n1', 1));
  const twoNodes = threeNodes.toSpliced(
    threeNodes.findIndex((word) => word.startsWith('malachi@n3=')) - 1,
    2,
  );
  const { segments } = diagnose(cluster.cwd, twoNodes);
  expect(segments.find(({ segment }) => segment === 't-r0-s1')?.copies).toMatchObject([
    { node: 'malachi@n3', need: 'look' },
    { node: 'malachi@n1', need: 'repair' },
    { node: 'malachi@n2', need: 'nothing' },
  ]);
});

test('fixes a sealed file that ends in a duplicate record with a single repair', () => {
  const cluster = new SmallCluster();
  cluster.write('n2', 1, Buffer.concat([recordsOf(10, 14), recordsOf(13, 14)]));
  appendFileSync(cluster.log('n2', 1).replace(/log$/, 'sealed'), '');
  cluster.text('repair', [...threeNodes, '--apply']);
  expect(diagnose(cluster.cwd, threeNodes).segments).toEqual([]);
});
