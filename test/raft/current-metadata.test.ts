/* Compares our replay with the state that the server's own metadata machine reported. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NEWEST_MACHINE_VERSION } from '../../src/control-plane/raft/command-shapes.js';
import { currentVolumesIn } from '../helpers/advice/current-volumes.js';
import { contentState } from '../helpers/disk/tree-state.js';
import { CurrentCluster, type TopicState } from '../helpers/raft/current-cluster.js';

const UNKNOWN_VERSION = NEWEST_MACHINE_VERSION + 1;
const SPECIAL = /killed-busy|start-race|\/sharded/;

const RECORDINGS = [...currentVolumesIn('raft'), ...currentVolumesIn('raft-0.30')];

test.each(RECORDINGS.filter((name) => !SPECIAL.test(name)))('reads the state of %s', (name) => {
  const cluster = new CurrentCluster(name);
  expect(cluster.state()).toEqual(cluster.expected);
});

test('omits an uncommitted purge, and positions that were committed before their topic existed', () => {
  const cluster = new CurrentCluster('raft/killed-busy');
  const { expected } = cluster;
  expect(cluster.saveMetadata().status).toBe(1);

  const [purged, ...otherRanges] = expected['s7012.a']?.ranges ?? [];
  expect(cluster.savedState()).toEqual({
    ...expected,
    's7012.a': {
      ...expected['s7012.a'],
      ranges: [{ ...purged, logical_start: 0 }, ...otherRanges],
    },
    's7017.a': { ...expected['s7017.a'], positions: [] },
    's7038-r1-s2_b': { ...expected['s7038-r1-s2_b'], positions: [['grüße 1', 0, 3]] },
  });
});

test('reads the empty members that a start race created, and reports the replaced ones', () => {
  const cluster = new CurrentCluster('raft/start-race');
  expect(cluster.saveMetadata()).toMatchObject({
    status: 1,
    text: expect.stringContaining('lists 46 segments, but was replaced') as string,
  });
  expect(cluster.savedState()).toEqual({});
});

test('reads moved topics and a snapshot, which lacks the commit generations', () => {
  const withoutPositions = (state: Record<string, TopicState>) =>
    Object.entries(state).map(([name, topic]) => [name, { ...topic, positions: [] }]);
  const cluster = new CurrentCluster('raft/sharded');
  expect(withoutPositions(cluster.state()).sort()).toEqual(
    withoutPositions(cluster.expected).sort(),
  );
});

/** Relabels the recorded machine version 13 as one that is not known yet. */
function atUnknownVersion(name: string): CurrentCluster {
  const cluster = new CurrentCluster(name);
  cluster.changeEntries((entry) => {
    const isUpgrade = entry.subarray(0, 12).includes('noop') && entry.at(-1) === 13;
    if (isUpgrade) entry.writeUInt8(UNKNOWN_VERSION, entry.length - 1);
  });
  return cluster;
}

test('only warns about a newer machine version', () => {
  const cluster = atUnknownVersion('raft/version-13');
  expect(cluster.saveMetadata()).toMatchObject({
    status: 0,
    text: expect.stringContaining(`machine version ${UNKNOWN_VERSION}`) as string,
  });
  expect(cluster.savedState()).toEqual(cluster.expected);
});

test('marks every segment as uncertain after an unknown command at a newer machine version', () => {
  const cluster = atUnknownVersion('raft/version-13-unknown');
  expect(cluster.saveMetadata().status).toBe(1);
  expect(cluster.savedState()).toEqual(cluster.expected);

  const { topics } = cluster.json<{ topics: { ranges: { segments: object[] }[] }[] }>(
    'metadata.json',
  );
  for (const segment of topics.flatMap(({ ranges }) => ranges.flatMap(({ segments }) => segments)))
    expect(segment).toHaveProperty('uncertain');
});

test.each(['raft/version-0-register', 'raft/version-0-split'])(
  'keeps every copy of %s through a diagnosis and a salvage',
  (name) => {
    const cluster = new CurrentCluster(name);
    const logs = () =>
      ['n1', 'n2'].map((node) => contentState(join(cluster.cwd, 'v', node, 'log')));
    const before = logs();
    expect(JSON.parse(cluster.run('diagnose', 'v', '--json').stdout)).toMatchObject({
      segments: [],
    });

    for (const directory of ['log', 'ra'])
      mkdirSync(join(cluster.cwd, 'v/n3', directory), { recursive: true });
    cluster.repair('--salvage-raft');
    expect(cluster.state()).toEqual(cluster.expected);
    expect(logs()).toEqual(before);
  },
);
