import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { runInProcess } from '../cli/in-process.js';
import { logName } from '../clusters/log-files.js';
import { NODES, activeJson, jsonText, sealedJson, topicJson } from '../clusters/snapshots.js';
import { tempDirectory } from '../disk/temp.js';
import { NOW, isPlaceholder, logPaths, records } from './frames.js';
import { plainRecords } from '../records/plain-records.js';

export const ACTIVE = activeJson(0, { opened_at: NOW });

export const sealed = (length: number, seq = 0) =>
  sealedJson(seq, {
    start_offset: seq * length,
    length,
    byte_size: 100 * length,
    opened_at: NOW,
    sealed_at: NOW + 5000,
  });

/** Writes one copy of t-r0-s0 per node: a single file, or files by base offset. */
export function setUp(copies: (Buffer | Record<number, Buffer>)[], segments = [ACTIVE]) {
  const directory = tempDirectory();
  const nodes = NODES.slice(0, copies.length);
  const put = (name: string, bytes: Buffer | string): string => {
    const path = join(directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
    return path;
  };
  for (const [n, copy] of copies.entries()) {
    put(`${nodes[n]}/malachi.format`, 'format=2\nwritten_by=0.28.0\nrequires=0.12.0\n');
    for (const [base, bytes] of Object.entries(Buffer.isBuffer(copy) ? { 0: copy } : copy))
      put(`${nodes[n]}/t-r0-s0/${logName(BigInt(base))}`, bytes);
  }
  const args = nodes.flatMap((node) => ['--node', `${node}=${join(directory, node)}`]);
  const topic = topicJson(
    't',
    segments.map((segment) => ({ ...segment, replica_set: nodes })),
  );
  if (segments.length > 0) args.push('--metadata', put('metadata.json', jsonText(topic)));
  const run = async (...words: string[]) => {
    const { exitCode, stdout } = await runInProcess([...words, ...args, '--json']);
    return { exitCode, ...(JSON.parse(stdout || '{}') as { steps?: { kind: string }[] }) };
  };
  const paths = (segment = 't-r0-s0') =>
    nodes.map((node) => logPaths(join(directory, node, segment)));
  const logs = (segment?: string) =>
    paths(segment).map((files) => files.map((path) => readFileSync(path, 'latin1')).join(''));
  return {
    directory,
    put,
    logs,
    /** The text output of a command, without line breaks. */
    text: async (...words: string[]) =>
      (await runInProcess([...words, ...args])).stdout.replace(/\s+/g, ' '),
    diagnose: () => run('diagnose'),
    repair: (...flags: string[]) =>
      run('repair', '--apply', '--yes', '--quarantine', join(directory, 'quarantine'), ...flags),
    expectLogs: (...expected: Buffer[]) =>
      expect(logs()).toEqual(expected.map((bytes) => bytes.toString('latin1'))),
    /** One character per readable record: `o` for produced, `_` for a placeholder, otherwise `?`. */
    layouts: () =>
      paths().map((files) =>
        files
          .flatMap(plainRecords)
          .filter(({ chain }) => chain)
          .map(({ offset, bytes }) =>
            bytes.equals(records(offset, 1)) ? 'o' : isPlaceholder(bytes) ? '_' : '?',
          )
          .join(''),
      ),
  };
}
