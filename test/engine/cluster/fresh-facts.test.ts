/* A command avoids repeated work, but every check must still see the files as they are at that moment. */
import { readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { withLocalFiles } from '../../../src/engine/cluster/cluster-files.js';
import { readMetadata } from '../../../src/engine/cluster/metadata.js';
import { Preview } from '../../../src/engine/commit/preview.js';
import { RootListing } from '../../../src/engine/copies/root-listing.js';
import { RaftReplays } from '../../../src/engine/raft/raft-replays.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { settleLocalNodes } from '../../../src/operations/settle/settle.js';
import { COPY_FACTS, type ClusterFiles } from '../../../src/policy/metadata/cluster-files.js';
import { TIMESTAMP, framesOf, recordAt, writeLog } from '../../helpers/clusters/log-files.js';
import { jsonText, sealedJson } from '../../helpers/clusters/snapshots.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { quietDisk } from '../../helpers/remote/memory-hosts.js';

const NODE = 'malachi@n1';
const SEGMENT = 'orders-r0-s0';
const NEXT_DAY = TIMESTAMP + 86_400_000n;

/** Keeps the inode, and gives every version the same time. */
function overwrite(path: string, content: string | Uint8Array): void {
  writeFileSync(path, content);
  utimesSync(path, 1e9, 1e9);
}

function snapshotText(length: number, name = 'orders'): string {
  const segment = sealedJson(0, {
    length,
    byte_size: framesOf(0, length).length,
    sealed_at: Number(TIMESTAMP),
    replica_set: [NODE, 'malachi@n2', 'malachi@n3'],
  });
  return jsonText({ topics: [{ name, ranges: [{ seq: 0, segments: [segment] }] }] });
}

function laterFrames(offsets: readonly number[]): Buffer {
  return Buffer.concat(
    offsets.map((offset) => encodeFrame({ ...recordAt(offset), timestamp: NEXT_DAY })),
  );
}

/** A node with six records of a segment that is sealed after four. */
function makeNode() {
  const directory = tempDirectory();
  const root = join(directory, 'log');
  const log = writeLog(join(root, SEGMENT), 0, Buffer.alloc(0));
  const metadata = join(directory, 'metadata.json');
  overwrite(log, framesOf(0, 6));
  overwrite(metadata, snapshotText(4));
  return { directory, root, log, metadata, nodes: [{ node: NODE, root }] };
}

describe('metadata', () => {
  test('is parsed again only if its bytes have changed', () => {
    const { metadata } = makeNode();
    const replays = new RaftReplays();
    const read = () => readMetadata(quietDisk, [metadata], replays);
    expect(read()).toBe(read());
    expect(snapshotText(5)).toHaveLength(statSync(metadata).size);
    overwrite(metadata, snapshotText(5));
    expect(read().segments).toMatchObject([{ length: 5n }]);
    overwrite(metadata, '{');
    expect(read).toThrow('malachi explain snapshot');
    rmSync(metadata);
    expect(read).toThrow('no such file');
  });

  test('comes from the files that each call names', () => {
    const { directory, metadata } = makeNode();
    const other = join(directory, 'other.json');
    overwrite(other, snapshotText(4, 'payments'));
    const replays = new RaftReplays();
    const namesIn = (...paths: string[]) => [
      ...readMetadata(quietDisk, paths, replays).byName.keys(),
    ];
    expect(namesIn(metadata)).toEqual([SEGMENT]);
    expect(namesIn(metadata, other)).toEqual([SEGMENT, 'payments-r0-s0']);
    expect(namesIn(metadata)).toEqual([SEGMENT]);
    expect(namesIn(other)).toEqual(['payments-r0-s0']);
  });
});

describe('the facts about a copy', () => {
  const copyIn = (files: ClusterFiles) => itemAt(files.copiesOf(SEGMENT), 0);

  test.each(COPY_FACTS)('%s is read once in a check, and again in the next', async (fact) => {
    const { root, log, nodes } = makeNode();
    const corrupt = (frames: Buffer) => frames.fill(0x55, frames.length - 8, frames.length - 6);
    overwrite(log, corrupt(framesOf(0, 6)));
    writeFileSync(join(root, SEGMENT, 'SEALED'), '');
    const disk = new FaultyDisk();
    const listings = new Map([[NODE, await RootListing.of(disk, root, {})]]);
    const withFiles = withLocalFiles(disk, nodes, listings);
    const before = await withFiles((files) => {
      const value = copyIn(files)[fact]();
      const calls = disk.calls.length;
      expect(copyIn(files)[fact]()).toBe(value);
      expect(disk.calls).toHaveLength(calls);
      return value;
    });
    rmSync(log);
    const frames = corrupt(laterFrames([7, 8, 9]));
    writeLog(join(root, SEGMENT), 7, frames);
    const bytes = BigInt(frames.length);
    const expected = {
      baseOffset: 7n,
      corruptTailOffset: 9n,
      endOffset: 9n,
      fencedBytes: bytes,
      firstIntactTimestamp: NEXT_DAY,
      firstTimestamp: NEXT_DAY,
      framesEndOffset: 10n,
      logicalBytes: bytes,
      recordBytes: bytes,
    }[fact];
    expect(before).not.toBe(expected);
    expect(await withFiles((files) => copyIn(files)[fact]())).toBe(expected);
  });

  test('a failed read is not remembered', async () => {
    const { log, nodes } = makeNode();
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EMFILE' },
      ({ path }) => path === log,
      1,
    );
    const withFiles = withLocalFiles(disk, nodes, new Map());
    const ends = await withFiles((files) => [copyIn(files).endOffset(), copyIn(files).endOffset()]);
    expect(ends).toEqual([null, 6n]);
  });
});

test.each([
  ['the seal is corrected', 'metadata', snapshotText(5), 'EOUTDATED'],
  ['a new segment reuses the name', 'log', laterFrames([0, 1, 2, 3, 4, 5]), 'EMETADATA'],
] as const)('settle refuses if %s after its preview', async (_, file, content, code) => {
  const node = makeNode();
  const inputs = {
    nodes: node.nodes,
    metadata: [node.metadata],
    replays: new RaftReplays(),
    inventories: [],
    batchSize: 10,
    after: null,
    replicationFactor: null,
    partial: true,
    failed: [],
  };
  const options = {
    plan: null,
    all: false,
    dropRot: false,
    assumeStopped: false,
    quarantine: null,
  };
  const request = { ...options, inputs, preview: new Preview() };
  const run = (apply: boolean) =>
    settleLocalNodes(quietDisk, { ...request, apply }, { onInterrupt: () => () => undefined });
  expect((await run(false)).results).toMatchObject([{ outcome: 'trimmed' }]);
  overwrite(node[file], content);
  const before = readFileSync(node.log);
  expect((await run(true)).results).toMatchObject([{ error: { code } }]);
  expect(readFileSync(node.log)).toEqual(before);
});
