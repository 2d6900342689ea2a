/* The diagnosis and repair of segments that Malachi 0.30.0 has sealed with lost offsets, or is about to. */
import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Log } from '../../src/index.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { WholeCluster } from '../helpers/advice/whole-nodes.js';
import { logPaths } from '../helpers/ledger/frames.js';
import { replay } from '../helpers/cli/replay-script.js';
import { adviceOf, kindsOf } from '../helpers/advice/recovery-advice.js';

const S0 = 'orders-r0-s0';
const STEM = `v/n1/log/${S0}/00000000000000000000`;
const METADATA = '--metadata metadata.json';
const APPLY = '--apply --yes';

function filesOf(cluster: UnpackedCluster, segment: string): [string, string][] {
  return [...cluster.files()].filter(([path]) => path.includes(`/${segment}/`));
}

interface DiagnosisJson {
  readonly segments: {
    segment: string;
    copies: { need: string }[];
    loss_at_start?: { offsets: object[] };
  }[];
  readonly summary: { is_healthy: boolean; lost_records: number };
  readonly declared_losses?: object[];
  readonly blocked_segments?: object[];
  readonly excluded_records?: object[];
}

function diagnosisOf(cluster: UnpackedCluster, ...options: string[]): DiagnosisJson {
  const { stdout } = cluster.run(['diagnose', cluster.targets, ...options, '--json'].join(' '));
  return JSON.parse(stdout) as DiagnosisJson;
}

function planAndApply(cluster: UnpackedCluster, ...options: string[]) {
  cluster.run(['diagnose', cluster.targets, ...options, '--plan-out plan.json'].join(' '));
  return cluster.run(`apply plan.json ${cluster.targets} ${APPLY}`);
}

function offsetsIn({ stdout }: { readonly stdout: string }): number[] {
  return [...stdout.matchAll(/"offset":(\d+)/g)].map(([, offset]) => Number(offset));
}

function flipBit(cluster: UnpackedCluster, path: string, position: number): void {
  const bytes = readFileSync(cluster.at(path));
  bytes.writeUInt8(bytes.readUInt8(position) ^ 1, position);
  writeFileSync(cluster.at(path), bytes);
}

/** Replaces the original log file with an intact one, as a restore from a backup would. */
function restoreLostRecord(cluster: UnpackedCluster, size: number): Buffer {
  cluster.run(`salvage ${STEM}.log --heal-bits --out restored.log`);
  cpSync(cluster.at('restored.log'), cluster.at(`${STEM}.log`));
  truncateSync(cluster.at(`${STEM}.log`), size);
  return readFileSync(cluster.at(`${STEM}.log`));
}

/** Removes `lost` from the snapshot, as an operator who writes one by hand would. */
function omitLoss(cluster: UnpackedCluster): void {
  const topic = cluster.readJson('metadata.json');
  cluster.write(
    'metadata.json',
    JSON.stringify(topic, (key, value: unknown) => (key === 'lost' ? undefined : value)),
  );
}

describe.each<[string, 'the metadata' | 'a manifest', Access]>([
  ['hole-record', 'a manifest', 'local'],
  ['hole-batch', 'the metadata', 'local'],
  ['hole-unreleased', 'the metadata', 'local'],
  ['holes-copied-record', 'a manifest', 'local'],
  ['holes-copied-record', 'a manifest', 'remote'],
])('%s, with the loss known from %s, %s', (name, source, access) => {
  function open(): UnpackedCluster {
    const cluster = new UnpackedCluster(`store-0.30/${name}`, access);
    if (source === 'a manifest') omitLoss(cluster);
    return cluster;
  }

  test('is unchanged by every command, with every override', () => {
    const cluster = open();
    const { targets } = cluster;
    const original = filesOf(cluster, S0);
    const trust = `${METADATA} --trust-metadata ${S0}`;

    cluster.run(`settle ${targets} ${trust} --all --drop-rot ${APPLY}`);
    cluster.run(
      `diagnose ${targets} ${trust} --plan-out plan.json --fill-lost ${S0} --discard-unproven ${S0}`,
    );
    if (cluster.has('plan.json')) cluster.run(`apply plan.json ${targets} ${APPLY}`);
    cluster.run(`repair v ${trust} --segment ${S0} --fill-lost --heal-bits ${APPLY}`);
    cluster.run(`recover v/n1 ${APPLY}`);
    cluster.run(`reindex v/n1 ${APPLY}`);

    expect(original).not.toEqual([]);
    expect(filesOf(cluster, S0)).toEqual(original);
  });

  test('counts no lost record, and needs nothing unless the metadata omits the loss', () => {
    const { segments, summary } = diagnosisOf(open(), METADATA);

    const needs = segments
      .filter(({ segment }) => segment === S0)
      .flatMap(({ copies }) => copies.map(({ need }) => need));
    expect(new Set(needs)).toEqual(new Set(source === 'a manifest' ? ['retake'] : []));
    expect(summary.lost_records).toBe(0);
  });
});

describe.each<Access>(['local', 'remote'])('%s', (access) => {
  test.each(['hole-record', 'hole-unreleased', 'lost-rest-batch', 'lost-tail-record'])(
    'diagnose lists the declared loss of %s, and is healthy',
    (name) => {
      const cluster = new UnpackedCluster(`store-0.30/${name}`, access);
      const { ranges } = cluster.readJson<{ ranges: [{ segments: [{ lost: object[] }] }] }>(
        'metadata.json',
      );

      const { summary, declared_losses: declared } = diagnosisOf(cluster, METADATA);

      expect(summary.is_healthy).toBe(true);
      expect(declared).toEqual(ranges[0].segments[0].lost.map((one) => ({ segment: S0, ...one })));
    },
  );

  test.each(['holes-copied-record', 'hole-at-start'])(
    'compare finds the same records in the original and the healed copies of %s',
    (name) => {
      const cluster = new UnpackedCluster(`store-0.30/${name}`, access);
      const { stdout } = cluster.run(`compare ${cluster.targets} ${METADATA} --json`);
      expect(JSON.parse(stdout)).toMatchObject({
        segments: [{ segment: S0, verdict: 'benign', off_seal: [] }, {}],
      });
    },
  );

  test('a plan refills a missing stretch, and writes the files that healing wrote', () => {
    const cluster = new UnpackedCluster('store-0.30/holes-copied-record', access);
    const middle = `v/n3/log/${S0}/00000000000000000003`;
    const healed = readFileSync(cluster.at(`${middle}.log`));
    for (const suffix of ['log', 'idx', 'manifest', 'sealed'])
      rmSync(cluster.at(`${middle}.${suffix}`));

    expect(planAndApply(cluster, METADATA).status).toBe(0);
    expect(readFileSync(cluster.at(`${middle}.log`))).toEqual(healed);
  });

  test.each(['hole-record', 'lost-tail-record', 'lost-rest-batch'])(
    'a plan rebuilds a corrupt index of %s, and keeps the file and its manifest',
    (name) => {
      const cluster = new UnpackedCluster(`store-0.30/${name}`, access);
      const original = filesOf(cluster, S0);
      flipBit(cluster, `${STEM}.idx`, 15);
      expect(diagnosisOf(cluster, METADATA).summary.is_healthy).toBe(false);

      expect(planAndApply(cluster, METADATA).status).toBe(0);
      expect(filesOf(cluster, S0)).toEqual(original);
    },
  );

  test.each<[string, (cluster: UnpackedCluster) => void]>([
    ['deleted', (cluster) => rmSync(cluster.at(`${STEM}.manifest`))],
    ['corrupt', (cluster) => flipBit(cluster, `${STEM}.manifest`, 20)],
  ])('a %s manifest, which the server writes again, is no finding', (_, damage) => {
    const cluster = new UnpackedCluster('store-0.30/holes-copied-record', access);
    const log = readFileSync(cluster.at(`${STEM}.log`));
    damage(cluster);

    // The plan settles the overruns of the next segment.
    expect(planAndApply(cluster, METADATA).status).toBe(0);
    expect(readFileSync(cluster.at(`${STEM}.log`))).toEqual(log);
  });

  test.each([629, 4096])(
    'a plan keeps a record that was restored inside a hole, in a file of %i bytes',
    (size) => {
      const cluster = new UnpackedCluster('store-0.30/hole-record', access);
      const restored = restoreLostRecord(cluster, size);

      expect(planAndApply(cluster, METADATA).status).toBe(0);
      expect(readFileSync(cluster.at(`${STEM}.log`))).toEqual(restored);
      expect(diagnosisOf(cluster, METADATA).summary.is_healthy).toBe(true);
    },
  );

  test('a restored copy equals the healed ones, but digests cannot prove it', () => {
    const cluster = new UnpackedCluster('store-0.30/holes-copied-record', access);
    const restored = restoreLostRecord(cluster, 4096);

    planAndApply(cluster, METADATA);

    const question = expect.objectContaining({ what: 'same_records' }) as unknown;
    const uncompared = { verdict: 'content', not_known: [question, question, question] };
    expect(diagnosisOf(cluster, METADATA).segments).toMatchObject(
      access === 'local' ? [] : [uncompared],
    );
    expect(readFileSync(cluster.at(`${STEM}.log`))).toEqual(restored);
  });

  test('a plan corrects new rot beside a declared hole', () => {
    const cluster = new UnpackedCluster('store-0.30/hole-and-new-rot', access);

    expect(planAndApply(cluster, METADATA).status).toBe(0);
    expect(offsetsIn(cluster.run(`dump v/n1/log/${S0} --format ndjson`))).toEqual([
      0, 1, 3, 4, 5, 6, 7,
    ]);
  });

  test('diagnose predicts the offsets that the server gave up in rot-after, and a plan saves them', () => {
    const cluster = new WholeCluster('rot-before', access);
    const { segments } = diagnosisOf(cluster);

    expect(segments.map(({ segment, loss_at_start: loss }) => [segment, loss?.offsets])).toEqual([
      ['events-r0-s1', [{ first: 32, last: 32 }]],
      ['jobs-r0-s1', [{ first: 43, last: null }]],
    ]);
    expect(cluster.diagnose([]).text).toContain('would permanently discard offset 32.');

    expect(planAndApply(cluster).status).toBe(0);
    expect(offsetsIn(cluster.run('dump v/n1/log/events-r0-s1 --format ndjson'))).toContain(32);
    expect(offsetsIn(cluster.run('dump v/n1/log/jobs-r0-s1 --format ndjson'))).toContain(43);
  });
});

test('diagnose counts the intact records that a start discards after a destroyed header', () => {
  const cluster = new WholeCluster('rot-before');
  const [path = ''] = logPaths(cluster.at('v/n1/log/events-r0-s1'));
  const bytes = readFileSync(path);
  const second = bytes.indexOf('MQ', 2);
  writeFileSync(path, bytes.fill(0, second, second + 10));

  expect(cluster.diagnose([]).text).toContain(
    'discard everything from offset 25 on, including 14 intact records.',
  );
});

test('diagnose predicts no such loss for a copy with replicas', () => {
  const cluster = new WholeCluster('blocked-before');
  const [path = ''] = logPaths(cluster.at('v/n5/log/orders-r0-s1'));
  writeFileSync(path, readFileSync(path).fill(1, 40, 41));

  const { text } = cluster.diagnose([]);
  expect(text).toContain('corrupt');
  expect(text).not.toContain('before malachi@malachi5 serves it');
});

test.each([[[]], [['n1']]])('a declared loss needs nothing while %j run', (running) => {
  const cluster = new WholeCluster('rot-after');
  cluster.start(running);
  const { status, text } = cluster.diagnose(running);
  expect(text).toContain('jobs-r0-s1 was sealed without offsets 43 to 45 (an upper bound');
  expect(status).toBe(0);
});

test('the report counts the sealed records, and not the span', () => {
  const cluster = new WholeCluster('blocked-sealed');
  const { stdout } = cluster.run('report v --format markdown --out -');
  expect(stdout).toContain('11/6');
  expect(stdout).not.toContain('1,099,511');
});

test.each([[[]], [['n1', 'n3', 'n4']]])(
  "diagnose says what an operator's seal would discard while %j run",
  (running) => {
    const cluster = new WholeCluster('blocked-before');
    cluster.start(running);

    expect(diagnosisOf(cluster).blocked_segments).toEqual([
      {
        segment: 'orders-r0-s1',
        nodes: ['malachi@malachi2', 'malachi@malachi5'],
        offsets: [{ first: 30, last: 34 }],
      },
    ]);
    expect(cluster.diagnose(running).text).toContain(
      'Do not seal the range manually: that would permanently discard 5 records (offsets 30 to 34)',
    );
  },
);

test.each([
  ['blocked-sealed', [], true],
  ['blocked-sealed', ['n1', 'n3', 'n4'], true],
  ['blocked-returned', [], false],
])(
  "%s with %j running: the printed command exports the records beyond the operator's seal",
  (name, running, isReplica) => {
    const cluster = new WholeCluster(name);
    cluster.start(running);

    const { stdout } = cluster.run('diagnose v');
    const [, command = ''] = /^ +malachi (salvage .*)$/m.exec(stdout) ?? [];

    const exported = cluster.run(command);
    writeFileSync(cluster.at('records.ndjson'), exported.stdout);

    expect(offsetsIn(exported)).toEqual([30, 31, 32, 33, 34]);
    const produced = replay(cluster.at('.'), 'records.ndjson', 'orders').stdout;
    expect(produced.match(/^orders /gm)).toHaveLength(5);
    expect(diagnosisOf(cluster).excluded_records).toMatchObject([
      { node: 'malachi@malachi2', is_replica: isReplica },
      { node: 'malachi@malachi5', is_replica: isReplica },
    ]);
    expect(stdout).not.toMatch(/start all nodes|can start|acknowledged record is lost/i);
  },
);

test("a plan saves the records beyond an operator's seal, and only then clears the start", () => {
  const cluster = new WholeCluster('blocked-sealed');

  const unconfirmed = planAndApply(cluster);
  expect(unconfirmed.status).toBe(1);
  expect(unconfirmed.stdout).not.toMatch(/start them together/);

  const confirmed = planAndApply(cluster, '--trust-metadata orders-r0-s1');
  expect(confirmed.stdout.replace(/\s+/g, ' ')).toMatch(
    /DATA LOSS: .* may have been acknowledged.* start them together/,
  );
  const saved = readFileSync(cluster.at('plan.json.discarded'), 'utf8');
  expect(offsetsIn({ stdout: saved })).toEqual([30, 31, 32, 33, 34]);
});

describe('a copy with declared holes that the metadata does not list', () => {
  function withCopyAt(name: string, directory: string): WholeCluster {
    const cluster = new WholeCluster(name);
    const source = new UnpackedCluster('store-0.30/hole-record').at(`v/n1/log/${S0}`);
    cpSync(source, cluster.at(directory), { recursive: true });
    return cluster;
  }

  test('forbids the start if the nodes would delete it', () => {
    const { text } = withCopyAt('three-clean', 'v/n1/log/gone-r0-s0').diagnose([]);
    expect(text).toContain('Do not start any node: the Raft state does not list gone-r0-s0');
    expect(text).not.toMatch(/start all nodes|serve the other records/i);
  });

  test('is no finding if its segment was deleted', () => {
    // These volumes also have a consumer group that must be rewound.
    const advice = adviceOf(withCopyAt('three-retention', 'v/n1/log/again-r0-s0'));
    expect(advice).toMatchObject({ segments: [], errors: [] });
    expect(kindsOf(advice)).toEqual(['rescue', 'start', 'check']);
  });

  test('is removed by a plan if a node could serve it', () => {
    const cluster = withCopyAt('three-leftover', 'v/n3/log/logs-r1-s0');

    expect(planAndApply(cluster).status).toBe(0);
    expect(filesOf(cluster, 'logs-r1-s0')).toEqual([]);
  });
});

test('reindex replaces the manifest of a file whose hole was filled from a backup', () => {
  const cluster = new UnpackedCluster('store-0.30/hole-record');
  restoreLostRecord(cluster, 4096);

  cluster.run(`reindex v/n1 ${APPLY}`);

  expect(cluster.run('inspect v/n1').status).toBe(0);
  expect(diagnosisOf(cluster, METADATA).summary.is_healthy).toBe(true);
});

test('reindex keeps the manifest if that backup lacks the last record', () => {
  const cluster = new UnpackedCluster('store-0.30/hole-record');
  const sizeOfSevenRecords = 535;
  restoreLostRecord(cluster, sizeOfSevenRecords);
  truncateSync(cluster.at(`${STEM}.log`), 4096);
  const original = filesOf(cluster, S0);

  expect(cluster.run(`reindex v/n1 ${APPLY}`).status).toBe(1);
  expect(filesOf(cluster, S0)).toEqual(original);
});

test('settle and plan-overrun report a truncated file of batches with holes', () => {
  const cluster = new UnpackedCluster('store-0.30/hole-batch');
  truncateSync(cluster.at(`${STEM}.log`), 300);

  expect(cluster.run(`plan-overrun v ${METADATA}`).status).toBe(1);
  expect(cluster.run(`settle v ${METADATA}`).status).toBe(1);
});

test('the library does not truncate a log with declared holes', () => {
  const cluster = new UnpackedCluster('store-0.30/hole-record');
  const original = cluster.files();
  const { log } = Log.open(cluster.at(`v/n1/log/${S0}`));

  expect(() => log.truncate(2n)).toThrow('its manifest declares lost offsets');

  log.close();
  expect(cluster.files()).toEqual(original);
});
