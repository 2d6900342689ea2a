import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { BLOCK_BYTES } from '../../src/policy/advice/plan/plan.js';
import { hashCopy } from '../../src/remote/copy-contents.js';
import { logName } from '../helpers/clusters/log-files.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const nearBlockEdge = fc
  .tuple(fc.nat(4), fc.integer({ min: -1, max: 1 }))
  .map(([block, shift]) => Math.max(0, block * BLOCK_BYTES + shift));

test('computes the plain SHA-256 that stored plans contain, wherever a file has zeros', async () => {
  const directory = tempDirectory();
  const name = logName(0);
  await fc.assert(
    fc.property(nearBlockEdge, fc.array(nearBlockEdge, { maxLength: 2 }), (bytes, nonzero) => {
      const contents = Buffer.alloc(bytes);
      for (const position of nonzero) if (position < bytes) contents[position] = 1;
      writeFileSync(join(directory, name), contents);
      const blocks: string[] = [];
      for (let at = 0; at < bytes; at += BLOCK_BYTES)
        blocks.push(hash('sha256', contents.subarray(at, at + BLOCK_BYTES)));
      const file = { name, bytes, sha256: hash('sha256', contents) };
      expect(hashCopy(nodeDisk, directory, true)).toStrictEqual([{ ...file, blocks }]);
      expect(hashCopy(nodeDisk, directory, false)).toStrictEqual([file]);
    }),
  );
});
