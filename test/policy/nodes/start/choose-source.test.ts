import { expect, test } from 'vitest';
import type { StalenessReason } from '../../../../src/policy/metadata/staleness.js';
import {
  prefersOwnState,
  type SourceFacts,
} from '../../../../src/policy/nodes/start/choose-source.js';

const AGREEING: SourceFacts = {
  newer: 'neither',
  isOwnComplete: true,
  isQuestioned: false,
  doubts: new Set(),
  hasFindings: false,
  hidesFindings: false,
};
const doubt = (reason: StalenessReason) => ({ isQuestioned: true, doubts: new Set([reason]) });

test.each<[string, Partial<SourceFacts>, boolean]>([
  ['both agree', {}, false],
  ['they differ, but the files fit', { newer: 'raft' }, false],
  ['even a minority lists lost records', { newer: null, hidesFindings: true }, true],
  ['even a minority contradicts an entry', { newer: null, ...doubt('contradicted') }, true],
  ['a newer state may explain a finding', { newer: 'raft', hasFindings: true }, true],
  ['an older state cannot explain a finding', { newer: 'file', hasFindings: true }, false],
  ['an older state may explain the files', { newer: 'file', isQuestioned: true }, true],
  ['only a minority may explain the files', { newer: null, ...doubt('expired') }, false],
  ['the same state rules out an expiry', doubt('expired'), true],
  ['the same state rules out a reused name', doubt('reused'), true],
  ['the same state is incomplete', { ...doubt('expired'), isOwnComplete: false }, false],
  ['the same state has the same gap', doubt('unowned'), false],
])('whether the own state is preferred if %s', (_, facts, expected) => {
  expect(prefersOwnState({ ...AGREEING, ...facts })).toBe(expected);
});
