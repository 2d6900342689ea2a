import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { readCopiesSteps } from '../../../src/engine/reading/read-copies.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { takeInventory } from '../../../src/engine/inventory/take-inventory.js';
import { sumUpCopy } from '../../../src/engine/reading/sum-up-copy.js';
import { malachi } from '../../helpers/cli/cli.js';
import { frames, makeCopy } from '../../helpers/clusters/copies.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

describe.each(['00000000000000000005.idx', '00000000000000000005.sealed'])(
  '%s without its log file',
  (name) => {
    const copyWith = () => {
      const copy = makeCopy(tempDirectory(), { files: [{ base: 0, records: 5 }], end: 5 });
      const path = join(copy.directory, name);
      writeFileSync(path, '');
      return { ...copy, path };
    };

    test('is reported by inspect, which still inspects the other files', async () => {
      const { logRoot, path } = copyWith();
      const { files, errors } = await inspect(nodeDisk, [logRoot]);
      expect(files).toMatchObject([{ classification: 'clean', records: 5 }]);
      expect(errors).toMatchObject([{ path, code: 'ENOLOG', exitCode: 1 }]);
      const { status, stderr } = malachi(['inspect', logRoot]);
      expect({ status, stderr }).toEqual({
        status: 1,
        stderr: `malachi: ${path}: expected 00000000000000000005.log beside it, found none\n`,
      });
    });

    test('is reported by compare, which still compares the records', () => {
      const { directory, path } = copyWith();
      const { copies } = runToEnd(
        readCopiesSteps(nodeDisk, { paths: [directory], endOffset: null }),
      );
      expect(copies.map((copy) => sumUpCopy(nodeDisk, copy))).toMatchObject([
        { holding: { status: 'ok', records: 5 }, problems: [{ path, code: 'ENOLOG' }] },
      ]);
    });

    test('does not count toward the size of the copy', async () => {
      const { logRoot } = copyWith();
      const [node] = await takeInventory(nodeDisk, [{ node: 'n1', root: logRoot }], {});
      expect(node?.copies).toMatchObject([{ storedBytes: BigInt(frames(0, 5).length) }]);
    });
  },
);

test('is not reported when the log file exists', async () => {
  const files = [{ base: 0, records: 5, sealed: true, sidecar: Buffer.alloc(16) }];
  const { directory } = makeCopy(tempDirectory(), { files, end: 5 });
  expect((await inspect(nodeDisk, [directory])).errors).toEqual([]);
});
