/* Segments that a TTL deleted, and deleted topics, on the volumes of whole nodes. The README of the fixtures has the story. */
import { appendFileSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { compare, diagnose } from '../../src/index.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { replay } from '../helpers/cli/replay-script.js';
import { inShell } from '../helpers/cli/shell.js';

const AGAIN = { topic: 'again', segments: ['again-r0-s0', 'again-r0-s1'], is_recreated: true };
const GONE = { topic: 'gone', segments: ['gone-r0-s0', 'gone-r0-s1'], is_recreated: false };
const EXPIRED = ['mixed-r0-s1', 'mixed-r0-s2', 'mixed-r0-s4'];

class Cluster extends UnpackedCluster {
  /** The targets, and any snapshot. */
  inputs = this.targets;

  constructor(access: Access = 'local') {
    super('expiry-0.30/ttl-gap', access);
  }

  remove(segments: readonly string[], hosts = this.hosts): this {
    for (const host of hosts)
      for (const name of segments)
        rmSync(this.at(`v/${host}/log/${name}`), { recursive: true, force: true });
    return this;
  }

  /** Replaces the Raft state with a snapshot: a current one, or `file`. */
  withOnlySnapshot(file = 'current.json', hosts = this.hosts): this {
    this.run('metadata v --out current.json');
    for (const host of this.hosts) rmSync(this.at(`v/${host}/ra`), { recursive: true });
    const nodes = hosts.map((host) => `--node malachi@malachi${host.slice(1)}=v/${host}/log`);
    this.inputs = `${nodes.join(' ')} --metadata ${file}`;
    return this;
  }

  json(command: string, options = ''): Record<string, unknown> {
    const { status, stdout } = this.run(`${command} ${this.inputs} --json${options}`);
    return { ...(JSON.parse(stdout) as object), status };
  }

  logOf(host: string, segment: string): string {
    const directory = `v/${host}/log/${segment}`;
    const name = readdirSync(this.at(directory)).find((file) => file.endsWith('.log'));
    return this.at(`${directory}/${name}`);
  }

  /** Gives n3 the records of s1 as an overrun of s0, which a gap follows. */
  overrun(): this {
    const [target, source] = [this.logOf('n3', 'mixed-r0-s0'), this.logOf('n3', 'mixed-r0-s1')];
    writeFileSync(target, readFileSync(target).subarray(0, 430));
    appendFileSync(target, readFileSync(source).subarray(0, 770));
    return this;
  }
}

describe('with Raft state', () => {
  test.each<Access>(['local', 'remote'])('%s commands report no finding', (access) => {
    const cluster = new Cluster(access);
    const expected = {
      status: 0,
      leftovers: [...AGAIN.segments, ...GONE.segments, ...EXPIRED],
      deleted_topics: [AGAIN, GONE],
    };
    expect(cluster.json('diagnose')).toMatchObject({ ...expected, start_order: 'together' });
    expect(cluster.json('plan-overrun')).toMatchObject(expected);
    expect(cluster.json('settle')).toMatchObject(expected);

    cluster.remove(EXPIRED);
    expect(cluster.json('compare')).toMatchObject({ status: 0, deleted_topics: [AGAIN, GONE] });
  });

  test('every form of output says that the sweep will remove a deleted topic', async () => {
    const cluster = new Cluster();
    const sentence = 'The orphan sweep of a running node will remove their 4 segments';
    for (const command of ['diagnose', 'plan-overrun', 'settle', 'compare'])
      expect(cluster.run(`${command} v`).stdout.replace(/\s+/g, ' '), command).toContain(sentence);

    expect(cluster.run('report v --out report.html').status).toBe(0);
    expect(readFileSync(cluster.at('report.html'), 'utf8')).toContain(sentence);

    const targets = cluster.at('v');
    for (const result of [await diagnose({ targets }), await compare({ targets })])
      expect(result.deletedTopics?.map(({ topic }) => topic)).toEqual(['again', 'gone']);
  });

  test('scrub reports no finding', () => {
    const line = 'scrub --node malachi@malachi3=v/n3 --state state.json';
    expect(new Cluster().run(line).status).toBe(0);
  });

  test.each([[['n1', 'n2', 'n3']], [['n1', 'n3']]])('%j may run', (running) => {
    const cluster = new Cluster();
    cluster.start(running);
    const { status, text } = cluster.diagnose(running);
    expect([status, text]).toEqual([0, expect.stringContaining('malachi dump v --topic gone')]);
  });

  test('a deleted topic may be corrupt, or partly swept', () => {
    const cluster = new Cluster().remove(['gone-r0-s0'], ['n1']);
    for (const host of cluster.hosts) writeFileSync(cluster.logOf(host, 'again-r0-s1'), 'garbage');
    expect(cluster.json('diagnose')).toMatchObject({ status: 0, start_order: 'together' });
  });

  test('a plan that repairs another segment keeps a deleted topic, and repeats its export', () => {
    const cluster = new Cluster().overrun();
    const deleted = () => [...cluster.files()].filter(([path]) => /(gone|again)-r0/.test(path));
    const original = deleted();

    const planning = cluster.run('diagnose v --plan-out plan.json');
    const applying = cluster.run('apply plan.json --apply --yes');

    expect([applying.status, deleted()]).toEqual([0, original]);
    for (const { stdout } of [planning, applying]) expect(stdout).toContain('--topic gone');
  });

  test('damage beside the gap is said to cost no record', () => {
    const cluster = new Cluster().remove(['mixed-r0-s3'], ['n1']);
    expect(cluster.diagnose([]).text).toContain('no record is lost');
  });

  test('an old snapshot does not make the expired segments lost', () => {
    const cluster = new Cluster().remove(EXPIRED);
    expect(cluster.json('diagnose', ' --metadata before.json')).toMatchObject({
      status: 1,
      expired_segments: expect.arrayContaining(EXPIRED) as unknown,
      summary: { lost_records: 0 },
    });
  });
});

describe('with only a snapshot', () => {
  test.each([[['n1', 'n2', 'n3']], [['n3']]])(
    'an overrun before the gap is settled on %j',
    (hosts) => {
      const cluster = new Cluster().overrun().withOnlySnapshot('current.json', hosts);
      const options = ' --partial --segment mixed-r0-s0 --apply --yes';
      expect(cluster.json('settle', options)).toMatchObject({
        status: 0,
        results: [{ segment: 'mixed-r0-s0', dropped_records: 5 }],
      });
    },
  );

  test('the gap and a topic that was created again are no findings', () => {
    const cluster = new Cluster().remove(GONE.segments).withOnlySnapshot();
    const expected = {
      status: 0,
      leftovers: [...AGAIN.segments, ...EXPIRED],
      deleted_topics: [AGAIN],
    };
    for (const command of ['diagnose', 'plan-overrun', 'settle'])
      expect(cluster.json(command), command).toMatchObject(expected);

    expect(cluster.remove(EXPIRED).json('compare')).toMatchObject({ status: 0 });
  });

  test('a topic that the snapshot omits may be live', () => {
    expect(new Cluster().withOnlySnapshot().json('diagnose')).toMatchObject({
      status: 1,
      deleted_topics: [AGAIN],
      segments: GONE.segments.map((segment) => ({ segment })),
    });
  });

  test('a snapshot from before the deletions is outdated', () => {
    const result = new Cluster().withOnlySnapshot('before.json').json('diagnose');
    expect(result).toMatchObject({ status: 1, has_outdated_metadata: true });
    expect(result).not.toHaveProperty('deleted_topics');
  });

  test('a further middle segment that no node has may have expired', () => {
    const cluster = new Cluster().remove([...GONE.segments, 'mixed-r0-s3']).withOnlySnapshot();
    expect(cluster.json('diagnose')).toMatchObject({
      status: 1,
      possibly_expired: ['mixed-r0-s3'],
      summary: { lost_records: 0 },
    });
  });
});

test('a middle segment that the Raft state still lists is lost', () => {
  const cluster = new Cluster().remove(['mixed-r0-s3']);
  expect(cluster.json('diagnose')).toMatchObject({ status: 1, summary: { lost_records: 5 } });
});

test('without metadata, the gap is not called a loss', () => {
  const cluster = new Cluster().remove(EXPIRED).withOnlySnapshot();
  const text = cluster.run('diagnose v').stdout.replace(/\s+/g, ' ');
  expect(text).toContain('offsets 5 to 14. A TTL may have deleted the segments between them.');
  expect(text).not.toContain('records are missing');
});

test('without metadata, a declared hole at the end of a segment is no gap', () => {
  const cluster = new UnpackedCluster('whole-0.30/rot-after');
  rmSync(cluster.at('v/n1/ra'), { recursive: true });
  const result: unknown = JSON.parse(cluster.run('diagnose v --json').stdout);
  expect(result).toMatchObject({ segments: [] });
  expect(result).not.toHaveProperty('range_gaps');
});

test('the printed export and the script of the manual produce each unexpired record once', () => {
  // No node has every segment.
  const cluster = new Cluster().remove(['gone-r0-s0'], ['n1']).remove(['gone-r0-s1'], ['n2', 'n3']);
  const commands = cluster.run('diagnose v').stdout.match(/malachi dump .*/g) ?? [];
  expect(commands.map((line) => inShell(line, cluster.cwd).status)).toEqual([0, 0]);

  for (const topic of ['again', 'gone']) {
    const lines = replay(cluster.cwd, `${topic}.ndjson`).stdout.trimEnd().split('\n');
    const keys = lines.map((line) => line.split(' ')[2]);
    expect(keys).toEqual([0, 1, 2, 3, 4, 7, 8].map((offset) => `${topic}:${offset}`));
  }
});

test('the printed export reaches remote hosts', () => {
  const cluster = new Cluster('remote');
  const { stdout } = cluster.run(`diagnose ${cluster.targets}`);
  const [, line = ''] = /malachi (dump .*) >gone.ndjson/.exec(stdout) ?? [];
  cluster.write('gone.ndjson', cluster.run(line).stdout);
  expect(replay(cluster.cwd, 'gone.ndjson').stdout.trimEnd().split('\n')).toHaveLength(7);
});
