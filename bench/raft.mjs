// Compares `malachi metadata --ra-dir` with a loop that only reads and checksums the same entries.
// With the argument `rebuild`, compares `diagnose --rebuild-raft` with `metadata --ra-dir`.
// With `salvage`, compares `--salvage-raft` with a plain rebuild and with a full diagnosis.
// With `holes`, compares rebuilds after 6 and 60 MiB of garbage in a log file with one after 4 KiB.
//
// The log has 99% offset commits, and one segment per 200 entries. Unlike the bare loop, the command also
// replays the entries. In a rebuild, each of three members has lost a `.segment` file.
//
// Results on the EPYC machine, besides those in docs/performance.md. A read is the fastest of three runs,
// and the other cases run once.
//
//   Reading 500,000 entries in .segment files     4.1 times the bare loop
//   The same in .wal files                        3.2 times the bare loop, 1.4 s, 80 MiB
//   Rebuilding 5,000,000 entries                  3.9 times `metadata --ra-dir`, which misses the target
//   Salvaging 500,000 entries with one gap        1.3 times a rebuild, 5.7 s, 161 MiB
//   Salvaging 10,000 segments without Raft state  2.3 times a full diagnosis
//
// A hole of 60 MiB takes up to 5.4 times as long as one of 4 KiB in a `.wal` file, and 1.1 times in a `.segment` file.
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { NODES, writeCluster } from './cluster.mjs';
import { withDirectory } from './files.mjs';
import { MACHINE, usageOf, usageOfNode } from './processes.mjs';
import {
  ELECTION,
  TIME,
  appendWal,
  binary,
  bytes,
  command,
  fileName,
  integer,
  map,
  replicaSet,
  tuple,
  writeMember,
  writeSegment,
} from './raft-files.mjs';
import { IS_TINY, sized } from './size.mjs';

const BARE = fileURLToPath(new URL('bare-raft.mjs', import.meta.url));
const ENTRIES_PER_ROLL = 200;
const ROUNDS = sized(3, 1);
const LOST_FILE = sized(10, 1);
const ENTRIES = sized(500_000, 20_000);
const MANY_ENTRIES = sized(10 * ENTRIES, ENTRIES);
const MODE = process.argv[2];
const IS_REBUILD = ['rebuild', 'salvage', 'holes'].includes(MODE);

const TOPIC = binary('orders');
const RANGE = tuple(TOPIC, integer(0));
const REPLICAS = replicaSet(NODES.map((node) => `malachi@${node}`));
const GROUPS = 50;
/** No commit repeats the previous one of its group. */
const COMMITS = Array.from({ length: 20 * GROUPS }, (_, n) =>
  command(
    'commit_offset',
    binary(`billing-${n % GROUPS}`),
    TOPIC,
    map(RANGE, tuple([97, 0], integer(n))),
    integer(1),
  ),
);

function entryAt(index) {
  if (index === 1) return ELECTION;
  if (index === 2) return command('create_topic', TOPIC, integer(8));
  const step = index % ENTRIES_PER_ROLL;
  // A plan would also diagnose every listed segment, so a rebuild is measured without any.
  if (IS_REBUILD || (step !== 3 && step !== 4)) return COMMITS[index % COMMITS.length];
  const seq = Math.floor(index / ENTRIES_PER_ROLL);
  const id = tuple(RANGE, integer(seq));
  return step === 3
    ? command('register_segment', RANGE, id, REPLICAS, integer(seq * 1000))
    : command('seal_segment', id, integer(1000), integer(100_000), integer(TIME));
}

function measure(count, write) {
  const root = mkdtempSync(join(tmpdir(), 'malachi-bench-'));
  const [ra, out] = [join(root, 'ra'), join(root, 'metadata.json')];
  try {
    writeMember(join(ra, 'malachi@n1'), { count, entryAt }, write);
    const result = { seconds: Infinity, bareSeconds: Infinity, peakMib: 0 };
    for (let round = 0; round < ROUNDS; round++) {
      rmSync(out, { force: true });
      const { cpuSeconds, peakMib } = usageOf('metadata', '--ra-dir', ra, '--out', out);
      result.seconds = Math.min(result.seconds, cpuSeconds);
      result.peakMib = Math.max(result.peakMib, peakMib);
      result.bareSeconds = Math.min(result.bareSeconds, usageOfNode([BARE, ra]).cpuSeconds);
    }
    const [topic] = JSON.parse(readFileSync(out, 'utf8')).topics;
    const { segments } = topic.ranges[0];
    if (topic.consumer_positions.length !== GROUPS) throw new Error('positions are missing');
    const sealed = segments.filter(({ state, uncertain }) => state === 'sealed' && !uncertain);
    if (sealed.length !== count / ENTRIES_PER_ROLL) throw new Error('the replay is incomplete');
    return result;
  } finally {
    rmSync(root, { recursive: true });
  }
}

function check(label, value, limit) {
  console.log(
    `  ${label}: ${value.toFixed(1)} (limit ${limit})${value > limit ? ' EXCEEDED' : ''}`,
  );
  if (value > limit && !IS_TINY) process.exitCode = 1;
}

/** Three members, of which `damage` spoils some. Only the plan is measured. */
function measureRebuild(count, damage, option = '--rebuild-raft', write = writeSegment) {
  const root = mkdtempSync(join(tmpdir(), 'malachi-bench-'));
  const volumes = ['n1', 'n2', 'n3'].map((name) => join(root, 'volumes', name));
  try {
    for (const [at, volume] of volumes.entries()) {
      mkdirSync(join(volume, 'log'), { recursive: true });
      writeFileSync(
        join(volume, 'log/malachi.format'),
        'format=1\nwritten_by=0.1.0\nrequires=0.1.0\n',
      );
      writeMember(join(volume, `ra/malachi@n${at + 1}`), { count, entryAt }, write, at + 1);
    }
    const directories = volumes.flatMap((volume) => ['--ra-dir', join(volume, 'ra')]);
    const reading = usageOf('metadata', ...directories, '--out', join(root, 'metadata.json'));
    damage(volumes);
    const plan = join(root, 'plan.json');
    const rebuild = usageOf('diagnose', ...volumes, '--plan-out', plan, option);
    const [group] = JSON.parse(readFileSync(plan, 'utf8')).raft_groups.filter(
      ({ group }) => group === 'log',
    );
    const lost = (group.salvage?.gaps ?? []).reduce(
      (sum, gap) => sum + (gap.last && gap.last - gap.first + 1),
      0,
    );
    // A salvaged log has one more election, which sets the machine version.
    if (group.entries !== count - lost + (group.salvage ? 1 + group.salvage.inserted.length : 0))
      throw new Error('the merged log is incomplete');
    return { ...rebuild, readingSeconds: reading.cpuSeconds };
  } finally {
    rmSync(root, { recursive: true });
  }
}

/** Each member loses another file, so all three directories are read and rewritten. */
function loseSegments(volumes) {
  for (const [at, volume] of volumes.entries())
    rmSync(join(volume, `ra/malachi@n${at + 1}/UID`, fileName(LOST_FILE * (at + 1), 'segment')));
}

/** Every member loses the same file. */
function loseEntries(volumes) {
  for (const [at, volume] of volumes.entries())
    rmSync(join(volume, `ra/malachi@n${at + 1}/UID`, fileName(sized(LOST_FILE, 2), 'segment')));
}

/** Inserts `garbage` in the middle of one member's first log file. Returns the CPU seconds of the plan. */
function measureHole(write, garbage) {
  const file = write === appendWal ? fileName(1, 'wal') : join('UID', fileName(1, 'segment'));
  const damage = ([volume]) => {
    const path = join(volume, 'ra/malachi@n1', file);
    const old = readFileSync(path);
    const middle = old.length >> 1;
    writeFileSync(path, Buffer.concat([old.subarray(0, middle), garbage, old.subarray(middle)]));
  };
  return measureRebuild(10_000, damage, '--rebuild-raft', write).cpuSeconds;
}

/** Three nodes without Raft state, and the diagnosis of the same segments with their metadata. */
function measureInference(segments) {
  const records = 20;
  const framesFrom = (first) =>
    Buffer.concat(
      Array.from({ length: records }, (_, n) =>
        encodeFrame({
          offset: first + BigInt(n),
          timestamp: 1n,
          key: bytes(`k${n}`),
          value: Buffer.alloc(100, 1),
          headers: [],
        }),
      ),
    );
  return withDirectory((root) => {
    writeCluster(root, { to: segments, records, framesFrom });
    const volumes = join(root, 'volumes');
    for (const node of NODES) {
      mkdirSync(join(volumes, node), { recursive: true });
      renameSync(join(root, node), join(volumes, node, 'log'));
    }
    const plan = join(root, 'plan.json');
    const diagnosis = usageOf('diagnose', volumes, '--metadata', join(root, 'metadata.json'));
    const salvage = usageOf('diagnose', volumes, '--plan-out', plan, '--salvage-raft');
    const inserted = JSON.parse(readFileSync(plan, 'utf8')).raft_groups.flatMap(
      (group) => group.salvage.inserted,
    );
    // The topic's creation, and a registration and a seal for each segment. The last one is fenced too.
    if (inserted.length !== 1 + 2 * segments) throw new Error('the salvaged log is incomplete');
    return [salvage, diagnosis];
  });
}

console.log(MACHINE);
if (MODE === 'holes') {
  const contents = {
    zeros: (size) => Buffer.alloc(size),
    '0xFF': (size) => Buffer.alloc(size, 0xff),
    'random bytes': randomBytes,
  };
  for (const [layout, write] of Object.entries({ '.wal': appendWal, '.segment': writeSegment }))
    for (const [name, garbageOf] of Object.entries(contents)) {
      const seconds = sized([4096, 6 << 20, 60 << 20], [4096]).map((size) =>
        measureHole(write, garbageOf(size)),
      );
      const [baseline, small, large] = seconds;
      console.log(
        `4 KiB, 6 MiB and 60 MiB of ${name} in a ${layout} file: ${seconds.map((one) => one.toFixed(2)).join(', ')} s of CPU`,
      );
      check('ratio of 6 MiB to 4 KiB', small / baseline, 2);
      check('time ratio for 10 times the hole', large / small, 10);
    }
  process.exit();
}
if (MODE === 'salvage') {
  const cases = {
    '500,000 entries with one gap, over a plain rebuild': [
      measureRebuild(ENTRIES, loseEntries, '--salvage-raft'),
      measureRebuild(ENTRIES, loseSegments),
    ],
    '10,000 segments without Raft state, over a diagnosis': measureInference(sized(10_000, 10)),
  };
  for (const [label, [salvage, baseline]] of Object.entries(cases)) {
    console.log(
      `${label}: ${salvage.cpuSeconds.toFixed(2)} and ${baseline.cpuSeconds.toFixed(2)} s of CPU`,
    );
    check('ratio', salvage.cpuSeconds / baseline.cpuSeconds, 3);
    check('peak MiB', salvage.peakMib, 400);
  }
  process.exit();
}
if (IS_REBUILD) {
  const [small, large] = [ENTRIES, MANY_ENTRIES].map((count) => {
    const { cpuSeconds, readingSeconds, peakMib } = measureRebuild(count, loseSegments);
    console.log(
      `${count} entries: ${cpuSeconds.toFixed(2)} s of CPU, metadata --ra-dir ${readingSeconds.toFixed(2)} s`,
    );
    check('ratio to metadata --ra-dir', cpuSeconds / readingSeconds, 3);
    check('peak MiB', peakMib, 300);
    return cpuSeconds;
  });
  check('time ratio for 10 times the entries', large / small, 12);
  process.exit();
}
for (const [layout, write] of Object.entries({ '.segment': writeSegment, '.wal': appendWal })) {
  const [small, large] = [ENTRIES, MANY_ENTRIES].map((count) => {
    const { seconds, bareSeconds, peakMib } = measure(count, write);
    console.log(
      `${count} entries in ${layout} files: ${seconds.toFixed(2)} s of CPU, bare loop ${bareSeconds.toFixed(2)} s`,
    );
    check('ratio to the bare loop', seconds / bareSeconds, 5);
    check('peak MiB', peakMib, 300);
    return seconds;
  });
  check('time ratio for 10 times the entries', large / small, 12);
}
