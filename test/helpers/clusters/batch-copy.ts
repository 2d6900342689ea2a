import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packBatches } from '../../../src/format/batch/pack.js';
import { logName, writeLog } from './log-files.js';
import { frames } from './copies.js';
import type { Random } from '../records/random.js';

/**
 * Writes a copy with random batch and file boundaries. About half of the files get one corrupt
 * batch. Returns the intact offsets.
 */
export function writeBatches(random: Random, directory: string, records: number): number[] {
  const intact: number[] = [];
  mkdirSync(directory);
  for (let at = 0; at < records;) {
    const [base, end] = [at, Math.min(records, at + 1 + random(30))];
    const hit = random(2) === 0 ? base + random(end - base) : -1;
    const file: Buffer[] = [];
    while (at < end) {
      const next = Math.min(end, at + 1 + random(6));
      const batch = Buffer.concat([
        ...packBatches([frames(at, next)], { codec: random(2) ? 'zstd' : 'none', batchRecords: 9 }),
      ]);
      const isHit = at <= hit && hit < next;
      const byte = random(random(3) ? 62 : batch.length);
      if (isHit) batch.writeUInt8(batch.readUInt8(byte) ^ (1 << random(8)), byte);
      file.push(isHit && random(6) === 0 ? batch.subarray(0, 1 + byte) : batch);
      for (; at < next; at++) if (!isHit) intact.push(at);
    }
    if (end < records) writeFileSync(join(directory, logName(base, '.sealed')), '');
    else file.push(Buffer.alloc(random(2) * 300));
    writeLog(directory, base, Buffer.concat(file));
  }
  return intact;
}
