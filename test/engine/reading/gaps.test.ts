import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import { runToEnd, walkSteps } from '../../../src/format/scan/walk.js';
import { NO_SIDECARS, resolveTargets } from '../../../src/engine/copies/file-targets.js';
import { dumpSteps } from '../../../src/operations/dump/dump.js';
import { findExtentSteps } from '../../../src/engine/reading/find-extent.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';
import { recoverStream } from '../../../src/operations/recover/recover.js';
import { readAnswer } from '../../../src/engine/runtime/stream.js';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import {
  makeCopy,
  rotAt,
  SEGMENT,
  tornAt,
  frames,
  type FileSpec,
} from '../../helpers/clusters/copies.js';
import { framesOf, logName, writeLog } from '../../helpers/clusters/log-files.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { SidecarBuilder } from '../../../src/format/sidecar/sidecar.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const apart: FileSpec[] = [
  { base: 0, records: 5 },
  { base: 10, records: 5 },
];
const gap = { segment: SEGMENT, kind: 'missing', first: 5n, last: 9n };

function copyOf(...files: FileSpec[]): string {
  return makeCopy(tempDirectory(), { files, end: 1 }).directory;
}

describe('dump reports gaps between the files that it prints', () => {
  const gapsOf = (directory: string, options = {}) => {
    const files = [...resolveTargets(nodeDisk, [directory], {}).files];
    const all = { fromOffset: 0n, limit: Infinity, reverse: false, ...options };
    return runToEnd(dumpSteps(nodeDisk, files, all)).gaps;
  };

  test.each<[string, object, object[]]>([
    ['all', {}, [gap]],
    ['in reverse', { reverse: true }, [gap]],
    ['with a limit after the gap', { limit: 6 }, [gap]],
    ['with a limit before the gap', { limit: 4 }, []],
    ['in reverse with a limit after the gap', { reverse: true, limit: 6 }, [gap]],
    ['in reverse with a limit before the gap', { reverse: true, limit: 4 }, []],
    ['from an offset after the gap', { fromOffset: 12n }, []],
  ])('%s', (_, options, gaps) => {
    expect(gapsOf(copyOf(...apart), options)).toMatchObject(gaps);
  });

  test('exits 1, prints one line and emits schema-valid JSON', () => {
    const directory = copyOf(...apart);
    const { status, stderr } = malachi(['dump', directory]);
    expect({ status, stderr }).toEqual({
      status: 1,
      stderr: expect.stringContaining('missing: Offsets 5 to 9 are missing between') as string,
    });
    const json = malachi(['dump', directory, '--json']);
    expect(schemaViolations(json.stdout)).toEqual([]);
    expect(parseResult(json.stdout)).toMatchObject({
      gaps: [{ ...gap, first: 5, last: 9, before: join(directory, logName(10)) }],
      summary: { records: 10, gaps: 1 },
    });
    expect(malachi(['dump', join(directory, logName(10))]).status).toBe(0);
  });
});

describe('recover reports gaps before the last file', () => {
  const request = {
    apply: false,
    preallocBytes: 0,
    discardRecoverable: false,
    assumeStopped: true,
    quarantine: null,
    onInterrupt: () => () => undefined,
  };
  const recovered = async (path: string) => {
    const outcomes: string[] = [];
    const end = await readAnswer(recoverStream(nodeDisk, [path], request), ({ outcome }) => {
      outcomes.push(outcome);
    });
    return { outcomes, ...end };
  };
  test('reports the same gaps as inspect', async () => {
    const directory = copyOf(...apart);
    const answer = await recovered(directory);
    expect(answer.gaps).toEqual((await inspect(nodeDisk, [directory])).gaps);
    expect(answer).toMatchObject({ outcomes: ['none'], gaps: [gap], summary: { gaps: 1 } });
    const alone = await recovered(join(directory, logName(10)));
    expect(alone.gaps).toEqual([]);
  });

  test('exits 1, prints a paragraph and emits schema-valid JSON', () => {
    const directory = copyOf(...apart);
    const { status, stdout } = malachi(['recover', directory]);
    expect(status).toBe(1);
    expect(stdout.replaceAll(/\n */g, ' ')).toContain('Offsets 5 to 9 are missing between');
    expect(schemaViolations(malachi(['recover', directory, '--json']).stdout)).toEqual([]);
  });
});

test('inventory reports gaps on stderr and still measures the copy', () => {
  const root = dirname(copyOf(...apart));
  const { status, stdout, stderr } = malachi(['inventory', '--records', '--node', `n1=${root}`]);
  expect({ status, stderr }).toEqual({
    status: 0,
    stderr: expect.stringContaining('missing: Offsets 5 to 9 are missing between') as string,
  });
  const { nodes } = parseResult<{ nodes: object[] }>(stdout);
  expect(nodes).toMatchObject([{ copies: [{ log: { gaps: [{ ...gap, first: 5, last: 9 }] } }] }]);
});

test.each<[string, FileSpec]>([
  ['whole', { base: 0, records: 5 }],
  ['empty', { base: 0, records: 0 }],
  ['torn', { base: 0, records: 4, tail: tornAt(4) }],
  ['rot', { base: 0, records: 3, tail: rotAt(3) }],
  ['blank', { base: 0, records: 3, tail: Buffer.alloc(99) }],
])('finds the same gap from the tail of a file as from a full read: %s', async (_, file) => {
  const directory = copyOf(file, { base: 30, records: 1 });
  const { gaps } = await inspect(nodeDisk, [directory]);
  expect(gaps).toHaveLength(1);
  const path = join(directory, logName(0));
  const extent = runToEnd(findExtentSteps(nodeDisk, { path, baseOffset: 0n, ...NO_SIDECARS }));
  expect(extent.lostUpTo).toBe(gaps[0]?.first);
});

test('reads only the tail of an indexed file', () => {
  const directory = join(tempDirectory(), SEGMENT);
  const bytes = framesOf(0, 20_000, 'x'.repeat(60));
  const path = writeLog(directory, 0, bytes);
  const sidecar = new SidecarBuilder(4096);
  const walk = { baseOffset: 0n, parse: true, sidecar };
  runToEnd(walkSteps(memorySource(bytes), createKernel(), walk));
  writeFileSync(path.replace(/log$/, 'idx'), sidecar.bytes());
  let read = 0;
  const counting = {
    ...nodeDisk,
    read: (fd: number, target: Uint8Array, position: number) => {
      const got = nodeDisk.read(fd, target, position);
      read += got;
      return got;
    },
  };
  const extent = findExtentSteps(counting, { path, baseOffset: 0n, ...NO_SIDECARS, indexed: true });
  expect(runToEnd(extent)).toMatchObject({ nextOffset: 20_000n, lostUpTo: 20_000n });
  expect(read).toBeLessThan(bytes.length / 2);
});

test('no command reports a gap for offsets that a corrupt batch may contain', () => {
  const directory = copyOf({ base: 0, records: 0 });
  const batch = (from: number, to: number) => Buffer.concat([...packBatches([frames(from, to)])]);
  // 500 compressed records can fit in this many bytes.
  writeFileSync(
    join(directory, logName(0)),
    Buffer.concat([batch(0, 5), batch(5, 15).fill(7, 70, 80)]),
  );
  writeFileSync(join(directory, logName(505)), batch(505, 510));
  const out = join(tempDirectory(), 'salvaged.log');
  for (const command of [['inspect'], ['recover'], ['dump'], ['salvage', '--out', out]]) {
    const { stdout } = malachi([...command, directory, '--json']);
    expect(parseResult(stdout), command[0]).toMatchObject({ gaps: [] });
  }
});
