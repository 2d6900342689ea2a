import {
  closeSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { frames } from '../../helpers/clusters/copies.js';
import { forEachCrash } from '../../helpers/disk/crashes.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { recoverCopy, restoreAll, type CopyInRoot } from '../../helpers/operations/recovering.js';

const WRITTEN_BYTES = 150_000;
const records = frames(0, 5);

/** A copy whose torn last record is longer than the window that a node checks. */
function tornCopy(fileBytes: number): CopyInRoot & { readonly path: string } {
  const root = tempDirectory();
  const logRoot = join(root, 'n1');
  const directory = join(logRoot, 'events-r0-s0');
  mkdirSync(directory, { recursive: true });
  const torn = Buffer.alloc(WRITTEN_BYTES, 'torn');
  torn.writeUInt16BE(0x4d51);
  torn.writeUInt32BE(0xffff_fff0, 2);
  const path = join(directory, '00000000000000000000.log');
  writeFileSync(path, Buffer.concat([records, torn]));
  const fd = openSync(path, 'r+');
  ftruncateSync(fd, fileBytes);
  closeSync(fd);
  return { root, logRoot, directory, path };
}

test('leaves no trace of a long torn tail for a preallocating node', () => {
  const options = { preallocBytes: 200_000 };
  const copy = tornCopy(180_000);
  expect(recoverCopy(nodeDisk, copy, options)).toMatchObject({ outcome: 'discarded' });
  const blank = Buffer.concat([records, Buffer.alloc(200_000 - records.length)]);
  expect(readFileSync(copy.path).equals(blank)).toBe(true);
  const again = recoverCopy(nodeDisk, copy, options);
  expect(again).toMatchObject({ classification: 'blank', outcome: 'none' });
});

test('preserves every record and finishes on a rerun after a crash at any step', () => {
  const options = { preallocBytes: 200_000 };
  const prepare = () => tornCopy(180_000);
  const [before, recovered] = [readTree(prepare().directory), prepare()];
  recoverCopy(nodeDisk, recovered, options);
  const after = readTree(recovered.directory);
  forEachCrash({
    prepare,
    root: ({ root }) => root,
    work: (disk, copy) => recoverCopy(disk, copy, options),
    check: (copy, where) => {
      const { path, directory } = copy;
      expect(readFileSync(path).subarray(0, records.length).equals(records), where).toBe(true);
      recoverCopy(nodeDisk, copy, options);
      expect(readTree(directory), where).toEqual(after);
      restoreAll(nodeDisk, copy);
      expect(readTree(directory), where).toEqual(before);
    },
  });
});

test('recovers a file over 2 GiB as the dry run predicts', () => {
  const fileBytes = 2 ** 31 + 4096;
  const copy = tornCopy(fileBytes);
  const report = recoverCopy(nodeDisk, copy, { preallocBytes: 2 ** 26 });
  expect(report).toMatchObject({ outcome: 'discarded', fileBytes, afterBytes: fileBytes });
  const { size, blocks } = statSync(copy.path);
  expect({ size, isBlank: blocks < 100 }).toEqual({ size: fileBytes, isBlank: true });
});
