/* The commands that read files accept the losses that Malachi 0.30.0 has declared, and report any other. */
import {
  appendFileSync,
  readFileSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { Log, SegmentStore } from '../../src/index.js';
import { UnpackedCluster } from '../helpers/advice/unpacked-cluster.js';
import { WholeCluster } from '../helpers/advice/whole-nodes.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { runInOneProcess } from '../helpers/gate/site.js';
import { fileWithHoles, frameAt, writeReleased } from '../helpers/records/files-with-holes.js';
import { segmentFilesOf } from '../helpers/records/segment-files.js';

const S0 = 'orders-r0-s0';
const COPY = `v/n1/log/${S0}`;
const STEM = `${COPY}/00000000000000000000`;
const APPLY = '--apply --yes';

interface ServerCopy {
  readonly verify: {
    readonly bytes: number;
    readonly logical_bytes: number;
    readonly records: number;
  };
  readonly readable_offsets: readonly number[];
}

function open(name: string): UnpackedCluster {
  return new UnpackedCluster(`store-0.30/${name}`);
}

function serverCopy(cluster: UnpackedCluster): ServerCopy | undefined {
  return cluster.readJson<{ copies: Record<string, ServerCopy> }>('server.json').copies[`n1/${S0}`];
}

/** Runs a command with `--json`, and checks its output against the schema. */
function json(cluster: Pick<UnpackedCluster, 'run'>, line: string): object {
  const { status, stdout } = cluster.run(`${line} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  return { status, ...(JSON.parse(stdout) as object) };
}

function dumpedOffsets(cluster: Pick<UnpackedCluster, 'run'>, line: string): number[] {
  const { stdout } = cluster.run(`dump ${line} --format ndjson`);
  return [...stdout.matchAll(/"offset":(\d+)/g)].map(([, offset]) => Number(offset));
}

function scrub(cluster: Pick<UnpackedCluster, 'run'>, host: string, options = '') {
  const line = `scrub --node malachi@${host}=v/${host}/log --state ${host}.state ${options}`;
  const { status, stdout } = cluster.run(line.trim());
  return { status, text: stdout.replace(/\s+/g, ' ') };
}

describe.each([
  'hole-record',
  'hole-batch',
  'hole-at-start',
  'lost-tail-record',
  'lost-rest-batch',
  'holes-copied-record',
])('the released copy of %s', (name) => {
  test("has the server's totals, and no finding", () => {
    const cluster = open(name);
    const verify = serverCopy(cluster)?.verify;

    expect(json(cluster, `inspect ${COPY} --map`)).toMatchObject({
      status: 0,
      files: [
        {
          records: verify?.records,
          valid_bytes: verify?.bytes,
          logical_bytes: verify?.logical_bytes,
          index: { status: 'ok' },
          manifest: { status: 'ok' },
          map: { damaged_bytes: 0 },
        },
      ],
    });
    expect(SegmentStore.verify(segmentFilesOf(cluster.at(`${STEM}.log`)))).toMatchObject({
      kind: 'ok',
      records: verify?.records,
      bytes: verify?.bytes,
    });
  });

  test('has an HTML report', () => {
    const { stdout } = open(name).run('report v --metadata metadata.json --out=-');

    expect(stdout).toMatch(/<\/html>\s*$/);
  });

  test('gives the records that the server reads', () => {
    const cluster = open(name);
    const offsets = serverCopy(cluster)?.readable_offsets ?? [];
    const reader = SegmentStore.openRead(segmentFilesOf(cluster.at(`${STEM}.log`)));
    const { records } = reader.read(0n);
    reader.close();

    expect(records.map(({ offset }) => Number(offset))).toEqual(offsets);
    expect(dumpedOffsets(cluster, COPY)).toEqual(offsets);
    expect(dumpedOffsets(cluster, `${COPY} --reverse --limit 6`)).toEqual(
      offsets.toReversed().slice(0, 6),
    );
    expect(dumpedOffsets(cluster, `${COPY} --from-offset 3 --since 1970-01-02`)).toEqual(
      offsets.filter((offset) => offset >= 3),
    );
  });

  test('is accepted and left unchanged by recover, reindex and repeated scrubs', () => {
    const cluster = open(name);
    const original = cluster.files();

    expect(json(cluster, `recover ${COPY} --prealloc-bytes 8192 ${APPLY}`)).toMatchObject({
      status: 0,
    });
    expect(json(cluster, `reindex ${COPY} ${APPLY}`)).toMatchObject({ status: 0 });
    expect(scrub(cluster, 'n1').status).toBe(0);
    expect(scrub(cluster, 'n1', '--metadata metadata.json').status).toBe(0);

    expect(cluster.files()).toEqual(original);
  });
});

test.each(['local', 'remote'] as const)('a %s dump and inspect list the loss', (access) => {
  const cluster = new UnpackedCluster('store-0.30/hole-record', access);
  const hole = { from: 3, count: 1, bound: 'exact' };

  expect(json(cluster, `dump ${cluster.targets}`)).toMatchObject({ status: 0, lost: [hole] });
  expect(cluster.run(`dump ${cluster.targets}`).stderr).toContain('skipped offset 3, which');
  expect(json(cluster, `inspect ${cluster.targets}`)).toMatchObject({
    status: 0,
    files: [{ holes: [{ ...hole, position: 242, resume: 319, intact_records: 0 }] }, {}],
  });

  const { stdout } = cluster.run(`inspect ${cluster.targets} --only-findings`);
  expect(stdout.replace(/\s+/g, ' ')).toContain('the seal declares offset 3 lost');
  expect(stdout).not.toMatch(/salvage|To repair/);
});

test('inspect offers a salvage that exports the intact records inside a hole', () => {
  const cluster = open('lost-rest-batch');
  const { stdout } = cluster.run('inspect v');
  expect(stdout.replace(/\s+/g, ' ')).toContain('the lost offsets contain 12 intact records');

  const [, command = '', out = ''] = /malachi (salvage \S+ --out (\S+))/.exec(stdout) ?? [];
  expect(cluster.run(command).stdout).toContain('21 records');
  expect(cluster.has(out)).toBe(true);
});

test('new corruption beside a hole is reported at its own position', () => {
  const cluster = open('hole-and-new-rot');
  const damage = { reason: 'bad_crc', position: 366 };
  const beyond = { first_position: 466, records: 2 };

  expect(json(cluster, 'inspect v')).toMatchObject({
    status: 1,
    files: [{ integrity: damage, beyond }],
  });
  expect(json(cluster, 'dump v')).toMatchObject({ status: 1, damages: [{ ...damage, beyond }] });
  expect(dumpedOffsets(cluster, 'v')).toEqual(serverCopy(cluster)?.readable_offsets);
  expect(scrub(cluster, 'n1', '--metadata metadata.json')).toMatchObject({
    status: 1,
    text: expect.stringContaining('rot at byte 366, offset 5') as string,
  });
});

test.each<[string, (cluster: UnpackedCluster) => void]>([
  ['another segment', (cluster) => renameSync(cluster.at(COPY), cluster.at('v/n1/log/a-r0-s0'))],
  ['another size', (cluster) => appendFileSync(cluster.at(`${STEM}.log`), '\0')],
  ['no .sealed marker', (cluster) => rmSync(cluster.at(`${STEM}.sealed`))],
])('a manifest declares nothing for a file with %s', (_, change) => {
  const cluster = open('hole-record');
  change(cluster);
  expect(json(cluster, 'inspect v')).toMatchObject({ status: 1, summary: { rot: 1 } });
});

test('reindex rebuilds the index of a file with holes, and keeps its manifest', () => {
  const cluster = open('hole-batch');
  const original = cluster.files();
  cluster.write(`${STEM}.idx`, Buffer.alloc(16, 1));
  expect(json(cluster, 'inspect v')).toMatchObject({ status: 1, summary: { bad_index: 1 } });

  expect(cluster.run(`reindex ${COPY} ${APPLY}`).status).toBe(0);

  expect(cluster.files()).toEqual(original);
});

describe('a loss that only the metadata declares', () => {
  test.each([
    ['hole-unreleased', 'n1'],
    ['holes-copied-record', 'n2'],
  ])(
    'is a finding without the metadata, which names the command that decides: %s',
    (name, host) => {
      const cluster = open(name);
      for (const command of ['inspect', 'dump']) {
        const { status, stdout, stderr } = cluster.run(`${command} v/${host}`);
        expect(status).toBe(1);
        expect((stdout + stderr).replace(/\s+/g, ' ')).toContain(
          'A seal with lost offsets can explain this. To find out, run "malachi diagnose"',
        );
        expect(json(cluster, `${command} v/${host}`)).toMatchObject({ status: 1 });
      }
    },
  );

  test.each([
    ['hole-unreleased', 'n1'],
    ['holes-copied-record', 'n2'],
    ['hole-at-start', 'n2'],
  ])('is accepted by a scrub with the metadata: %s', (name, host) => {
    expect(scrub(open(name), host, '--metadata metadata.json').status).toBe(0);
  });

  test('does not hide a missing file from a scrub', () => {
    const cluster = open('holes-copied-record');
    for (const suffix of ['log', 'idx', 'manifest', 'sealed'])
      rmSync(cluster.at(`v/n2/log/${S0}/00000000000000000003.${suffix}`));
    // A scrub waits before it reports a short copy that has just changed.
    for (const name of ['', '00000000000000000006.log'])
      utimesSync(cluster.at(`v/n2/log/${S0}/${name}`), 1, 1);

    const { status, text } = scrub(cluster, 'n2', '--metadata metadata.json');

    expect(status).toBe(1);
    expect(text).toContain('offsets 3 to 4 are missing');
  });

  // In this cluster, the Raft state declares offset 32 lost, in a segment with the offsets 24 to 40.
  const EVENTS = 'v/n1/log/events-r0-s1';
  const EVENTS_STEM = `${EVENTS}/00000000000000000024`;
  const READABLE = Array.from({ length: 17 }, (_, at) => 24 + at).filter((offset) => offset !== 32);

  function unreleased(access?: 'remote'): WholeCluster {
    const cluster = new WholeCluster('rot-after', access);
    for (const suffix of ['idx', 'manifest', 'sealed'])
      rmSync(cluster.at(`${EVENTS_STEM}.${suffix}`));
    rmSync(cluster.at(`${EVENTS}/SEALED`));
    return cluster;
  }

  test("is read from the volume's Raft state for a copy that is not released yet", () => {
    const cluster = unreleased();
    const original = cluster.files();

    expect(json(cluster, `inspect ${EVENTS}`)).toMatchObject({
      status: 0,
      files: [{ holes: [{ from: 32 }] }],
    });
    expect(json(cluster, `dump ${EVENTS}`)).toMatchObject({ status: 0, lost: [{ from: 32 }] });
    expect(dumpedOffsets(cluster, EVENTS)).toEqual(READABLE);
    expect(dumpedOffsets(cluster, `${EVENTS} --reverse`)).toEqual(READABLE.toReversed());
    expect(cluster.run(`recover ${EVENTS} ${APPLY}`).status).toBe(0);
    expect(cluster.files()).toEqual(original);
  });

  test.each([
    [33n, { status: 0, gaps: [] }],
    [34n, { status: 1, gaps: [{ first: 33, last: 33 }] }],
  ])('explains only the lost offset before a file that starts at %d', (nextBase, expected) => {
    const cluster = unreleased('remote');
    const frames = (from: bigint, end: bigint) =>
      Buffer.concat(
        Array.from({ length: Number(end - from) }, (_, at) => frameAt(from + BigInt(at))),
      );
    cluster.write(`${EVENTS_STEM}.log`, frames(24n, 32n));
    cluster.write(`${EVENTS}/000000000000000000${nextBase}.log`, frames(nextBase, 41n));
    const declared = [{ from: 32, count: 1 }];

    expect(json(cluster, `inspect ${cluster.targets}`)).toMatchObject({
      ...expected,
      declared_gaps: declared,
    });
    expect(json(cluster, `dump ${EVENTS}`)).toMatchObject({ ...expected, lost: declared });
    expect(json(cluster, `recover ${EVENTS}`)).toMatchObject(expected);
  });
});

describe('generated copies', () => {
  function volume() {
    const cwd = tempDirectory();
    return { cwd, run: (line: string) => runInOneProcess(line.split(' '), cwd) };
  }

  test('keep offsets beyond 2^53 exact in every output', () => {
    const site = volume();
    writeReleased(join(site.cwd, COPY), fileWithHoles('#x#x>', 'record', 2n ** 53n));
    const lost = String(2n ** 53n + 1n);

    for (const line of ['inspect', 'dump', 'recover']) {
      const { status, stdout, stderr } = site.run(`${line} ${COPY}`);
      expect(status).toBe(0);
      expect((stdout + stderr).replace(/\s+/g, ' ')).toContain(`offset ${lost}`);
      expect(site.run(`${line} ${COPY} --json`).stdout).toContain(`"from": ${lost},`);
    }
    expect(site.run(`dump ${COPY} --from-offset ${lost} --format ndjson`).stdout).toMatch(
      /^\{"offset":9007199254740994,[^\n]*\n$/,
    );
  });

  test('have no gap where a hole ends a file', () => {
    const site = volume();
    const copy = join(site.cwd, COPY);
    writeReleased(copy, fileWithHoles('#x#x>', 'record'));
    writeReleased(copy, fileWithHoles('x#', 'record', 3n + 2n ** 44n));

    for (const command of ['inspect', 'dump', 'recover'])
      expect(json(site, `${command} ${COPY}`)).toMatchObject({ status: 0, gaps: [] });

    const { log } = Log.open(copy);
    expect(log.read(0n).records.map(({ offset }) => offset)).toEqual([0n, 2n, 4n + 2n ** 44n]);
    expect(log.nextOffset).toBe(5n + 2n ** 44n);
    log.close();
  });

  test('keep a manifest with holes that no longer matches the records', () => {
    const site = volume();
    const file = fileWithHoles('#x#', 'record');
    const stem = writeReleased(join(site.cwd, COPY), {
      ...file,
      readable: [frameAt(7n), frameAt(8n)],
    });
    const manifest = readFileSync(`${stem}.manifest`);

    const { status, stdout } = site.run(`inspect ${COPY}`);
    site.run(`reindex ${COPY} ${APPLY}`);

    expect(status).toBe(1);
    expect(stdout).toContain('To repair orders-r0-s0');
    expect(readFileSync(`${stem}.manifest`)).toEqual(manifest);
  });

  test("raise no alarm in a scrub if the next segment follows an operator's seal", () => {
    const site = volume();
    for (const [segment, base] of [
      [S0, 0n],
      ['orders-r0-s1', 1n + 2n ** 40n],
    ] as const) {
      const file = { ...fileWithHoles('#', 'record', base), bytes: Buffer.from(frameAt(base)) };
      writeReleased(join(site.cwd, 'v/n1/log', segment), file);
    }
    expect(scrub(site, 'n1').status).toBe(0);
  });

  test('show the expiry stamp after a long list of headers', () => {
    const site = volume();
    const names = [...'abcdefghi'.split(''), 'malachi-expires-at-ms'];
    const headers = names.map((name) => ({ key: Buffer.from(name), value: Buffer.from('17') }));
    const record = { offset: 0n, timestamp: 1n, key: null, value: Buffer.from('v'), headers };
    writeFileSync(join(site.cwd, 'one.log'), encodeFrame(record));

    expect(site.run('dump one.log').stdout).toContain('… 10 headers malachi-expires-at-ms=17]');
  });
});
