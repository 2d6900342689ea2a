import { expect, test } from 'vitest';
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
  const decision = decideRecovery({ ...TORN, ...file }, { ...DEFAULTS, ...options });
  expect(decision).toMatchObject({ outcome, afterBytes });
  expect(decision.cut !== null).toBe(outcome === 'discarded');
  expect(decision.reason !== null).toBe(outcome === 'refused');
});
