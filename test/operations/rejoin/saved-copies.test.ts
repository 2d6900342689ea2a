/* Directories such as `orders-r0-s0.bak`, on real files. `stray-files.slow.test.ts` follows the advice. */
import { cpSync } from 'node:fs';
import { relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { inProcessRunner } from '../../../src/engine/runtime/jobs.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { remarkTexts } from '../../helpers/advice/remarks.js';
import { reasonsFor } from '../../../src/policy/nodes/rejoin/reasons.js';
import { does } from '../../../src/policy/advice/steps/step.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { readTree } from '../../helpers/disk/tree.js';
import { FRAME_BYTES, corrupt, frames, type Segment } from '../../helpers/gate/metadata.js';
import { HOSTS, copyPath, logPath } from '../../helpers/gate/site.js';
import { actionsOf } from '../../helpers/operations/advice.js';
import { expiryOf, skipPauses, watchPaths } from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';

/** Copies a segment's directory, and returns the path of the new log file. */
function save(cluster: ServingCluster, host: string, segment: Segment, suffix = '.bak'): string {
  const copy = copyPath(host, segment);
  cpSync(cluster.at(copy), cluster.at(copy + suffix), { recursive: true });
  return logPath(host, segment).replace(copy, copy + suffix);
}

function clusterWith(running: readonly string[]): ServingCluster {
  skipPauses();
  const cluster = new ServingCluster();
  cluster.running = running;
  return cluster;
}

function filesIn(cluster: ServingCluster, { strayFiles = [] }: Diagnosis, areNeeded: boolean) {
  return strayFiles
    .filter(({ mayHaveRecords }) => mayHaveRecords === areNeeded)
    .map(({ path }) => relative(cluster.cwd, path))
    .sort();
}

describe.each(ACCESSES)('through %s', (access) => {
  test.each([[[]], [PEERS], [HOSTS]])('only mentions backups while %j run', async (running) => {
    const cluster = clusterWith(running);
    const saved = [
      ...HOSTS.map((host) => save(cluster, host, ACTIVE)),
      ...['~', ' (copy)', '.corrupt', '.overrun'].map((end) => save(cluster, 'n3', SEALED, end)),
      save(cluster, 'n3', OLDEST),
      `${copyPath('n2', ACTIVE)}.files/00000000000000000020.log.orig`,
    ];
    cluster.write(itemAt(saved, saved.length - 1), frames(20, 25));
    cluster.write(save(cluster, 'n3', SEALED, '.corrupt'), corrupt(frames(10, 20)));
    cluster.write(save(cluster, 'n3', SEALED, '.overrun'), frames(10, 23));
    cluster.append(HOSTS, ACTIVE, frames(30, 32));
    cluster.expire(OLDEST);
    cluster.remove(copyPath('n3', OLDEST));
    cluster.commit([], HOSTS);
    const diagnosis = await cluster.diagnose(access);
    expect([diagnosis.summary.isHealthy, diagnosis.errors]).toEqual([true, []]);
    expect(filesIn(cluster, diagnosis, false)).toEqual(saved.sort());
    expect(remarkTexts(diagnosis).join()).toContain('Found but not read as live data');
  });

  describe.each([
    ['more records', ACTIVE, frames(20, 31)],
    ['other records', ACTIVE, frames(20, 25, 'excess')],
    ['other records than a complete sealed segment', SEALED, frames(10, 23, 'excess')],
  ])('a backup with %s', (_, segment, log) => {
    test.each([
      [[], 'use_stray_files diagnose'],
      [PEERS, 'review_stray_files diagnose'],
      [['n1'], 'review_stray_files diagnose'],
      [HOSTS, 'review_stray_files diagnose'],
    ])('allows no start while %j run', async (running, actions) => {
      const cluster = clusterWith(running);
      const saved = save(cluster, 'n3', segment);
      cluster.write(saved, log);
      const diagnosis = await cluster.diagnose(access);
      expect([actionsOf(diagnosis), filesIn(cluster, diagnosis, true)]).toEqual([actions, [saved]]);
    });
  });

  test.each<[string, (cluster: ServingCluster) => string]>([
    [
      'a second backup inside the first',
      (cluster) => {
        const inner = save(cluster, 'n3', ACTIVE, '.bak/orders-r0-s2');
        save(cluster, 'n3', ACTIVE);
        cluster.write(inner, frames(20, 31));
        return inner;
      },
    ],
    [
      'the first of those two backups',
      (cluster) => {
        const outer = save(cluster, 'n3', ACTIVE);
        save(cluster, 'n3', ACTIVE, '.bak/orders-r0-s2');
        cluster.write(outer, frames(20, 31));
        return outer;
      },
    ],
    [
      'a compressed backup',
      (cluster) => {
        const log = save(cluster, 'n3', ACTIVE);
        cluster.remove(log);
        cluster.write(`${log}.gz`, gzipSync(frames(20, 31)));
        return `${log}.gz`;
      },
    ],
    [
      'a compressed backup inside another',
      (cluster) => {
        const path = save(cluster, 'n3', ACTIVE).replace('.bak/', '.bak/orders-r0-s2/') + '.gz';
        cluster.write(path, gzipSync(frames(20, 31)));
        return path;
      },
    ],
    [
      'the backup of a fenced follower',
      (cluster) => {
        const log = save(cluster, 'n3', ACTIVE);
        cluster.write(log, frames(20, 25, 'excess'));
        cluster.fence(['n3'], ACTIVE);
        return log;
      },
    ],
  ])('finds the records in %s', async (_, plant) => {
    const cluster = clusterWith([]);
    const path = plant(cluster);
    expect(filesIn(cluster, await cluster.diagnose(access), true)).toEqual([path]);
  });

  test('starts a follower whose renamed copy has a corrupt tail after the records of its primary', async () => {
    const cluster = clusterWith(PEERS);
    cluster.append(['n3'], ACTIVE, Buffer.alloc(200, '?'));
    cluster.move(copyPath('n3', ACTIVE), `${copyPath('n3', ACTIVE)}.corrupt`);
    expect((await cluster.diagnose(access)).rejoin?.verdict).toBe('start');
  });

  test('starts a node whose peers have the records of its renamed copy', async () => {
    const cluster = clusterWith(PEERS);
    for (const segment of [SEALED, ACTIVE])
      cluster.move(copyPath('n3', segment), `${copyPath('n3', segment)}.bak`);
    expect((await cluster.diagnose(access)).rejoin?.verdict).toBe('start');
  });
});

test.each([[PEERS], [HOSTS]])('accepts an expiry during the scan while %j run', async (running) => {
  const cluster = clusterWith(running);
  const saved = save(cluster, 'n3', OLDEST);
  cluster.remove(copyPath('n3', OLDEST));
  const stages = expiryOf(OLDEST).stagesOn(cluster);
  cluster.disk = watchPaths(cluster.disk, /n1.log.orders-r0-s0$/, () =>
    stages.splice(0).forEach((stage) => stage()),
  );
  const diagnosis = await cluster.diagnose('log directories');
  expect([stages, diagnosis.errors, filesIn(cluster, diagnosis, false)]).toEqual([[], [], [saved]]);
  expect(diagnosis.summary.isHealthy).toBe(true);
});

test('reports a needed backup once, although its segment is read again', async () => {
  const cluster = clusterWith(HOSTS);
  cluster.write(save(cluster, 'n3', ACTIVE), frames(20, 31));
  cluster.store(['n1'], ACTIVE, frames(20, 25));
  expect((await cluster.diagnose('log directories')).errors).toMatchObject([{ code: 'EROTATED' }]);
});

/** Without the offer of a plan, the steps end with a start. */
async function lossesOfStart(cluster: ServingCluster) {
  const { disk } = cluster;
  const { nodes, metadata } = cluster.connect('log directories').request;
  const request = { nodes, metadata, ignoreFormat: false };
  const { steps } = await diagnose(disk, request, inProcessRunner(disk));
  return steps.find(does('start'))?.loses;
}

test.each(['broken', 'old-orders-r0-s2.bak', 'orders-r0-s3.bak', 'orders-r0-s1.new'])(
  'warns before a start if the active copy was renamed to %s',
  async (name) => {
    const cluster = clusterWith([]);
    cluster.append(['n3'], ACTIVE, frames(30, 31));
    cluster.move(copyPath('n3', ACTIVE), `v/n3/log/${name}`);
    expect(await lossesOfStart(cluster)).toMatchObject([{ segment: name, last: 30n }]);
    cluster.running = PEERS;
    const { rejoin } = await cluster.diagnose('log directories');
    expect(reasonsFor(rejoin?.obstacles ?? [])).toEqual([expect.stringContaining('would ignore')]);
  },
);

test('does not say that a start loses a backup with an unrelated name', async () => {
  const cluster = clusterWith([]);
  cluster.write('v/n3/log/backup/00000000000000000010.log', frames(10, 20));
  expect(await lossesOfStart(cluster)).toEqual([]);
  const diagnosis = await cluster.diagnose('log directories');
  expect(remarkTexts(diagnosis).join()).toContain('The nodes ignore backup');
});

test.each([
  ['refuses', 16, 4],
  ['allows', 15, 0],
])('%s placeholders after offset 14 if a renamed copy ends at %i', (_, end, status) => {
  const cluster = new ServingCluster();
  cluster.store(PEERS, SEALED, frames(10, 15));
  cluster.store(['n3'], SEALED, frames(10, end));
  cluster.move(copyPath('n3', SEALED), `${copyPath('n3', SEALED)}.bak`);
  expect(cluster.run('repair v --fill-lost --apply --yes').status).toBe(status);
});

test('discards unproven records although an identical backup has them', () => {
  const cluster = new ServingCluster();
  cluster.store(HOSTS, ACTIVE, frames(20, 30).fill('?', FRAME_BYTES + 2, 3 * FRAME_BYTES - 2));
  save(cluster, 'n1', ACTIVE);
  const line = 'repair v --segment orders-r0-s2 --discard-unproven orders-r0-s2 --apply --yes';
  expect(cluster.run(line).status).toBe(0);
  expect(cluster.read(logPath('n1', ACTIVE))).toEqual(frames(20, 21));
});

describe('--discard-unproven from offset 21', () => {
  const LOG = frames(20, 30).fill('?', FRAME_BYTES + 2, 3 * FRAME_BYTES - 2);

  function discardBeside(saved: Buffer) {
    const cluster = new ServingCluster();
    cluster.store(HOSTS, ACTIVE, LOG);
    const path = save(cluster, 'n1', ACTIVE);
    cluster.write(path, saved);
    const { status, stdout, stderr } = cluster.run(
      'repair v --segment orders-r0-s2 --discard-unproven orders-r0-s2 --apply --yes',
    );
    expect(cluster.read(path)).toEqual(saved);
    const logs = HOSTS.map((host) => cluster.read(logPath(host, ACTIVE)));
    return { status, logs, path, output: stdout + stderr };
  }

  test.each([21, 22])('refuses if the last offset of a saved copy is %i', (last) => {
    const { status, logs, path, output } = discardBeside(frames(20, last + 1));
    expect([status, logs]).toEqual([4, HOSTS.map(() => LOG)]);
    expect(output).toContain(path);
    expect(output).toContain('EROTATED');
  });

  test('proceeds if the last offset of a saved copy is 20', () => {
    // Shift the frame: at its position in the live file, it is dismissed whatever its offset.
    const { status, logs } = discardBeside(Buffer.concat([Buffer.from('????'), frames(20, 21)]));
    expect([status, logs]).toEqual([0, HOSTS.map(() => frames(20, 21))]);
  });
});

test('recovers a fixture in a folder that is only named like a log directory', () => {
  const cluster = new ServingCluster();
  cluster.write('samples/log/first/00000000000000000000.log', frames(0, 2).subarray(0, -5));
  expect(cluster.run('recover samples/log').status).toBe(1);
});

test('recovers fixtures beside the Raft directory, and lists those that it skips', () => {
  const cluster = new ServingCluster();
  for (const suffix of ['', '-torn', '-old'])
    cluster.write(`v/n1/samples/t-r0-s0${suffix}/00000000000000000000.log`, frames(0, 2));
  const { stdout } = cluster.run('recover v/n1/samples --json');
  expect(schemaViolations(stdout)).toEqual([]);
  expect(JSON.parse(stdout)).toMatchObject({
    summary: { files: 2 },
    ignored_files: ['v/n1/samples/t-r0-s0-old'],
  });
});

describe('a backup with a torn tail and a bad index', () => {
  function prepare() {
    const cluster = new ServingCluster();
    const log = save(cluster, 'n3', SEALED, '.before-repair');
    cluster.write(log, frames(10, 23).subarray(0, -5));
    cluster.write(log.replace(/log$/, 'idx'), Buffer.alloc(16, 1));
    return { cluster, directory: `${copyPath('n3', SEALED)}.before-repair` };
  }
  const WITHOUT_METADATA = HOSTS.map((host) => `--node malachi@${host}=v/${host}/log`).join(' ');

  test.each(['recover v', 'reindex v/n3/log', 'settle v --all', 'repair v', 'repair NODES'])(
    'is left alone by %s',
    (line) => {
      const { cluster, directory } = prepare();
      if (line.includes('NODES')) for (const host of HOSTS) cluster.remove(cluster.raDir(host));
      const before = readTree(cluster.at(directory));
      const { status, stdout } = cluster.run(
        `${line.replace('NODES', WITHOUT_METADATA)} --apply --yes`,
      );
      expect(stdout).toContain('orders-r0-s1.before-repair');
      expect([status, readTree(cluster.at(directory))]).toEqual([0, before]);
      expect(() => readTree(cluster.at(directory.replace('/n3/', '/n1/')))).toThrow('ENOENT');
    },
  );

  test('is left alone by recover in a log directory that only its format marker identifies', () => {
    const { cluster } = prepare();
    cluster.append(['n3'], ACTIVE, frames(30, 31).subarray(0, -5));
    cluster.move('v/n3/log', 'custom');
    cluster.remove('custom/malachi.cluster');
    const backup = cluster.at('custom/orders-r0-s1.before-repair');
    const before = readTree(backup);
    expect(cluster.run('recover custom --apply --yes').status).toBe(0);
    expect(readTree(backup)).toEqual(before);
    expect(cluster.read('custom/orders-r0-s2/00000000000000000020.log')).toEqual(frames(20, 30));
  });

  test('is recovered in a folder that has neither the name nor the markers of a log directory', () => {
    const { cluster, directory } = prepare();
    const moved = 'custom/orders-r0-s1.before-repair';
    cluster.move(directory, moved);
    expect(cluster.run('recover custom --apply --yes').status).toBe(0);
    expect(cluster.read(`${moved}/00000000000000000010.log`)).toEqual(frames(10, 22));
  });

  test('is recovered if it is the target', () => {
    const { cluster, directory } = prepare();
    expect(cluster.run(`recover ${directory} --apply --yes`).status).toBe(0);
    expect(cluster.read(`${directory}/00000000000000000010.log`)).toEqual(frames(10, 22));
  });

  test('is read by inspect, which advises no change to it', () => {
    const { status, stdout } = prepare().cluster.run('inspect v');
    expect(status).toBe(1);
    expect(stdout).toContain('No node reads orders-r0-s1.before-repair');
    expect(stdout).not.toMatch(/malachi (recover|reindex)|To repair/);
  });

  test('does not make plan-overrun doubt the metadata', () => {
    const { status, stdout } = prepare().cluster.run('plan-overrun v');
    expect(status).toBe(0);
    expect(stdout).toContain('Found but not read as live data: orders-r0-s1.before-repair.');
    expect(stdout).not.toContain('It may be old');
  });
});
