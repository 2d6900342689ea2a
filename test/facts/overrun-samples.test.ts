/* What `plan-overrun` says about overruns and faulty batch files, and what it reads for that. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseCopyKey } from '../../src/control-plane/copy-key.js';
import type { FileFault } from '../../src/documents/inventory.js';
import { overlay } from '../../src/disk/overlay.js';
import { planCheckedBatch } from '../../src/engine/overruns/plan-overrun.js';
import { packBatches } from '../../src/format/batch/pack.js';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { upgradeFormatMarker } from '../../src/format/layout/markers.js';
import { FORMAT_MARKER } from '../../src/format/layout/names.js';
import { measureHosts } from '../../src/operations/hosts/measure-hosts.js';
import type { AfterSeal } from '../../src/policy/overruns/after-seal.js';
import { frames, tornAt } from '../helpers/clusters/copies.js';
import { logName, recordAt } from '../helpers/clusters/log-files.js';
import {
  batch,
  byInventory,
  corrupt,
  log,
  manifest,
  N3,
  S0,
  sealedAs,
  sealedLog,
  smallCluster,
  type Files,
} from '../helpers/clusters/small-cluster.js';
import { MemoryHosts, quietDisk } from '../helpers/remote/memory-hosts.js';

type Access = 'log directories' | 'agents' | 'an inventory';

const PAGE = 4096;
const END = 1000;
const SEALED = frames(0, END);
const NEXT = frames(END, END + 1);
const BLANK = Buffer.alloc(64 * PAGE);
const GARBAGE = Buffer.alloc(90, 7);
const BATCHES = Buffer.concat([...packBatches([SEALED], { codec: 'none', batchRecords: 20 })]);

const large = (bytes: number) => encodeFrame({ ...recordAt(END), value: Buffer.alloc(bytes, 'x') });

function index(offset: number, position: number): Files {
  const entry = Buffer.alloc(16);
  entry.writeBigUInt64BE(BigInt(offset));
  entry.writeBigUInt64BE(BigInt(position), 8);
  return { [logName(0, '.idx')]: entry };
}

/** The manifest counts two records beyond the seal, so the measurement does not open the file. */
function withManifest(...parts: Buffer[]): Files {
  return { ...sealedLog(0, ...parts), ...manifest(END + 2, Buffer.concat(parts).length) };
}

interface Changes {
  readonly seal?: Record<string, number>;
  /** The copy on n2. By default it has exactly the sealed records, like that on n1. */
  readonly peer?: Files;
  /** The batch starts after the copy on n3. */
  readonly isAfterCopy?: true;
}

/** Plans a cluster that has this copy on n3, and counts the bytes that are read from its directory. */
async function plan(access: Access, copy: Files | null, changes: Changes = {}) {
  const { seal, peer = log(0, SEALED), isAfterCopy } = changes;
  const cluster = smallCluster([sealedAs(0, 0, END, seal)], { [S0]: [log(0, SEALED), peer, copy] });
  const { nodes } = cluster.inputs;
  for (const { root } of nodes)
    writeFileSync(join(root, FORMAT_MARKER), upgradeFormatMarker(undefined));
  const inventory = access === 'an inventory' ? await byInventory(cluster) : {};
  const after = isAfterCopy ? parseCopyKey(`${S0}/${N3}`, '--after') : null;
  const inputs = { ...cluster.inputs, ...inventory, after, wraps: false };

  const paths = new Map<number, string>();
  let bytesRead = 0;
  const disk = overlay(quietDisk, {
    open: (path, ...rest) => {
      const fd = quietDisk.open(path, ...rest);
      paths.set(fd, path);
      return fd;
    },
    read: (fd, target, position) => {
      if (paths.get(fd)?.includes(join('n3', S0))) bytesRead += target.length;
      return quietDisk.read(fd, target, position);
    },
  });
  const hosts = new MemoryHosts(new Map(nodes.map(({ node, root }) => [node, root])));
  hosts.disks = new Map(nodes.map(({ node }) => [node, disk]));
  const { result } = await hosts.command(async (controller) => {
    const request = { ...inputs, hosts: hosts.cluster.hosts, failedHosts: [] };
    const remote = access === 'agents' ? await measureHosts(controller, request) : null;
    return planCheckedBatch(disk, remote?.inputs ?? inputs);
  });
  const listed = [...result.actions, ...(result.refused ?? [])];
  return { ...result, bytesRead, overrun: listed.find(({ replica }) => replica === N3) };
}

const OVERRUNS: [string, AfterSeal, Files, Changes?][] = [
  ['a record', 'records', log(0, SEALED, NEXT)],
  ['a record and a torn write', 'records', log(0, SEALED, NEXT, tornAt(END + 1), BLANK)],
  ['a record of three pages', 'records', log(0, SEALED, large(3 * PAGE))],
  ['a record in the next file', 'records', { ...sealedLog(0, SEALED), ...log(END, NEXT) }],
  [
    'a record before the last file',
    'records',
    { ...sealedLog(0, SEALED, NEXT), ...log(END + 1, BLANK) },
  ],
  ['a batch', 'records', log(0, BATCHES, batch(END, END + 2), BLANK)],
  [
    'an indexed batch under a manifest',
    'records',
    { ...withManifest(BATCHES, batch(END, END + 2)), ...index(END, BATCHES.length) },
  ],
  [
    'a batch that spans the seal under a manifest',
    'records',
    {
      ...withManifest(BATCHES, batch(END - 4, END - 2), batch(END - 2, END + 2)),
      ...index(END - 4, BATCHES.length),
    },
  ],
  ['preallocated space', 'looks_blank', log(0, SEALED, BLANK)],
  ['one zero', 'looks_blank', log(0, SEALED, Buffer.alloc(1))],
  ['a blank next file', 'looks_blank', { ...sealedLog(0, SEALED), ...log(END, BLANK) }],
  ['a torn write', 'torn_or_corrupt', log(0, SEALED, tornAt(END))],
  ['a torn header', 'torn_or_corrupt', log(0, SEALED, NEXT.subarray(0, 3), BLANK)],
  ['a corrupt record', 'torn_or_corrupt', log(0, SEALED, corrupt(frames(END, END + 3)))],
  ['a corrupt record of three pages', 'torn_or_corrupt', log(0, SEALED, corrupt(large(3 * PAGE)))],
  ['garbage', 'torn_or_corrupt', log(0, SEALED, GARBAGE)],
  [
    'garbage in the next file',
    'torn_or_corrupt',
    { ...sealedLog(0, SEALED), ...log(END, GARBAGE) },
  ],
  [
    'a corrupt batch under a manifest',
    'torn_or_corrupt',
    { ...withManifest(BATCHES, corrupt(batch(END, END + 2), 70)), ...index(END, BATCHES.length) },
  ],
  ['a record of five pages', 'unknown', log(0, SEALED, large(5 * PAGE))],
  ['a record with another offset', 'unknown', log(0, SEALED, frames(END + 1, END + 2))],
  ['a lost page before records', 'unknown', log(0, SEALED, Buffer.alloc(PAGE), NEXT, BLANK)],
  ['data at the end of blank space', 'unknown', log(0, SEALED, BLANK, GARBAGE)],
  [
    'records that only the check of a majority finds',
    'unknown',
    log(0, SEALED, BLANK, NEXT, BLANK),
    { peer: log(0, SEALED, NEXT) },
  ],
  ['a misnamed log file', 'unknown', { ...log(0, SEALED), 'saved.log': NEXT }],
  ['a lost first file', 'unknown', log(9, frames(9, END + 1), BLANK)],
  [
    'a batch under a manifest, without an index',
    'unknown',
    withManifest(BATCHES, batch(END, END + 2)),
  ],
  [
    'an index that points beyond its file',
    'unknown',
    { ...withManifest(BATCHES, batch(END, END + 2)), ...index(END, 2 ** 60) },
  ],
  ['a wrong sealed size', 'unknown', log(0, SEALED), { seal: { byte_size: SEALED.length - 30 } }],
  [
    'records before a sealed size that is too large',
    'unknown',
    log(0, SEALED, NEXT, BLANK),
    { seal: { byte_size: SEALED.length + 200 } },
  ],
  [
    'a blank page before a sealed size that is too large',
    'unknown',
    log(0, SEALED, NEXT, BLANK),
    { seal: { byte_size: SEALED.length + 2 * PAGE } },
  ],
  [
    'batches and a wrong sealed size',
    'unknown',
    log(0, BATCHES, BLANK),
    { seal: { byte_size: SEALED.length - 30 } },
  ],
];

describe.each<Access>(['log directories', 'agents'])('through %s', (access) => {
  test.each(OVERRUNS)('reports an overrun with %s as %s', async (_, expected, copy, changes) => {
    expect((await plan(access, copy, changes)).overrun?.afterSeal).toBe(expected);
  });

  test.each<[string, Files, number]>([
    ['records', log(0, SEALED, frames(END, 2 * END)), 2],
    ['garbage', log(0, SEALED, GARBAGE, BLANK), 4],
    ['blank space', log(0, SEALED, BLANK), 18],
  ])('reads only a sample of %s', async (_, copy, pages) => {
    expect((await plan(access, copy)).bytesRead).toBeLessThanOrEqual(pages * PAGE);
  });

  test('does not sample a copy outside the batch', async () => {
    const copy = log(0, SEALED, BLANK);
    const outside = await plan(access, copy, { isAfterCopy: true });
    expect(outside).toMatchObject({ unsettled: 1, actions: [] });
    expect(outside.bytesRead).toBeLessThan(PAGE);
  });
});

test('does not guess the overrun of a copy in an inventory', async () => {
  const { overrun } = await plan('an inventory', log(0, SEALED, BLANK));
  expect(overrun?.afterSeal).toBe('unknown');
});

describe.each<Access>(['log directories', 'agents', 'an inventory'])('sizes in %s', (access) => {
  const MORE = batch(END, END + 2);

  test.each<[FileFault, Buffer, Files?]>([
    ['rot', corrupt(BATCHES, 70)],
    ['torn', Buffer.concat([BATCHES, MORE, batch(END + 2, END + 4).subarray(0, 70)])],
    ['bad_index', BATCHES, index(0, 7)],
    ['bad_manifest', BATCHES, manifest(3)],
  ])('a batch file that counts as 0 bytes has the fault %s', async (fileFault, bytes, sidecar) => {
    const copy = sidecar ? { ...sealedLog(0, bytes), ...sidecar } : log(0, bytes);
    expect((await plan(access, copy)).short).toMatchObject([
      { replica: N3, storedBytes: 0n, fileBytes: BigInt(bytes.length), fileFault },
    ]);
  });

  test('an absent copy has no fault', async () => {
    expect((await plan(access, null)).short).toEqual([
      { replica: N3, segment: S0, recordedBytes: BigInt(SEALED.length), storedBytes: 0n },
    ]);
  });

  test('batches have a logical size and a size on disk', async () => {
    expect((await plan(access, log(0, BATCHES, MORE, BLANK))).overrun).toMatchObject({
      storedBytes: BigInt(frames(0, END + 2).length),
      fileBytes: BigInt(BATCHES.length + MORE.length + BLANK.length),
    });
  });
});
