import { expect, test } from 'vitest';
import type { Unlisted } from '../../../src/policy/metadata/unlisted.js';
import { isMetadataOutdated } from '../../../src/policy/runbook/outdated-metadata.js';
import { NO_BOOT_FINDINGS } from '../../../src/policy/start/booted-state.js';

type Facts = Parameters<typeof isMetadataOutdated>[0];

const CURRENT: Facts = {
  prefersOwnState: false,
  unlisted: new Map(),
  expiries: new Map(),
  boot: NO_BOOT_FINDINGS,
  isPartial: false,
  plannedRaft: null,
};
const fileLacks = (kind: Unlisted) => ({ unlisted: new Map([['t-r0-s1', kind]]) });
const raftLacks = (kind: Unlisted) => ({ boot: { ...NO_BOOT_FINDINGS, ...fileLacks(kind) } });

test.each<[string, Partial<Facts>, boolean]>([
  ['nothing contradicts it', {}, false],
  ['the Raft state is newer', { prefersOwnState: true }, true],
  ['a file lacks a newer segment', fileLacks('newer'), true],
  ['a file omits a topic', fileLacks('topic'), false],
  ['the Raft state lacks a topic', raftLacks('topic'), true],
  ['it lacks an older segment', raftLacks('older'), false],
  ['a salvage corrects it', { ...raftLacks('newer'), plannedRaft: 'salvage' }, false],
  ['only some segments were read', { ...fileLacks('newer'), isPartial: true }, false],
])('whether the metadata is outdated if %s', (_, facts, expected) => {
  expect(isMetadataOutdated({ ...CURRENT, ...facts })).toBe(expected);
});
