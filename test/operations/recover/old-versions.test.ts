import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Chalk } from 'chalk';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { dumpSteps } from '../../../src/operations/dump/dump.js';
import { resolveTargets } from '../../../src/engine/copies/file-targets.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { renderInspection } from '../../helpers/operations/inspecting.js';
import { frameOf, frames, makeCopy } from '../../helpers/clusters/copies.js';
import { recoverCopy } from '../../helpers/operations/recovering.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const plainStyle = { chalk: new Chalk({ level: 0 }), columns: 80 };
const LOG = '00000000000000000000.log';

/** A frame whose length exceeds the file, followed by intact frames. */
function tornBefore(offsets: readonly number[]): Buffer {
  const torn = Buffer.from(frameOf(5).subarray(0, 26));
  torn.writeUInt32BE(1 << 20, 2);
  return Buffer.concat([torn, ...offsets.map(frameOf)]);
}

function copyWith(offsets: readonly number[]) {
  const root = tempDirectory();
  const made = makeCopy(root, {
    files: [{ base: 0, records: 5, tail: tornBefore(offsets) }],
    end: 5,
  });
  return { ...made, log: join(made.directory, LOG) };
}

test('recover refuses only for frames at or above the next offset', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(9), { minLength: 1, maxLength: 6 }), async (offsets) => {
      const copy = copyWith(offsets);
      const newFrames = offsets.filter((offset) => offset >= 5).length;
      const beyond = { frames: offsets.length, newFrames };
      const { files } = await inspect(nodeDisk, [copy.directory]);
      expect(files).toMatchObject([{ classification: 'torn', nextOffset: 5n, beyond }]);

      const report = recoverCopy(nodeDisk, copy, {});
      expect(report).toMatchObject({
        outcome: newFrames > 0 ? 'refused' : 'discarded',
        beyond,
      });
      const kept = frames(0, 5);
      const tail = newFrames > 0 ? tornBefore(offsets) : Buffer.alloc(0);
      expect(readFileSync(copy.log)).toEqual(Buffer.concat([kept, tail]));
    }),
    { numRuns: 40 },
  );
});

test.each([false, true])(
  'dump identifies old versions by the preceding record (reverse: %s)',
  (reverse) => {
    const { directory } = copyWith([1, 5, 2]);
    const files = [...resolveTargets(nodeDisk, [directory], {}).files];
    const { damages } = runToEnd(
      dumpSteps(nodeDisk, files, { fromOffset: 0n, limit: Infinity, reverse }),
    );
    expect(damages).toMatchObject([{ position: frames(0, 5).length, beyond: { newFrames: 1 } }]);
  },
);

test.each([
  [[3], 'It is an old version of a record stored earlier in the file', null],
  [[3, 4], 'They are old versions of records stored earlier in the file', null],
  [[3, 5], '1 of them is an old version of a record', 'would lose 1 intact record:'],
  [[3, 4, 5, 6], '2 of them are old versions of records', 'would lose 2 intact records:'],
  [[5, 6], null, 'would lose 2 intact records:'],
])(
  'inspect reports old versions %j and counts only new records as lost',
  async (offsets, named, lost) => {
    const { directory } = copyWith(offsets);
    const answer = await inspect(nodeDisk, [directory]);
    const text = renderInspection(answer, plainStyle).replaceAll(/\n */g, ' ');
    if (named === null) expect(text).not.toContain('old version');
    else expect(text).toContain(named);
    if (lost === null) {
      expect(text).not.toContain('WARNING');
      expect(text).toContain('discards this tail, which contains no new records.');
    } else expect(text).toContain(lost);
    expect(text.includes('malachi salvage')).toBe(lost !== null);
  },
);
