// Acts as the running nodes of one-node-cluster.mjs until stdin closes. Creates the file `serving` when ready.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { FRAME_BYTES, PEERS, framesOf, logOf, raftOf, rangeOf } from './one-node-cluster.mjs';
import { appendWal, binary, command, fileName, integer, map, tuple } from './raft-files.mjs';

const INTERVAL_MS = 50;
const { active, entries } = JSON.parse(fs.readFileSync('peers.json', 'utf8'));
for (const host of PEERS) fs.openSync(join(raftOf(host), fileName(1, 'wal')), 'a');
const logs = active.map((segment) => ({
  ...segment,
  files: [...new Set([segment.primary, ...PEERS])].map((host) =>
    fs.openSync(logOf(host, segment), 'r+'),
  ),
}));
let index = entries;

/** Appends one record to each active segment, and one offset commit to the Raft log. */
function append() {
  for (const log of logs) {
    const frame = framesOf(log.start + log.count, 1);
    for (const file of log.files)
      fs.writeSync(file, frame, 0, frame.length, log.count * FRAME_BYTES);
    log.count++;
  }
  const [{ topic, start }] = logs;
  const position = map(rangeOf(topic), tuple(integer(0), integer(start)));
  const commit = command('commit_offset', binary('billing'), binary(topic), position, integer(1));
  index++;
  for (const host of PEERS) appendWal(raftOf(host), index, [commit]);
}

setInterval(append, INTERVAL_MS);
process.stdin.on('end', () => process.exit()).resume();
fs.writeFileSync('serving', '');
