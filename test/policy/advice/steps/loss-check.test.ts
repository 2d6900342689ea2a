import { expect, test } from 'vitest';
import type {
  CopyDiagnosis,
  SegmentDiagnosis,
} from '../../../../src/policy/segment/assess/diagnose-segment.js';
import { checkForLoss, type LossFacts } from '../../../../src/policy/advice/steps/loss-check.js';
import { renumbered } from '../../../../src/policy/advice/steps/step-list.js';
import type { Draft } from '../../../../src/policy/advice/steps/step.js';

const RANGE = { first: 4n, last: 4n };

const SHORT_COPY: CopyDiagnosis = {
  node: 'n1',
  status: 'ok',
  state: 'short',
  need: 'repair',
  records: 4n,
  swept: false,
  orphanedFence: false,
  keepsRot: false,
  unfinished: null,
  from: ['n2'],
  directory: null,
  readable: [],
  behindDamage: [],
  reason: null,
};

const REPAIRABLE: SegmentDiagnosis = {
  segment: 't-r0-s0',
  control: { state: 'sealed', startOffset: 0n, length: 5n, byteSize: 300n },
  primary: null,
  verdict: 'lagging',
  copies: [SHORT_COPY],
  lost: [],
  unsure: [],
  conflictRecords: 0n,
  differing: [],
  notKnown: [],
  atRisk: [],
  unowned: [],
};

const segment = (changes: Partial<SegmentDiagnosis>) => ({
  segments: [REPAIRABLE, { ...REPAIRABLE, ...changes }],
});
const copy = (changes: Partial<CopyDiagnosis>) =>
  segment({ copies: [{ ...SHORT_COPY, ...changes }] });
const overrunBeside = (...states: CopyDiagnosis['state'][]) =>
  segment({
    copies: [
      { ...SHORT_COPY, state: 'good_after_settle', need: 'settle', overrunRecords: 3n },
      ...states.map((state) => ({ ...SHORT_COPY, state })),
    ],
  });
const step = (draft: Draft) => ({ steps: renumbered([draft]) });

test.each<[string, string, Partial<LossFacts>]>([
  ['a copy that another replica completes', 'none', {}],
  ['an overrun on a minority', 'none', overrunBeside('good', 'short')],
  ['a lost node', 'none_in_read', { lostNodes: 1 }],
  ['a copy that its node fetches', 'none', copy({ need: 'backfill' })],
  ['a replaced disk', 'none', step({ action: 'check_mount' })],
  [
    'unproven records that other replicas replace',
    'none',
    segment({ unproven: [{ nodes: ['n1'], offsets: [RANGE], kept: false }] }),
  ],
  ['records that were skipped', 'none_in_read', { hasUnreadRecords: true }],

  ['an overrun beside a missing copy', 'open', overrunBeside('good', 'missing')],
  ['an overrun beside a corrupt copy', 'open', overrunBeside('good', 'damaged')],
  ['an overrun beside a lost node', 'open', { ...overrunBeside('good'), lostNodes: 1 }],
  ['no metadata', 'open', segment({ control: null })],
  [
    'a lost record',
    'open',
    segment({ lost: [{ ...RANGE, timestampBefore: null, timestampAfter: null }] }),
  ],
  ['a truncated batch', 'open', segment({ truncated: [RANGE] })],
  ['a corrupt tail of unknown length', 'open', segment({ uncountedLoss: true })],
  ['a record that may be embedded', 'open', segment({ unsure: [RANGE] })],
  ['a record that the primary lacks', 'open', segment({ atRisk: [RANGE] })],
  ['a record of no segment', 'open', segment({ unowned: [RANGE] })],
  ['an open question', 'open', segment({ notKnown: [{ ...RANGE, what: 'damaged_end' }] })],
  ['diverged copies', 'open', segment({ conflictRecords: 1n })],
  [
    'unproven records that a repair keeps',
    'open',
    segment({ unproven: [{ nodes: ['n1'], offsets: [RANGE], kept: true }] }),
  ],
  ['a repair that truncates corruption', 'open', copy({ reasonCode: 'data_loss' })],
  ['a copy that was not read', 'open', copy({ need: 'look' })],
  ['a segment that awaits its metadata', 'open', copy({ need: 'retake' })],
  ['an interrupted change', 'open', copy({ need: 'finish' })],
  ['a held lock', 'open', step({ action: 'wait', obstacles: [] })],
  ['a segment that was not checked', 'open', step({ action: 'fix_errors', obstacles: [] })],
  ['records that are set aside', 'open', step({ action: 'set_aside', lostRecords: 1n })],
  [
    'a start that discards records',
    'open',
    step({ action: 'start', loses: [{ ...RANGE, segment: 't-r0-s0', node: 'n1' }] }),
  ],
  ['evidence elsewhere', 'open', { hasOtherEvidence: true, hasUnreadRecords: true }],
])('judges the loss with %s as %s', (_, expected, changes) => {
  const facts = {
    segments: [REPAIRABLE],
    steps: renumbered([{ action: 'create_plan' }]),
    lostNodes: 0,
    hasOtherEvidence: false,
    hasUnreadRecords: false,
  };
  expect(checkForLoss({ ...facts, ...changes })).toBe(expected);
});
