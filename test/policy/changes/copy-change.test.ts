import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { orderChanges, type FileChange } from '../../../src/policy/changes/copy-change.js';
import { logName } from '../../helpers/clusters/log-files.js';

const write = (name: string): FileChange => ({ kind: 'write', name, bytes: new Uint8Array(0) });
const remove = (name: string): FileChange => ({ kind: 'remove', name });
const truncate = (name: string): FileChange => ({ kind: 'cut', name, keepBytes: 9, sizeBytes: 9 });
const replace = (name: string): FileChange => ({ kind: 'replace', name, bytes: 9, sha256: '' });

const FENCE = write('SEALED');

// The fence has the sort position of base offset 0, so only a higher offset tests its phase.
test.each<[string, FileChange[]]>([
  [
    'fences after the overrun is removed and truncated',
    [
      write(logName(10, '.idx')),
      remove(logName(30)),
      remove(logName(20)),
      truncate(logName(10)),
      FENCE,
    ],
  ],
  ['fences after a log file is replaced', [replace(logName(10)), FENCE]],
  [
    'fences after every log file is sealed',
    [
      write(logName(0, '.sealed')),
      write(logName(10, '.idx')),
      write(logName(10, '.sealed')),
      FENCE,
    ],
  ],
  ['writes SETTLED after the fence', [truncate(logName(10)), FENCE, write('SETTLED')]],
  [
    'removes a stale SETTLED before any other change',
    [remove('SETTLED'), write(logName(10, '.idx')), truncate(logName(10)), FENCE],
  ],
])('%s, whatever the order of the input', async (_, ordered) => {
  expect(orderChanges(ordered.toReversed())).toEqual(ordered);
  await fc.assert(
    fc.property(fc.shuffledSubarray(ordered, { minLength: ordered.length }), (shuffled) => {
      expect(orderChanges(shuffled)).toEqual(ordered);
    }),
  );
});
