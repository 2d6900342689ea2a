import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { VOLUMES, findFile, goldenCase, raDirs, segmentsOf } from '../helpers/raft/volumes.js';
import { select } from '../helpers/selection.js';

test.each([[[]], [['n2']], [['n2', 'n3']]])(
  'no flipped bit in meta.dets makes an overwritten seal certain (WAL lost on %j)',
  (withoutWal) => {
    const root = tempCopy(goldenCase('overwritten'));
    for (const volume of withoutWal) rmSync(findFile(join(root, volume), '.wal'));
    const lengths = new Set<bigint | null>();
    for (const volume of VOLUMES) {
      const path = findFile(join(root, volume), 'meta.dets');
      const bytes = readFileSync(path);
      // The term and the applied index follow the uid.
      const start = bytes.indexOf('MALACH') + 18;
      const bits = Array.from({ length: 8 * 36 }, (_, at) => 8 * start + at);
      // Only n1 has the overwritten seal. On its peers, the lowest bit stands for each byte.
      for (const bit of select(bits, (one) => volume === 'n1' || one % 8 === 0)) {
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
