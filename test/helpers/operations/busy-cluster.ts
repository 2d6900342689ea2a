import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bin } from '../cli/cli.js';
import { RECORD_BYTES, recordsOf } from '../cli/small-cluster.js';
import { tempDirectory } from '../disk/temp.js';
import { command, noop, numbered, walFile } from '../raft/encoder.js';
import {
  CREATE,
  VOLUMES,
  findFile,
  nodeName,
  range,
  replicas,
  seal,
  segment,
  writeMember,
} from '../raft/volumes.js';

const SEGMENTS = 400;
const SEGMENT_RECORDS = 200;
const WRITER = fileURLToPath(new URL('busy-writer.cjs', import.meta.url));

const FIRST_ENTRIES = [noop(12), CREATE];

/** Encodes everything that the writer will append. Each node in turn is the primary. */
function prepareAppends() {
  const commands = Array.from({ length: SEGMENTS }, (_, seq) => {
    const order = [...VOLUMES.slice(seq % 3), ...VOLUMES.slice(0, seq % 3)];
    return [
      command('register_segment', range(), segment(seq), replicas(order), seq * SEGMENT_RECORDS),
      seal(seq, SEGMENT_RECORDS, SEGMENT_RECORDS * RECORD_BYTES),
    ];
  }).flat();
  const sizeOf = (bodies: readonly Buffer[]): number => walFile('UID', numbered(bodies)).length;
  let end = sizeOf(FIRST_ENTRIES);
  const walEnds = [
    end,
    ...commands.map((body) => (end += sizeOf([CREATE, body]) - sizeOf([CREATE]))),
  ];
  const wal = walFile('UID', numbered([...FIRST_ENTRIES, ...commands]));
  return { wal, walEnds, records: recordsOf(0, SEGMENTS * SEGMENT_RECORDS) };
}

let appends: ReturnType<typeof prepareAppends> | undefined;

/**
 * Runs `work` beside a process that writes to three volumes. The directory also has a metadata.json
 * that is up to five rolls old, and the cluster files local.json and agents.json.
 *
 * @throws Error if the writer ended before `work` did.
 */
export async function besideWriter<T>(work: (directory: string) => T): Promise<T> {
  const directory = tempDirectory();
  const { wal, walEnds, records } = (appends ??= prepareAppends());
  const save = (name: string, content: object): void =>
    writeFileSync(
      join(directory, name),
      Buffer.isBuffer(content) ? content : JSON.stringify(content),
    );
  const wals = VOLUMES.map((volume) => {
    const raft = join(directory, volume, 'ra', nodeName(volume));
    cpSync(writeMember(volume, numbered(FIRST_ENTRIES)), raft, { recursive: true });
    mkdirSync(join(directory, volume, 'log'));
    return findFile(raft, '.wal');
  });
  const byNode = (valueOf: (volume: string) => unknown) =>
    Object.fromEntries(VOLUMES.map((volume) => [nodeName(volume), valueOf(volume)]));
  const nodes = byNode((volume) => join(directory, volume, 'log'));
  save('local.json', { nodes });
  save('agents.json', { nodes, hosts: byNode(() => ({ exec: [process.execPath], program: bin })) });
  save('records', records);
  save('wal', wal);
  save('writer.json', {
    directory,
    volumes: VOLUMES,
    nodes: VOLUMES.map(nodeName),
    wals,
    walEnds,
    segments: SEGMENTS,
    segmentRecords: SEGMENT_RECORDS,
    fileRecords: 70,
    recordBytes: RECORD_BYTES,
  });
  const writer = spawn(process.execPath, [WRITER, join(directory, 'writer.json')], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exit = once(writer, 'exit');
  let result: T;
  try {
    await Promise.race([once(writer.stdout, 'data'), exit]);
    result = work(directory);
  } finally {
    writer.kill('SIGKILL');
    await exit;
  }
  if (writer.signalCode === null) throw new Error('the writer ended before the work did');
  return result;
}
