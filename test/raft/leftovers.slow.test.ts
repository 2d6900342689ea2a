import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { encodeFrame } from '../../src/format/frame/frame.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import {
  N1,
  N2,
  N3,
  pathsBelow,
  realVolumes,
  remove,
  nodeDirectories,
} from '../helpers/raft/real-volumes.js';
import { MemoryHosts } from '../helpers/remote/memory-hosts.js';

function cluster(
  name: string,
  source: 'Raft state' | 'a snapshot' = 'Raft state',
  isLocal = false,
) {
  const volumes = realVolumes(name);
  const { root, cwd, run } = volumes;
  const metadata =
    source === 'a snapshot' ? [join(cwd, 'saved.json')] : isLocal ? nodeDirectories(root) : [];
  if (source === 'a snapshot') {
    run('metadata --ra-dir v/n1/ra --ra-dir v/n2/ra --ra-dir v/n3/ra --out saved.json');
    pathsBelow(root, /\/ra$/).forEach(remove);
  }
  const roots = new Map([N1, N2, N3].map((node) => [node, join(root, node.slice(-2), 'log')]));
  const reused = () =>
    pathsBelow(root, /^n.\/log\/idle-r0-s0\/.*log$/).map((path) => readFileSync(path));
  return { ...volumes, hosts: new MemoryHosts(roots, metadata), reused };
}

describe.each([
  ['locally', { hosts: new Map() }],
  ['through agents', {}],
])('%s', (_, access) => {
  test.each(['Raft state', 'a snapshot'] as const)(
    'expired ranges are leftovers with %s',
    async (source) => {
      const { diagnosis } = await cluster(
        'expired-while-down',
        source,
        'hosts' in access,
      ).hosts.plan({}, access);
      expect(diagnosis.leftovers).toHaveLength(6);
      const { leftovers = [], reusableLeftovers, segments } = diagnosis;
      const removed = source === 'Raft state' ? leftovers : [];
      expect(segments.map(({ segment }) => segment)).toEqual([...removed, 'orders-r0-s3']);
      expect(reusableLeftovers).toEqual(source === 'Raft state' ? undefined : leftovers);
      expect(diagnosis.next).toMatchObject([{ dataLoss: false }]);
    },
  );

  test('a lossless plan replaces a leftover under a live name', async () => {
    const { hosts, reused } = cluster('expired-and-reused', 'Raft state', 'hosts' in access);
    const [, live] = reused();
    const { diagnosis, plan } = await hosts.plan({}, access);
    expect(diagnosis.next).toMatchObject([{ dataLoss: false }]);
    const discarded = readFileSync(`${hosts.planPath}.discarded`, 'utf8');
    expect(plan?.expired?.map(({ segment }) => segment)).toContain('idle-r0-s0');
    expect(discarded).not.toMatch(/"idle-r0-s\d"/);
    await hosts.run('apply', access);
    expect(reused()).toEqual([live, live, live]);
    expect((await hosts.plan({}, access)).diagnosis.summary.isHealthy).toBe(true);
  });

  test('with a snapshot, the first choice keeps the live records', async () => {
    const { hosts } = cluster('expired-and-reused', 'a snapshot');
    const { next = [] } = (await hosts.plan({}, access)).diagnosis;
    expect(next.find(({ dataLoss }) => dataLoss)?.command).toMatch(
      /reconstruct --prefer idle-r0-s0=malachi@n2$/,
    );
    await hosts.plan({ prefer: [{ segment: 'idle-r0-s0', node: N2 }] }, access);
    await hosts.run('apply', access);
    expect((await hosts.plan({}, access)).diagnosis.summary.isHealthy).toBe(true);
  });
});

test('a stray file does not block the replacement of a leftover, which loses nothing', () => {
  const { root, run, reused } = cluster('expired-and-reused');
  const [, live] = reused();
  writeFileSync(join(root, 'n1/log/idle-r0-s0/00000000000000000000.log.gz'), gzipSync('records'));
  expect(run('repair v --segment idle-r0-s0 --apply --yes').status).toBe(1);
  expect(reused()).toEqual([live, live, live]);
});

test('saves and counts a second history under a reused name', () => {
  const { root, cwd, run } = cluster('expired-and-reused');
  const record = { timestamp: 2n ** 42n, key: null, value: Buffer.from('live'), headers: [] };
  const frames = [0n, 1n].map((offset) => encodeFrame({ ...record, offset }));
  pathsBelow(root, /^n1\/log\/idle-r0-s0\/./).forEach(remove);
  writeFileSync(join(root, 'n1/log/idle-r0-s0/00000000000000000000.log'), Buffer.concat(frames));
  const plan = (options: string): unknown =>
    JSON.parse(run(`diagnose v --plan-out plan.json ${options}`).stdout);
  expect(plan('--json')).toHaveProperty('plan.unresolved', [
    { segment: 'idle-r0-s0', reason: 'conflict' },
  ]);
  expect(plan(`--json --prefer idle-r0-s0=${N2}`)).toMatchObject({
    plan: { losses: [{ kind: 'discarded', nodes: [N1], offsets: [{ first: 0, last: 1 }] }] },
  });
  expect(readFileSync(join(cwd, 'plan.json.discarded'), 'utf8').match(/"live"/g)).toHaveLength(2);
  const review = run('apply plan.json v').stdout.replace(/\s+/g, ' ');
  expect(review).toMatch(
    /quarantine has the \d+ expired records.* has the \d+ other intact records/,
  );
  expect(review).not.toContain('marked "expired"');
});

test('repair does not prefer a leftover', () => {
  const { run, reused } = cluster('expired-and-reused');
  const [, live] = reused();
  const { status, stdout } = run(`repair v --segment idle-r0-s0 --prefer ${N1} --apply --yes`);
  expect([status, stdout.includes('DATA LOSS')]).toEqual([0, false]);
  expect(reused()).toEqual([live, live, live]);
});

test('settle gives the leftovers one line and no advice', () => {
  const { status, stdout } = cluster('expired-while-down').run('settle v --apply --yes');
  expect(status).toBe(0);
  expect(stdout).toContain('\nNot in the metadata, and presumed expired: 6 segments.\n');
  expect(stdout).not.toContain('Refresh');
});

test("a batch carries its confirmation to a host that sees only a fast producer's clock", () => {
  const { run, cwd } = cluster('fast-producer');
  const { stdout } = run('plan-overrun v --json');
  expect(schemaViolations(stdout)).toEqual([]);
  const settle = (batch: string) => {
    writeFileSync(join(cwd, 'batch.json'), batch);
    return run('settle v/n1 --plan batch.json --apply --yes').status;
  };
  expect(settle(stdout.replace('confirmed_until', 'ignored'))).toBe(4);
  expect(settle(stdout)).toBe(0);
});

test.each(['diagnose', 'plan-overrun', 'settle', 'repair', 'compare'])(
  '%s reports a missing copy that only the Raft state assigns',
  (command) => {
    const { run, cwd, root } = cluster('fast-producer');
    run('settle v --apply --yes');
    run('metadata --ra-dir v/n1/ra --ra-dir v/n2/ra --ra-dir v/n3/ra --out old.json');
    // The snapshot is from before the first segment got its third replica.
    const text = readFileSync(join(cwd, 'old.json'), 'utf8');
    const [entry = '', node] = /,\s*"malachi@(n\d)"\s*]/.exec(text) ?? [];
    writeFileSync(join(cwd, 'old.json'), text.replace(entry, ']'));
    expect(run(`${command} v --metadata old.json`).status).toBe(0);
    remove(String(pathsBelow(join(root, String(node)), /-r0-s0$/)[0]));
    const { status, stdout, stderr } = run(`${command} v --metadata old.json`);
    expect(status).toBe(1);
    expect(stdout + stderr).toMatch(/(Omit|without)\s+--metadata/);
    expect(stdout).not.toMatch(/Healthy|none overrun/);
  },
);
