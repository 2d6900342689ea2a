/* What the search for hidden overruns reads and finds on real files, locally and through agents. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { copyName } from '../../src/control-plane/copy-key.js';
import { overlay } from '../../src/disk/overlay.js';
import { planCheckedBatch } from '../../src/engine/overruns/plan-overrun.js';
import type { Codec } from '../../src/format/batch/batch-head.js';
import { packBatches } from '../../src/format/batch/pack.js';
import { FORMAT_MARKER } from '../../src/format/layout/names.js';
import { upgradeFormatMarker } from '../../src/format/layout/markers.js';
import { measureHosts } from '../../src/operations/hosts/measure-hosts.js';
import { frames } from '../helpers/clusters/copies.js';
import {
  log,
  manifest,
  N3,
  S0,
  S1,
  sealedLog,
  smallCluster,
  type Files,
} from '../helpers/clusters/small-cluster.js';
import { activeJson } from '../helpers/clusters/snapshots.js';
import { MemoryHosts, quietDisk } from '../helpers/remote/memory-hosts.js';

const END = 1000;
const PAGE = 4096;
const [EXACT, LONGER] = [frames(0, END), frames(0, END + 1)];

const preallocated = (bytes: Buffer): Files => log(0, Buffer.concat([bytes], 64 * PAGE));
const records = (end = END): Buffer => (end === END ? EXACT : LONGER);

function batches(codec: Codec, batchRecords: number, end = END): Buffer {
  return Buffer.concat([...packBatches([records(end)], { codec, batchRecords })]);
}

function withManifest(bytes: Buffer, end = END): Files {
  return { ...sealedLog(0, bytes), ...manifest(end, bytes.length) };
}

interface Layout {
  /** The copies of s0 on n1, n2 and n3. Each node also has s1, which starts at `END`. */
  readonly copies: Files[];
  readonly hasFormatMarker?: false;
}

/** Plans with a snapshot that lists only s0, as active. */
async function plan(
  access: string,
  { copies, hasFormatMarker }: Layout,
  trustMetadata: string[] = [],
) {
  const next = log(END, frames(END, END + 1));
  const cluster = smallCluster([activeJson(0)], { [S0]: copies, [S1]: [next, next, next] });
  const inputs = { ...cluster.inputs, trustMetadata };
  for (const { root } of hasFormatMarker === false ? [] : inputs.nodes)
    writeFileSync(join(root, FORMAT_MARKER), upgradeFormatMarker(undefined));
  let bytesRead = 0;
  const disk = overlay(quietDisk, {
    read: (fd, target, position) => {
      const count = quietDisk.read(fd, target, position);
      bytesRead += count;
      return count;
    },
  });
  const hosts = new MemoryHosts(new Map(inputs.nodes.map(({ node, root }) => [node, root])));
  hosts.disks = new Map(inputs.nodes.map(({ node }) => [node, disk]));
  const { result: answer } = await hosts.command(async (controller) => {
    const request = { ...inputs, hosts: hosts.cluster.hosts, failedHosts: [] };
    const remote = access === 'agents' ? await measureHosts(controller, request) : null;
    return planCheckedBatch(disk, remote?.inputs ?? inputs);
  });
  return { bytesRead, hidden: answer.hiddenOverruns?.map(copyName) };
}

/** Each layout takes the end offset of n3: `END`, or one more. */
const LAYOUTS: [string, (end: number) => Layout][] = [
  [
    'followers with blank tails',
    (end) => ({ copies: [log(0, records()), preallocated(records()), preallocated(records(end))] }),
  ],
  [
    'batches with manifests',
    (end) => ({
      copies: [
        withManifest(batches('none', 50)),
        withManifest(batches('zstd', 7)),
        withManifest(batches('zstd', 50, end), end),
      ],
    }),
  ],
  [
    'preallocated batch files of one size',
    (end) => ({
      copies: [batches('none', 50), batches('zstd', 7), batches('zstd', 50, end)].map(preallocated),
    }),
  ],
  [
    'batches beside records with a blank tail',
    (end) => ({
      copies: [
        withManifest(batches('none', 50)),
        preallocated(batches('none', 7)),
        preallocated(records(end)),
      ],
    }),
  ],
];

describe.each(['log directories', 'agents'])('through %s', (access) => {
  const OVERRUN = [`${S0}/${N3}`];

  test.each(LAYOUTS)('an old snapshot adds at most a page per healthy copy: %s', async (_, of) => {
    const old = await plan(access, of(END));
    const withoutSearch = await plan(access, of(END), [S0]);
    expect(old.hidden).toBeUndefined();
    expect(old.bytesRead - withoutSearch.bytesRead).toBeLessThanOrEqual(3 * PAGE);
  });

  test.each(LAYOUTS)('finds one further record: %s', async (_, of) => {
    expect((await plan(access, of(END + 1))).hidden).toEqual(OVERRUN);
  });

  test('does not compare the file sizes of batches if the format marker is missing', async () => {
    const copies = [END, END, END + 1].map((end) => preallocated(batches('zstd', 50, end)));
    expect((await plan(access, { copies, hasFormatMarker: false })).hidden).toEqual(OVERRUN);
  });

  test('does not count a misnamed log file', async () => {
    const primary = { ...log(0, records()), 'saved.log': records() };
    const copies = [primary, preallocated(records()), preallocated(records(END + 1))];
    expect((await plan(access, { copies })).hidden).toEqual(OVERRUN);
  });
});
