// Measures CPU time and peak RSS of `compare` and `plan-overrun` on many inventories. Targets: at
// most 60 s and 500 MB for 200 hosts with 5,000 copies each, and 200 MiB for three hosts sharing
// 100,000 segments. Requires 800 MB of disk.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withDirectory } from './files.mjs';
import { bin } from './processes.mjs';
import { sized } from './size.mjs';

const REPLICAS = 3;
const TOPIC_SEGMENTS = 1000;
const RECORDS = 4096;
const BYTES = RECORDS * 41;
const digest = (name, text) => createHash(name).update(text).digest('hex');

/** Describes a cluster with `copies` copies on each host. */
function clusterOf(hosts, copies) {
  return {
    nodes: Array.from({ length: hosts }, (_, host) => `malachi@n${host}.example.org`),
    segments: Array.from({ length: Math.floor((hosts * copies) / REPLICAS) }, (_, n) => n),
    hostsOf: (segment) => [0, 7, 14].map((step) => (segment + step) % hosts),
  };
}

function metadata({ nodes, segments, hostsOf }) {
  const topics = [];
  for (const segment of segments) {
    const seq = segment % TOPIC_SEGMENTS;
    if (seq === 0) {
      topics.push({ name: `topic${topics.length}`, ranges: [{ seq: 0, segments: [] }] });
    }
    const replicas = hostsOf(segment).map((host) => nodes[host]);
    topics.at(-1).ranges[0].segments.push({
      seq,
      state: 'sealed',
      start_offset: seq * RECORDS,
      length: RECORDS,
      byte_size: BYTES,
      primary: replicas[0],
      replica_set: replicas,
    });
  }
  return JSON.stringify({ topics });
}

/** Generates one copy. The second replica of every thousandth segment diverges. */
function copyOf(segment, isSecond) {
  const first = (segment % TOPIC_SEGMENTS) * RECORDS;
  const isOther = segment % 1000 === 5 && isSecond;
  const content = `${segment} ${isOther}`;
  const md5 = digest('md5', content);
  const sizes = { records: RECORDS, bytes: BYTES };
  const file = { base_offset: first, size: BYTES, md5, records: RECORDS, valid: BYTES };
  const range = { first, last: first + RECORDS - 1, ...sizes, sha256: digest('sha256', content) };
  return {
    segment: `topic${Math.floor(segment / TOPIC_SEGMENTS)}-r0-s${segment % TOPIC_SEGMENTS}`,
    shard: null,
    stored_bytes: BYTES,
    fenced: true,
    settled: null,
    log: {
      status: 'ok',
      fenced: true,
      ...sizes,
      first_offset: first,
      next_offset: first + RECORDS,
      gaps: [],
      digest: md5,
      trailing: 0,
      files: [{ ...file, classification: 'clean', frames_beyond: 0 }],
      ranges: [range],
      doubtful: [],
      missing: [],
    },
    errors: [],
  };
}

function inventory({ nodes, hostsOf }, host, held) {
  const copies = held.map((segment) => copyOf(segment, hostsOf(segment)[1] === host));
  const document = {
    schema: 'malachi.inventory/2',
    taken_at: 0,
    version: '0.0.0',
    algorithm: 'sha256',
    range_records: RECORDS,
    range_bytes: 4 * 1024 * 1024,
    nodes: [{ node: nodes[host], root: '/data', copies, complete: true, errors: [] }],
  };
  const front = JSON.stringify(document).slice(0, -1);
  return `${front},"sha256":"${digest('sha256', front)}"}`;
}

/** Writes the metadata and each host's inventory. Returns the matching command-line options. */
function writeCluster(cluster, directory) {
  const given = ['--metadata', join(directory, 'metadata.json')];
  writeFileSync(given[1], metadata(cluster));
  const held = cluster.nodes.map(() => []);
  for (const segment of cluster.segments) {
    for (const host of cluster.hostsOf(segment)) held[host].push(segment);
  }
  for (const [host, copies] of held.entries()) {
    const path = join(directory, `${host}.json`);
    writeFileSync(path, inventory(cluster, host, copies));
    given.push('--inventory', path);
  }
  return given;
}

const REPORT =
  'process.on("exit", () => { const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();' +
  'console.error(`\\n${((userCPUTime + systemCPUTime) / 1e6).toFixed(0)} s, ${(maxRSS * 1024 / 1e6).toFixed(0)} MB`); });';
const preload = ['--import', `data:text/javascript,${encodeURIComponent(REPORT)}`];

for (const [hosts, copies] of [sized([200, 5000], [6, 500]), [3, sized(100_000, 1000)]]) {
  withDirectory((directory) => {
    const given = writeCluster(clusterOf(hosts, copies), directory);
    for (const command of [['plan-overrun'], ['compare', '--only-findings', '--jobs', '1']]) {
      const run = spawnSync(process.execPath, [...preload, bin, ...command, ...given, '--json'], {
        maxBuffer: 2 ** 30,
      });
      if (run.status === null || run.status > 1) throw new Error(run.stderr.toString());
      const cost = run.stderr.toString().trim().split('\n').at(-1);
      console.log(`${hosts} hosts, ${command[0]}: exit ${run.status}, ${cost}`);
    }
  });
}
