import { expect, test } from 'vitest';
import { DEFAULT_RULES, rulesOf } from '../../../src/format/server-rules.js';
import {
  decideRecovery,
  type RecoverableFile,
  type RecoveryOptions,
} from '../../../src/policy/changes/recovery-decision.js';

const TORN: RecoverableFile = {
  sealed: false,
  fileBytes: 150,
  validBytes: 100,
  action: 'discard_tail',
  beyond: { newFrames: 0 },
  mayBeRecord: false,
};
const DEFAULTS: RecoveryOptions = { preallocBytes: 0, discardRecoverable: false };
const FULL_LENGTH = { mayBeRecord: true };
const FOLLOWED = { beyond: { newFrames: 1 } };
const PREALLOCATED = { preallocBytes: 4096 };
const OVERRIDE = { discardRecoverable: true };

test.each<[string, Partial<RecoverableFile>, Partial<RecoveryOptions>, string, number]>([
  ['a torn write', {}, {}, 'discarded', 100],
  ['a torn write, with preallocation', {}, PREALLOCATED, 'discarded', 4096],
  ['a full-length frame', FULL_LENGTH, {}, 'refused', 150],
  ['a full-length frame, with preallocation', FULL_LENGTH, PREALLOCATED, 'refused', 150],
  ['a full-length frame, with the override', FULL_LENGTH, OVERRIDE, 'discarded', 100],
  ['a tail with an intact record', FOLLOWED, {}, 'refused', 150],
  ['a tail with an intact record, with the override', FOLLOWED, OVERRIDE, 'discarded', 100],
  [
    'a full-length frame in a sealed file, with the override',
    { ...FULL_LENGTH, sealed: true, action: 'preserve' },
    OVERRIDE,
    'preserved',
    150,
  ],
])('decides on %s', (_, file, options, outcome, afterBytes) => {
  const decision = decideRecovery({ ...TORN, ...file }, { ...DEFAULTS, ...options }, DEFAULT_RULES);
  expect(decision).toMatchObject({ outcome, afterBytes });
  expect(decision.cut !== null).toBe(outcome === 'discarded');
  expect(decision.reason !== null).toBe(outcome === 'refused');
});

test.each([
  ['0.28.2', 'none', 'extended', 4096],
  ['0.28.3', 'none', 'none', 150],
  ['0.30', 'none', 'none', 150],
  ['0.30', 'discard_tail', 'discarded', 150],
] as const)(
  'with preallocation, %s and the action %s, the outcome is %s',
  (release, action, outcome, afterBytes) => {
    const options = { ...DEFAULTS, ...PREALLOCATED };
    expect(decideRecovery({ ...TORN, action }, options, rulesOf(release))).toMatchObject({
      outcome,
      afterBytes,
    });
  },
);
