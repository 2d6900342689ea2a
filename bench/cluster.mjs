// Three nodes with copies of the same sealed segments, and the commands that look at all of them.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const NODES = ['n1', 'n2', 'n3'];
const NAMES = NODES.map((node) => `malachi@${node}`);

/** The log file of a node's copy of a segment that has so many records, as have all before it. */
export function logOf(directory, node, seq, records) {
  const name = `${String(seq * records).padStart(20, '0')}.log`;
  return join(directory, node, `bench-r0-s${seq}`, name);
}

/**
 * Writes the fenced copies of the segments `from` to below `to`, and the metadata of all up to there.
 *
 * @param framesFrom makes the bytes of `records` records from an offset on, the same number of bytes each time.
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
    writeFileSync(join(directory, node, 'malachi.format'), 'format=1\nrequires=0.1.0\n');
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

/** Command lines by their names; none changes the cluster. @param out an empty directory for what they write. */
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
