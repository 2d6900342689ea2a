import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packBatches } from '../../../src/format/batch/pack.js';
import {
  writeMetadata,
  type FaultyCluster,
  type FaultySegment,
} from '../clusters/faulty-cluster.js';
import { frameAt, logName, writeLog } from '../clusters/log-files.js';
import { tempDirectory } from '../disk/temp.js';

export const NODES = ['malachi@n1', 'malachi@n2', 'malachi@n3'] as const;
/** Occurs only in the records of the healthy segment. */
export const HEALTHY_VALUE = 'a healthy record';

export interface Outage extends FaultyCluster {
  readonly copy: (node: number, range: number) => string;
}

/**
 * Writes four sealed segments, one per range. Range 0 is healthy. On n1, range 1 is corrupt, range 2
 * has an overrun, and range 3 is missing.
 *
 * @param batches range 3 consists of batches, which the format marker of n1 does not allow.
 */
export function outage({ valueBytes = 20, batches = false, shard = '' } = {}): Outage {
  const directory = tempDirectory();
  const roots = new Map(
    NODES.map((node, index) => [node, join(directory, `n${index + 1}`, 'data')]),
  );
  const copy = (node: number, range: number): string =>
    join(directory, `n${node}`, 'data', shard, `orders-r${range}-s0`);
  const segments = [0, 1, 2, 3].map((range): FaultySegment => {
    const value = range === 0 ? HEALTHY_VALUE : String(range).repeat(valueBytes);
    const frames = Array.from({ length: 8 }, (_, offset) => Buffer.from(frameAt(offset, value)));
    const truth = frames.slice(0, 6);
    for (const node of [1, 2, 3]) {
      const bytes = Buffer.concat(node === 1 && range === 2 ? frames : truth);
      if (node === 1 && range === 1) bytes.fill(0x55, 25, 35);
      writeLog(
        copy(node, range),
        0,
        batches && range === 3 ? Buffer.concat([...packBatches([bytes])]) : bytes,
      );
      writeFileSync(join(copy(node, range), logName(0, '.sealed')), '');
    }
    return { name: `orders-r${range}-s0`, start: 0n, state: 'sealed', truth, replicaSet: NODES };
  });
  rmSync(copy(1, 3), { recursive: true });
  for (const [node, root] of roots) {
    const format = batches && node !== NODES[0] ? 2 : 1;
    mkdirSync(root, { recursive: true });
    writeFileSync(
      join(root, 'malachi.format'),
      `format=${format}\nwritten_by=0.26.0\nrequires=0.26.0\n`,
    );
    writeFileSync(join(root, 'malachi.incarnation'), '1\n');
  }
  const cluster = { directory, roots, segments, copy };
  writeMetadata(cluster);
  return cluster;
}
