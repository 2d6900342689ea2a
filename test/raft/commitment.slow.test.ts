import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { VOLUMES, findFile, goldenCase, raDirs, segmentsOf } from '../helpers/raft/volumes.js';

test.each([[[]], [['n2']], [['n2', 'n3']]])(
  'no flipped bit in meta.dets makes an overwritten seal certain (WAL lost on %j)',
  (withoutWal) => {
    const root = tempCopy(goldenCase('overwritten'));
    for (const volume of withoutWal) rmSync(findFile(join(root, volume), '.wal'));
    const lengths = new Set<bigint | null>();
    for (const path of VOLUMES.map((volume) => findFile(join(root, volume), 'meta.dets'))) {
      const bytes = readFileSync(path);
      // The term and the applied index follow the uid.
      const start = bytes.indexOf('MALACH') + 18;
      for (let bit = 8 * start; bit < 8 * (start + 36); bit++) {
        const mask = (at: number) => (at === bit >> 3 ? 1 << (bit & 7) : 0);
        writeFileSync(
          path,
          bytes.map((byte, at) => byte ^ mask(at)),
        );
        const [, second] = segmentsOf(readRaftMetadata(raDirs(root)));
        if (second && !second.uncertain) lengths.add(second.length);
      }
      writeFileSync(path, bytes);
    }
    expect([...lengths]).toEqual(withoutWal.length === 0 ? [25n] : []);
  },
);
