import { appendFileSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Preview } from '../../../src/engine/commit/preview.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import type { Problem } from '../../../src/engine/runtime/problem.js';
import { collectStream } from '../../../src/engine/runtime/stream.js';
import { HostQuarantines } from '../../../src/operations/hosts/quarantine-hosts.js';
import { prune } from '../../../src/operations/quarantine/prune.js';
import { recoverStream } from '../../../src/operations/recover/recover.js';
import { reindex } from '../../../src/operations/reindex/reindex.js';
import { repair } from '../../../src/operations/repair/repair.js';
import { restoreEntries } from '../../../src/operations/restore/restore-entries.js';
import { settleLocalNodes } from '../../../src/operations/settle/settle.js';
import { NO_RECONSTRUCTION } from '../../../src/policy/segment/model/reconstructed-record.js';
import { openHosts } from '../../../src/remote/transport/hosts.js';
import { frameAt, framesOf, logName, writeLog } from '../../helpers/clusters/log-files.js';
import { jsonText, sealedJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { MemoryHosts, quietDisk } from '../../helpers/remote/memory-hosts.js';

const SHOWN = 'orders-r0-s0';
const UNSEEN = 'orders-r1-s0';
const EVERY_ENTRY = { olderThanSeconds: null, runs: [], topics: [] };
const onInterrupt = () => () => undefined;

/** Both segments are sealed after five records. */
function metadataText(): string {
  const segment = sealedJson(0, {
    length: 5,
    byte_size: framesOf(0, 5).length,
    replica_set: ['malachi@n1', 'malachi@n2'],
  });
  const ranges = [
    { seq: 0, key_start: 0, key_end: 128, segments: [segment] },
    { seq: 1, key_start: 128, key_end: 256, segments: [segment] },
  ];
  return jsonText({ topics: [{ name: 'orders', ranges }] });
}

/** Two nodes with intact copies of both segments. The commands change only `root`. */
function makeCluster() {
  const directory = tempDirectory();
  const root = join(directory, 'n1/log');
  const peer = join(directory, 'n2/log');
  const quarantine = join(directory, 'n1/quarantine');
  mkdirSync(quarantine, { recursive: true });
  for (const logRoot of [root, peer])
    for (const segment of [SHOWN, UNSEEN]) writeLog(join(logRoot, segment), 0, framesOf(0, 5));
  const metadata = join(directory, 'metadata.json');
  writeFileSync(metadata, metadataText());
  return { root, peer, quarantine, metadata };
}

type Cluster = ReturnType<typeof makeCluster>;
type Outcome = Promise<{ readonly errors: readonly Pick<Problem, 'code' | 'message'>[] }>;

interface Command {
  /** Gives the command something to change in a segment. */
  readonly addWork: (cluster: Cluster, segment: string) => unknown;
  readonly run: (cluster: Cluster, apply: boolean, preview: Preview) => Outcome;
}

/** The files of a copy and the names of its backups. */
function stateOf({ root, quarantine }: Cluster, segment: string) {
  const backups = readdirSync(quarantine).filter((name) => name.includes(segment));
  return { files: readTree(join(root, segment)), backups };
}

function tear({ root }: Cluster, segment: string): void {
  appendFileSync(join(root, segment, logName(0)), frameAt(5).subarray(0, 12));
}

async function recover(
  { root, quarantine }: Cluster,
  apply: boolean,
  preview?: Preview,
  path = root,
): Outcome {
  const options = { preallocBytes: 0, discardRecoverable: false, assumeStopped: false };
  const request = { ...options, apply, preview, quarantine, onInterrupt };
  const [, end] = await collectStream(recoverStream(quietDisk, [path], request));
  return end;
}

async function addBackup(cluster: Cluster, segment: string): Promise<void> {
  tear(cluster, segment);
  await recover(cluster, true, undefined, join(cluster.root, segment));
}

function onHost({ root }: Cluster, work: (quarantines: HostQuarantines) => Outcome): Outcome {
  const hosts = new MemoryHosts(new Map([['malachi@n1', root]]));
  return hosts.command((controller) => {
    const places = openHosts(controller, hosts.cluster).map((host) => ({ host }));
    return work(new HostQuarantines(controller, places, { local: root, remote: 'quarantine' }));
  });
}

const COMMANDS = {
  recover: { addWork: tear, run: recover },
  reindex: {
    addWork: ({ root }, segment) => writeFileSync(join(root, segment, logName(0, '.idx')), 'bad'),
    run: ({ root }, apply, preview) =>
      reindex(quietDisk, [root], {
        apply,
        preview,
        onInterrupt,
        indexInterval: null,
        assumeStopped: false,
      }),
  },
  repair: {
    addWork: ({ root }, segment) =>
      writeLog(join(root, segment), 0, framesOf(0, 5).fill(0x55, 25, 26)),
    run: async ({ root, peer, quarantine }, apply, preview) => {
      const { segments, errors } = await repair(
        quietDisk,
        {
          nodes: [{ node: 'malachi@n1', root }],
          metadata: [],
          segments: [],
          donors: [peer],
          prefer: null,
          without: [],
          reconstruction: NO_RECONSTRUCTION,
          maxMend: null,
          out: null,
          yes: false,
          assumeStopped: false,
          ignoreFormat: false,
          quarantine,
          apply,
          preview,
        },
        { onInterrupt, runner: inProcessRunner(quietDisk) },
      );
      const copies = segments.flatMap((segment) => segment.copies);
      return { errors: [...errors, ...copies.flatMap(({ error }) => error ?? [])] };
    },
  },
  settle: {
    addWork: ({ root }, segment) => appendFileSync(join(root, segment, logName(0)), frameAt(5)),
    run: async ({ root, peer, quarantine, metadata }, apply, preview) => {
      const inputs = {
        nodes: [
          { node: 'malachi@n1', root },
          { node: 'malachi@n2', root: peer },
        ],
        metadata: [metadata],
        // Both replicas get an overrun in one test.
        trustMetadata: [SHOWN],
        inventories: [],
        batchSize: 10,
        after: null,
        replicationFactor: null,
        partial: false,
        failed: [],
      };
      const options = { plan: null, all: false, dropRot: false, assumeStopped: false };
      const request = { ...options, inputs, quarantine, apply, preview };
      const { results, errors } = await settleLocalNodes(quietDisk, request, { onInterrupt });
      return { errors: [...errors, ...results.flatMap(({ error }) => error ?? [])] };
    },
  },
  restore: {
    addWork: addBackup,
    run: ({ quarantine }, apply, preview) =>
      restoreEntries(quietDisk, [quarantine], { apply, preview, assumeStopped: false }),
  },
  prune: {
    addWork: addBackup,
    run: ({ quarantine }, apply, preview) =>
      prune(quietDisk, quarantine, { ...EVERY_ENTRY, apply, preview, onInterrupt }),
  },
  'restore on a host': {
    addWork: addBackup,
    run: (cluster, apply, preview) =>
      onHost(cluster, (host) =>
        host.restore(
          { runs: [], apply, assumeStopped: false },
          () => expect.unreachable(),
          preview,
        ),
      ),
  },
  'prune on a host': {
    addWork: addBackup,
    run: (cluster, apply, preview) =>
      onHost(cluster, (host) => host.prune({ ...EVERY_ENTRY, apply }, preview)),
  },
} satisfies Record<string, Command>;

const REFUSAL = {
  code: 'EOUTDATED',
  message: expect.stringContaining('not in the confirmed preview') as string,
};

test.each<[string, Command]>(Object.entries(COMMANDS))(
  'a confirmed %s makes only the changes of its dry run',
  async (_, { addWork, run }) => {
    const cluster = makeCluster();
    const preview = new Preview();
    await addWork(cluster, SHOWN);
    expect((await run(cluster, false, preview)).errors).toEqual([]);
    await addWork(cluster, UNSEEN);
    const shown = stateOf(cluster, SHOWN);
    const unseen = stateOf(cluster, UNSEEN);
    expect((await run(cluster, true, preview)).errors).toMatchObject([REFUSAL]);
    expect(stateOf(cluster, SHOWN)).not.toEqual(shown);
    expect(stateOf(cluster, UNSEEN)).toEqual(unseen);
  },
);

test.each<[string, Command]>([
  ['recover', COMMANDS.recover],
  ['repair', COMMANDS.repair],
  ['settle', COMMANDS.settle],
])(
  'a confirmed %s refuses a copy that has grown since its dry run',
  async (_, { addWork, run }) => {
    const cluster = makeCluster();
    const preview = new Preview();
    await addWork(cluster, SHOWN);
    await run(cluster, false, preview);
    const log = join(cluster.root, SHOWN, logName(0));
    writeFileSync(
      log,
      Buffer.concat([
        readFileSync(log).subarray(0, framesOf(0, 5).length),
        frameAt(5),
        frameAt(6).subarray(0, 12),
      ]),
    );
    const before = stateOf(cluster, SHOWN);
    expect((await run(cluster, true, preview)).errors).toMatchObject([REFUSAL]);
    expect(stateOf(cluster, SHOWN)).toEqual(before);
  },
);

test('a confirmed settle refuses another replica of a previewed segment', async () => {
  const { addWork, run } = COMMANDS.settle;
  const cluster = makeCluster();
  const preview = new Preview();
  addWork(cluster, SHOWN);
  expect((await run(cluster, false, preview)).errors).toEqual([]);
  addWork({ ...cluster, root: cluster.peer }, SHOWN);
  const before = readTree(cluster.peer);
  expect((await run(cluster, true, preview)).errors).toMatchObject([REFUSAL]);
  expect(readFileSync(join(cluster.root, SHOWN, logName(0)))).toEqual(framesOf(0, 5));
  expect(readTree(cluster.peer)).toEqual(before);
});
