/*
 * Plays three busy nodes in one process: appends records to the replicas of a range, primary first,
 * and rolls files and segments. The records and Raft entries come from files that the test prepared.
 */
const fs = require('node:fs');
const { join } = require('node:path');

const plan = JSON.parse(fs.readFileSync(process.argv[2], 'utf8'));
const { directory, volumes, nodes, recordBytes, segmentRecords, fileRecords, walEnds } = plan;
const records = fs.readFileSync(join(directory, 'records'));
const wal = fs.readFileSync(join(directory, 'wal'));
const wals = plan.wals.map((path) => fs.openSync(path, 'a'));
const segments = [];
let walEntries = 0;

const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

function commitRaftEntry() {
  const entry = wal.subarray(walEnds[walEntries], walEnds[++walEntries]);
  for (const fd of wals) fs.writeSync(fd, entry);
}

function saveMetadata() {
  const path = join(directory, 'metadata.json');
  fs.writeFileSync(
    `${path}.new`,
    JSON.stringify({ name: 'orders', ranges: [{ seq: 0, segments }] }),
  );
  fs.renameSync(`${path}.new`, path);
}

function append(copy, first, end) {
  if (!copy.file) {
    fs.mkdirSync(copy.path, { recursive: true });
    const stem = join(copy.path, String(first).padStart(20, '0'));
    copy.file = { stem, fd: fs.openSync(`${stem}.log`, 'wx'), bytes: 0 };
    if (copy.preallocates) fs.ftruncateSync(copy.file.fd, 2 * fileRecords * recordBytes);
  }
  const { file } = copy;
  const bytes = records.subarray(first * recordBytes, end * recordBytes);
  // Two writes leave a partial frame for a moment.
  for (const part of [bytes.subarray(0, 25), bytes.subarray(25)])
    file.bytes += fs.writeSync(file.fd, part, 0, part.length, file.bytes);
  if (file.bytes >= fileRecords * recordBytes) sealFile(copy);
}

function sealFile(copy) {
  if (!copy.file) return;
  const { stem, fd, bytes } = copy.file;
  fs.ftruncateSync(fd, bytes);
  fs.writeFileSync(`${stem}.sealed`, '');
  fs.closeSync(fd);
  copy.file = null;
}

for (let seq = 0; seq < plan.segments; seq++) {
  const order = volumes.map((_, at) => (seq + at) % volumes.length);
  const replicaSet = order.map((at) => nodes[at]);
  const [start, end] = [seq * segmentRecords, (seq + 1) * segmentRecords];
  const entry = { seq, state: 'active', start_offset: start, length: null, byte_size: null };
  segments.push(Object.assign(entry, { primary: replicaSet[0], replica_set: replicaSet }));
  commitRaftEntry();
  if (seq % 5 === 0) saveMetadata();
  const copies = order.map((at) => ({
    path: join(directory, volumes[at], 'log', `orders-r0-s${seq}`),
    preallocates: seq % 2 === 1,
    file: null,
  }));
  for (let first = start; first < end;) {
    const next = Math.min(end, first + 1 + Math.floor(Math.random() * 20));
    for (const copy of copies) {
      append(copy, first, next);
      pause(0.5);
    }
    first = next;
  }
  sealFile(copies[0]);
  fs.writeFileSync(join(copies[0].path, 'SEALED'), '');
  pause(2);
  const size = { length: segmentRecords, byte_size: segmentRecords * recordBytes };
  Object.assign(entry, { state: 'sealed', ...size });
  commitRaftEntry();
  copies.forEach(sealFile);
  if (seq === 1) fs.writeSync(1, 'ready\n');
}
