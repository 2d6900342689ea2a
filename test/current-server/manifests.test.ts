/* `malachi` writes only manifests that the server accepts, and accepts those that the server writes. */
import { readFileSync, rmSync, truncateSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';

const ALL = ['n1', 'n2', 'n3'];
const EMPTIED = 'v/n2/log/mail-r0-s0/00000000000000000000';

/** The manifest that releases up to 0.12.0 wrote for an empty file. */
function manifestOfEmptyFile(): Buffer {
  const manifest = Buffer.alloc(38);
  manifest.write('MLMF\x01', 'latin1');
  manifest.writeUInt32BE(crc32(manifest.subarray(0, 34)), 34);
  return manifest;
}

function settledByEarlierRelease(access: Access = 'local'): UnpackedCluster {
  const cluster = new UnpackedCluster('seals/sealed-empty', access);
  expect(cluster.run('settle v --all --apply --yes').status).toBe(0);
  cluster.write(`${EMPTIED}.manifest`, manifestOfEmptyFile());
  return cluster;
}

describe('a copy that is sealed at length 0', () => {
  test.each([
    ['settle', ['settle v --all --apply --yes']],
    ['a plan', ['diagnose v --plan-out plan.json', 'apply plan.json v --apply --yes']],
  ])('loses its manifest when %s empties it', (_, lines) => {
    const cluster = new UnpackedCluster('seals/sealed-empty');
    expect(cluster.has(`${EMPTIED}.manifest`)).toBe(true);

    for (const line of lines) cluster.run(line);

    expect(readFileSync(cluster.at(`${EMPTIED}.log`))).toHaveLength(0);
    expect(cluster.has(`${EMPTIED}.manifest`)).toBe(false);
    expect(cluster.has('v/n2/log/logs-r0-s1/00000000000000000003.manifest')).toBe(true);
    expect(cluster.diagnose([]).text).toMatch(/^Healthy/);
  });
});

describe('the manifest that an earlier release left beside an empty file', () => {
  test('is reported by inspect, with its effect and the command that removes it', () => {
    const { status, stdout } = settledByEarlierRelease().run('inspect v');
    expect(status).toBe(1);
    expect(stdout.replace(/\s+/g, ' ')).toContain("crashes the node's scrubber");
    expect(stdout).toContain(`malachi reindex ${EMPTIED}.log`);
  });

  test.each([
    ['reindex', ['reindex v/n2 --apply --yes']],
    ['repair', ['repair v --apply --yes']],
    ['a plan', ['diagnose v --plan-out plan.json', 'apply plan.json v --apply --yes']],
  ])('is removed by %s', (_, lines) => {
    const cluster = settledByEarlierRelease();
    expect(cluster.diagnose([]).text).toMatch(/mail-r0-s0 malachi@malachi2 0\/0 bad index/);

    for (const line of lines) cluster.run(line);

    expect(cluster.has(`${EMPTIED}.manifest`)).toBe(false);
    expect(cluster.diagnose([]).text).toMatch(/^Healthy/);
  });

  test.each<Access>(['local', 'remote'])('is removed before its node starts (%s)', (access) => {
    const cluster = settledByEarlierRelease(access);
    cluster.start(['n1', 'n3']);

    const { stdout } = cluster.run(`diagnose ${cluster.targets}`);
    expect(stdout).toMatch(/^malachi@malachi2 can start only as described below/);
    const [, reindex] = /malachi (reindex \S+ --apply)/.exec(stdout) ?? [];
    expect(cluster.run(`${reindex} --yes`).status).toBe(0);

    expect(cluster.diagnose(['n1', 'n3']).text).toMatch(/^malachi@malachi2 .*can start\./);
  });

  test('is also removed before a start if earlier files of the copy have records', () => {
    const cluster = new UnpackedCluster('seals/sound');
    const stem = 'v/n3/log/race-r0-s0/00000000000000000012';
    for (const suffix of ['.log', '.idx', '.sealed']) cluster.write(stem + suffix, '');
    cluster.write(`${stem}.manifest`, manifestOfEmptyFile());
    cluster.start(['n1', 'n2']);

    expect(cluster.diagnose(['n1', 'n2']).text).toMatch(
      /malachi reindex \S+race-r0-s0 --apply 2\. After step 1, start/,
    );
  });

  test('stops only its own node', () => {
    const cluster = settledByEarlierRelease();
    cluster.start(ALL);
    expect(cluster.diagnose(ALL).text).toMatch(/^Stop only malachi@malachi2\..* malachi reindex /);
  });
});

test('reindex keeps the manifest of a file that has lost all its records, as evidence', () => {
  const cluster = new UnpackedCluster('seals/sealed-empty');
  truncateSync(cluster.at(`${EMPTIED}.log`));
  rmSync(cluster.at(`${EMPTIED}.idx`));

  expect(cluster.run('reindex v/n2 --apply --yes').stdout).toContain('preserved as evidence');
  expect(cluster.has(`${EMPTIED}.manifest`)).toBe(true);
});

describe('a sealed file that kept its blank tail', () => {
  const MANIFEST = 'v/n1/log/a-r0-s0/00000000000000000000.manifest';

  test.each(['preallocation-off/unpreallocated', 'rolling-restart/after-n1'])(
    'has a sound manifest in %s',
    (state) => {
      const cluster = new UnpackedCluster(`drills/${state}`);
      cluster.start(ALL);
      expect(cluster.run('inspect v').status).toBe(0);
      expect(cluster.diagnose(ALL).text).toMatch(/^Healthy/);
    },
  );

  test("gets the server's manifest back from reindex", () => {
    const cluster = new UnpackedCluster('drills/preallocation-off/reindexed');
    const original = new UnpackedCluster('drills/preallocation-off/unpreallocated');
    expect(cluster.run('inspect v/n1').stdout).toContain('bad manifest');

    cluster.run('reindex v/n1 --apply --yes');

    expect(readFileSync(cluster.at(MANIFEST))).toEqual(readFileSync(original.at(MANIFEST)));
  });
});
