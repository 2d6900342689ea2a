// Generates, in the current directory, a cluster whose node n3 has failed while n1 and n2 kept serving.
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { NODES as HOSTS, logName } from './cluster.mjs';
import { MIB, recordFrames } from './files.mjs';
import { bin } from './processes.mjs';
import * as raft from './raft-files.mjs';

const { binary, command, integer, tuple } = raft;
export const FAILED = 'n3';
export const PEERS = HOSTS.filter((host) => host !== FAILED);
const VALUE_BYTES = 1024;
/** The records that the failed primary stored but did not replicate. */
const OVERRUN = 7;
const YESTERDAY = Date.now() / 1000 - 86_400;

export const nodeOf = (host) => `malachi@${host}`;
export const raftOf = (host) => join(host, 'ra', nodeOf(host));
export const logOf = (host, { name, start }) => join(host, 'log', name, logName(start));
export const framesOf = (first, count) => recordFrames(BigInt(first), count, VALUE_BYTES);
export const FRAME_BYTES = framesOf(0, 1).length;
export const rangeOf = (topic) => tuple(binary(topic), integer(0));

/**
 * Lists the segments of one range per active segment. The node failed about halfway through the
 * last sealed segment but one. `phase` places a segment `before`, `during` or `after` that failure.
 */
export function planSegments({ sealed, sealedMib, active, activeMib }) {
  const perRange = sealed / active;
  if (!Number.isInteger(perRange) || perRange < 2)
    throw new Error('one-node: SEALED must be a multiple of ACTIVE, and at least twice as large');
  const recordsIn = (mib) => Math.floor((mib * MIB) / FRAME_BYTES);
  const [failedSeq, replicated] = [perRange - 2, recordsIn(sealedMib / 2)];
  const preallocated = Math.ceil(Math.max(sealedMib, activeMib) * MIB);
  const segments = [];
  for (let range = 0; range < active; range++) {
    const topic = `topic${range}`;
    const firstPrimary = [FAILED, ...PEERS][range % HOSTS.length];
    for (let seq = 0, start = 0; seq <= perRange; seq++) {
      const phase = seq < failedSeq ? 'before' : seq === failedSeq ? 'during' : 'after';
      const primary = phase === 'after' && firstPrimary === FAILED ? PEERS[0] : firstPrimary;
      const isSealed = seq < perRange;
      const failedOver = phase === 'during' && primary === FAILED;
      const count = failedOver ? replicated : recordsIn(isSealed ? sealedMib : activeMib);
      const name = `${topic}-r0-s${seq}`;
      const failure = {
        phase,
        failedOver,
        countAtFailure: replicated + (failedOver ? OVERRUN : 0),
      };
      segments.push({
        name,
        topic,
        seq,
        start,
        count,
        primary,
        isSealed,
        preallocated,
        ...failure,
      });
      start += count;
    }
  }
  return segments;
}

function writeCopy(host, segment, frames, { isFenced, isTrimmed }) {
  const log = logOf(host, segment);
  const copy = join(log, '..');
  fs.rmSync(copy, { recursive: true, force: true });
  fs.mkdirSync(copy);
  fs.writeFileSync(log, frames);
  if (!isTrimmed) fs.truncateSync(log, segment.preallocated);
  if (isFenced) fs.writeFileSync(join(copy, 'SEALED'), '');
  if (segment.phase !== 'before') return;
  for (const name of fs.readdirSync(copy)) fs.utimesSync(join(copy, name), YESTERDAY, YESTERDAY);
}

/** Writes the copies that were open at the failure, which also undoes a settle. */
export function writeFailedCopies(segments) {
  fs.rmSync(join(FAILED, 'malachi-quarantine'), { recursive: true, force: true });
  for (const segment of segments.filter(({ phase }) => phase === 'during')) {
    const frames = framesOf(segment.start, segment.countAtFailure);
    writeCopy(FAILED, segment, frames, { isFenced: false, isTrimmed: false });
  }
}

/** Returns the number of entries on the peers. The failed node's log ends at the failure. */
function writeRaft(segments) {
  const [early, late] = [[raft.ELECTION], []];
  for (const { topic, seq, start, count, primary, isSealed, phase } of segments) {
    const id = tuple(rangeOf(topic), integer(seq));
    const replicas = raft.replicaSet([...new Set([primary, ...HOSTS])].map(nodeOf));
    if (seq === 0) early.push(command('create_topic', binary(topic), integer(8)));
    (phase === 'after' ? late : early).push(
      command('register_segment', rangeOf(topic), id, replicas, integer(start)),
    );
    if (!isSealed) continue;
    const [log, time] =
      phase === 'before' ? [early, Math.round(YESTERDAY * 1000)] : [late, Date.now()];
    log.push(command('seal_segment', id, ...[count, count * FRAME_BYTES, time].map(integer)));
  }
  const entries = [...early, ...late];
  const entryAt = (index) => entries[index - 1];
  for (const [at, host] of HOSTS.entries()) {
    const count = host === FAILED ? early.length : entries.length;
    raft.writeMember(raftOf(host), { count, entryAt }, raft.appendWal, at + 1);
    raft.makeStartable(raftOf(host), count);
  }
  return entries.length;
}

/** Also writes `cluster.json` for access through agents, and `peers.json` for one-node-peers.mjs. */
export function writeVolumes(segments) {
  for (const host of HOSTS) {
    fs.mkdirSync(join(host, 'log'), { recursive: true });
    fs.writeFileSync(
      join(host, 'log/malachi.format'),
      'format=1\nwritten_by=0.1.0\nrequires=0.1.0\n',
    );
  }
  for (const segment of segments) {
    const { phase, isSealed, primary } = segment;
    const frames = framesOf(segment.start, segment.count);
    for (const host of phase === 'before' ? HOSTS : PEERS) {
      // While a replica is down, the followers keep their preallocated space after a seal.
      const isTrimmed = phase === 'before' || (isSealed && host === primary);
      writeCopy(host, segment, frames, { isFenced: isTrimmed || segment.failedOver, isTrimmed });
    }
  }
  writeFailedCopies(segments);
  const active = segments.filter(({ isSealed }) => !isSealed);
  fs.writeFileSync('peers.json', JSON.stringify({ active, entries: writeRaft(segments) }));
  const byNode = (value) => Object.fromEntries(HOSTS.map((host) => [nodeOf(host), value(host)]));
  const nodes = byNode((host) => resolve(host, 'log'));
  const hosts = byNode((host) => ({
    exec: ['env', `BENCH_HOST=${host}`, process.execPath],
    program: bin,
  }));
  fs.writeFileSync('cluster.json', JSON.stringify({ nodes, hosts }));
}
