import { describe, expect, test } from 'vitest';
import type { CopyPlan, NodePlan } from '../../../../src/policy/advice/plan/plan.js';
import {
  bytesToKeep,
  decideRemovals,
  recordSourcesOf,
  type HostRemovals,
  type PendingRemoval,
} from '../../../../src/policy/advice/plan/undo-removals.js';

describe('recordSourcesOf', () => {
  const copy = (path: string, copiedRecords: bigint) => ({ path, copiedRecords }) as CopyPlan;
  const copies = [copy('shard_1/a', 2n), copy('b', 1n), copy('truncated', 0n)];
  const nodes = [{ copies }, { copies: [copy('a', 3n)] }] as unknown as NodePlan[];
  const ofB = [{ segment: 'b', nodes: ['backup'], offsets: [] }];

  test.each([
    ['only replicas', { donated: [] }, ['a', 'b'], []],
    [
      'a donor that supplied nothing',
      { donated: [], options: { donors: ['backup'] } },
      ['a', 'b'],
      [],
    ],
    ['a donor', { donated: ofB, options: { donors: ['backup'] } }, ['a'], ['b']],
    ['a reconstruction', { donated: [], reconstructed: ofB }, ['a', 'b'], []],
    [
      'a reconstruction beside a donor',
      { donated: [], reconstructed: ofB, options: { donors: ['backup'] } },
      ['a'],
      ['b'],
    ],
    ['a plan of 0.1.0 without a donor', {}, ['a', 'b'], []],
    ['a plan of 0.1.0 with a donor', { options: { donors: ['backup'] } }, [], ['a', 'b']],
  ])('finds the sources for %s', (_, facts, fromReplicas, fromDonors) => {
    const plan = { nodes, reconstructed: [], options: { donors: [] }, ...facts };

    expect(recordSourcesOf(plan)).toEqual({ fromReplicas, fromDonors });
  });
});

describe('decideRemovals', () => {
  const SOURCES = { fromReplicas: ['copied'], fromDonors: ['donated'] };

  const removal = (segment: string, facts: Partial<PendingRemoval> = {}): PendingRemoval => ({
    segment,
    records: 5,
    deleted: false,
    keptBytes: 40,
    backupBytes: 30,
    ...facts,
  });
  const host = (node: string, facts: Partial<HostRemovals>): HostRemovals => ({
    node,
    removals: [removal('donated')],
    changedSources: [],
    fileSystem: node,
    freeBytes: 79,
    reservedBytes: 0,
    ...facts,
  });
  const keptOn = (...hosts: HostRemovals[]) =>
    decideRemovals(SOURCES, hosts).removals.map(({ kept }) => kept);

  test("keeps a donor's records, and none whose replicas are unchanged", () => {
    const removals = [removal('copied', { deleted: true }), removal('donated')];

    expect(decideRemovals(SOURCES, [host('n1', { removals })])).toEqual({
      withoutSource: ['donated'],
      removals: [
        { node: 'n1', segment: 'copied', records: 5, deleted: true, hasSource: true, kept: false },
        {
          node: 'n1',
          segment: 'donated',
          records: 5,
          deleted: false,
          hasSource: false,
          kept: true,
        },
      ],
    });
  });

  test('keeps the records whose source has changed on another host', () => {
    const hosts = [
      host('n1', { removals: [removal('copied')] }),
      host('n2', { removals: [], changedSources: ['copied'] }),
    ];

    expect(decideRemovals(SOURCES, hosts)).toMatchObject({
      withoutSource: ['donated', 'copied'],
      removals: [{ node: 'n1', hasSource: false, kept: true }],
    });
  });

  test.each<[string, PendingRemoval[], number]>([
    ["a donor's records and the plan's backup", [removal('donated'), removal('donated')], 140],
    ['records that another replica has', [removal('copied')], 0],
    ['records that are already stored', [removal('donated', { keptBytes: 0 })], 0],
  ])('counts the bytes to keep for %s', (_, removals, expected) => {
    expect(bytesToKeep(removals, new Set(['donated']))).toBe(expected);
  });

  test('shares the space of one file system among its hosts', () => {
    const shared = { fileSystem: 'one' };

    expect(keptOn(host('n1', shared), host('n2', shared))).toEqual([true, false]);
    expect(keptOn(host('n1', {}), host('n2', {}))).toEqual([true, true]);
  });

  test.each<[string, Partial<PendingRemoval>, Partial<HostRemovals>, boolean]>([
    ['a copy without records', { records: 0, keptBytes: 0 }, {}, false],
    ['records that are already stored', { keptBytes: 0 }, { freeBytes: 0, reservedBytes: 1 }, true],
    ['a quarantine on its own file system', {}, { freeBytes: 40, reservedBytes: 0 }, true],
    ["room for the plan's backup too", {}, { freeBytes: 80, reservedBytes: 10 }, true],
    ["no room for the plan's backup", {}, { freeBytes: 79, reservedBytes: 10 }, false],
  ])('decides for %s', (_, pending, space, expected) => {
    const removals = [removal('donated', pending)];

    expect(keptOn(host('n1', { removals, ...space }))).toEqual([expected]);
  });
});
