import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { writeMetadata, type FaultySegment } from '../clusters/faulty-cluster.js';
import { frameAt, writeLog } from '../clusters/log-files.js';
import { tempDirectory } from '../disk/temp.js';
import { NODES, type Outage } from './outage.js';

const RECORDS = 8;
/** The intact copies start a second file here. */
const SECOND_FILE = 6;

/**
 * Writes four segments whose copies on n1 lack their last records. In range 0 the file is preallocated,
 * in range 1 it ends within a record, and in range 2 the second file is missing too. Range 3 is sealed.
 */
export function powerCut(valueBytes = 20): Outage {
  const directory = tempDirectory();
  const roots = new Map(NODES.map((node, at) => [node, join(directory, `n${at + 1}`, 'data')]));
  const copy = (node: number, range: number): string =>
    join(directory, `n${node}`, 'data', `orders-r${range}-s0`);
  for (const root of roots.values()) mkdirSync(root, { recursive: true });
  const segments = [0, 1, 2, 3].map((range): FaultySegment => {
    const value = String(range).repeat(valueBytes);
    const truth = Array.from({ length: RECORDS }, (_, at) => Buffer.from(frameAt(at, value)));
    const frames = (from: number, to: number): Buffer => Buffer.concat(truth.slice(from, to));
    const blank = Buffer.alloc(range === 0 ? 4096 : 0);
    const torn = frames(5, 6).subarray(0, range === 1 ? 25 : 0);
    writeLog(copy(1, range), 0, Buffer.concat([frames(0, 5), torn, blank]));
    for (const node of [2, 3]) {
      const end = range === 2 ? SECOND_FILE : RECORDS;
      writeLog(copy(node, range), 0, Buffer.concat([frames(0, end), blank]));
      if (end < RECORDS) writeLog(copy(node, range), end, frames(end, RECORDS));
    }
    const state = range === 3 ? 'sealed' : 'active';
    return { name: `orders-r${range}-s0`, start: 0n, state, truth, replicaSet: NODES };
  });
  const cluster = { directory, roots, segments, copy };
  writeMetadata(cluster);
  return cluster;
}
