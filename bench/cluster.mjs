// Generates a three-node cluster of sealed segments and lists the commands to benchmark on it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const NODES = ['n1', 'n2', 'n3'];
const NAMES = NODES.map((node) => `malachi@${node}`);

export const logName = (offset) => `${String(offset).padStart(20, '0')}.log`;

/** Returns the path of a copy's log file, assuming that every segment has `records` records. */
export function logOf(directory, node, seq, records) {
  return join(directory, node, `bench-r0-s${seq}`, logName(seq * records));
}

/**
 * Writes fenced copies of the segments in [from, to), and metadata for all segments before `to`.
 *
 * @param framesFrom encodes `records` records starting at an offset. The size must be constant.
 */
export function writeCluster(directory, { from = 0, to, records, framesFrom }) {
  for (let seq = from; seq < to; seq++) {
    const frames = framesFrom(BigInt(seq * records));
    for (const node of NODES) {
      const path = logOf(directory, node, seq, records);
      mkdirSync(join(path, '..'), { recursive: true });
      writeFileSync(path, frames);
      writeFileSync(join(path, '../SEALED'), '');
    }
  }
  for (const node of NODES) {
    writeFileSync(
      join(directory, node, 'malachi.format'),
      'format=1\nwritten_by=0.1.0\nrequires=0.1.0\n',
    );
  }
  const byteSize = framesFrom(0n).length;
  const segments = Array.from({ length: to }, (_, seq) => ({
    seq,
    state: 'sealed',
    start_offset: seq * records,
    length: records,
    byte_size: byteSize,
    sealed_at: 1_700_000_000_000,
    primary: NAMES[0],
    replica_set: NAMES,
  }));
  const topic = { name: 'bench', ranges: [{ seq: 0, segments }] };
  writeFileSync(join(directory, 'metadata.json'), JSON.stringify(topic));
}

/** Command lines by name. None modifies the cluster; output goes to the empty directory `out`. */
export function commandsOn(directory, out) {
  const roots = NODES.map((node) => join(directory, node));
  const nodes = roots.flatMap((root, at) => ['--node', `${NAMES[at]}=${root}`]);
  const cluster = [...nodes, '--metadata', join(directory, 'metadata.json')];
  return {
    inspect: ['inspect', ...roots],
    'plan-overrun': ['plan-overrun', ...cluster],
    compare: ['compare', ...cluster],
    diagnose: ['diagnose', ...cluster],
    repair: ['repair', ...cluster],
    settle: ['settle', ...cluster],
    report: ['report', ...cluster, '--out', join(out, 'report.html')],
    scrub: ['scrub', ...cluster, '--state', join(out, 'scrub.json'), '--max-rate', '1000GiB'],
    inventory: ['inventory', ...nodes],
  };
}
