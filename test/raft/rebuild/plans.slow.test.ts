import { appendFileSync, chmodSync, cpSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { entryHash } from '../../../src/format/raft/entry-hash.js';
import { rebuiltNodes } from '../../../src/policy/advice/plan/copy-files.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { N1, N2, N3, pathsBelow, remove, unpackVolumes } from '../../helpers/raft/real-volumes.js';
import { remoteVolumes } from '../../helpers/raft/rebuild.js';
import { flip } from '../../helpers/raft/volumes.js';

const withoutQuarantines = (root: string) =>
  new Map([...readTree(root)].filter(([path]) => !path.includes('malachi-quarantine')));
const SEGMENT_DATA = 131_080;
const metadataSegments = (root: string) => pathsBelow(root, /MALACH\w+\/\d+\.segment$/);

test.each([
  ['two-raft-lost', [N2, N3]],
  ['volume-lost', [N3]],
  ['raft-all-corrupt', [N1, N2, N3]],
  ['raft-replaced', [N1, N2, N3]],
  ['intact', []],
])('rebuilds only the nodes that need it in %s, and undoes that exactly', async (name, nodes) => {
  const { root, hosts, plan } = remoteVolumes(name);
  const original = readTree(root);
  const planned = await plan();
  expect(planned.plan && rebuiltNodes(planned.plan)).toEqual(nodes);
  expect(planned.diagnosis.summary.isHealthy).toBe(nodes.length === 0);
  expect(readTree(root)).toEqual(original);
  const applied = await hosts.run('apply', { confirmedVolumes: [N3] });
  expect(applied).toMatchObject({
    errors: [],
    diagnosis: { summary: { isHealthy: true }, start: { order: { kind: 'together' } } },
  });
  expect(await hosts.run('undo')).toMatchObject({ errors: [] });
  expect(withoutQuarantines(root)).toEqual(original);
});

test('keeps the permissions of a directory, and makes a new one private', async () => {
  const { root, hosts, plan } = remoteVolumes('raft-all-corrupt');
  const [n1, n3] = [join(root, 'n1/ra', N1), join(root, 'n3/ra', N3)];
  chmodSync(n1, 0o750);
  chmodSync(join(n1, 'names.dets'), 0o640);
  remove(dirname(n3));
  await plan();
  await hosts.run('apply');
  const modes = [
    n1,
    join(n1, 'names.dets'),
    n3,
    join(n3, 'names.dets'),
    `${hosts.planPath}.blocks`,
  ];
  expect(modes.map((path) => statSync(path).mode & 0o777)).toEqual([
    0o750, 0o640, 0o700, 0o600, 0o600,
  ]);
});

test('refuses to apply or undo once a Raft directory has changed, even one that it leaves alone', async () => {
  const { root, hosts, plan } = remoteVolumes('two-raft-lost');
  const wal = String(pathsBelow(root, /\.wal$/)[0]);
  const stale = { applied: false, errors: [{ code: 'EOUTDATED' }] };
  await plan();
  flip(wal, 40);
  expect(await hosts.run('apply')).toMatchObject(stale);
  flip(wal, 40);
  await hosts.run('apply');
  writeFileSync(join(root, 'n2/ra', N2, '0000000000000001.wal'), 'RAWA');
  expect(await hosts.run('undo')).toMatchObject(stale);
});

describe('refuses to guess', () => {
  const onlyN1 = (root: string): void =>
    ['n2', 'n3'].forEach((name) => remove(join(root, name, 'ra')));
  test.each<[string, (root: string) => void, RegExp]>([
    [
      'a gap',
      (root) => metadataSegments(root).forEach((path) => flip(path, SEGMENT_DATA + 900)),
      /group malachi_log, entry \d+ is intact on no member\. Restore/,
    ],
    [
      'a lost end',
      (root) => pathsBelow(root, /\.wal$/).forEach(remove),
      /were applied, but are intact on no member/,
    ],
    [
      'an unknown version',
      (root) => flip(String(metadataSegments(root)[0]), 5),
      /the Raft file has version 253, .* Upgrade malachi/,
    ],
    [
      'a lone survivor that does not list a segment',
      (root) => {
        onlyN1(root);
        cpSync(join(root, 'n2/log/orders-r0-s5'), join(root, 'n2/log/orders-r0-s6'), {
          recursive: true,
        });
      },
      /do not list orders-r0-s6/,
    ],
    [
      'entries of an unknown group',
      (root) => pathsBelow(root, /names\.dets$|ELIXIR\w+\/config$/).forEach(remove),
      /has entries, but neither its config file nor names\.dets gives its group/,
    ],
    [
      'a group without a member',
      (root) => pathsBelow(root, /MALACH\w+$/).forEach(remove),
      /group malachi_log/,
    ],
  ])('about %s', async (_, damage, reason) => {
    const { root, plan } = remoteVolumes('intact');
    damage(root);
    const damaged = readTree(root);
    await expect(plan()).rejects.toMatchObject({
      exitCode: 4,
      message: expect.stringMatching(reason) as string,
    });
    expect(readTree(root)).toEqual(damaged);
  });

  test.each<[string, RegExp, (path: string) => void]>([
    ['without meta.dets', /meta\.dets$/, remove],
    ['with a torn WAL', /\.wal$/, (path) => appendFileSync(path, Buffer.alloc(100))],
  ])('about a lone survivor %s, until the operator accepts its log', async (_, files, damage) => {
    const { root, plan } = remoteVolumes('two-raft-lost');
    pathsBelow(root, files).forEach((path) => damage(path));
    await expect(plan()).rejects.toThrow(`as it is with --raft-history ${N1}`);
    const accepted = await plan([N1]);
    expect(accepted.plan && rebuiltNodes(accepted.plan)).toContain(N2);
  });

  test('about a member whose volume was not given', async () => {
    const { hosts } = remoteVolumes('two-raft-lost');
    const nodes = hosts.cluster.nodes.slice(0, 2);
    await expect(hosts.plan({ rebuildRaft: true }, { nodes })).rejects.toThrow(
      `the volume of ${N3} was not given`,
    );
    const { plan } = await hosts.plan({ rebuildRaft: true }, { nodes, without: [N3] });
    expect(plan && rebuiltNodes(plan)).toEqual([N2]);
  });

  test('between unrelated histories, until the operator chooses', async () => {
    const { root, hosts, plan } = remoteVolumes('intact');
    remove(join(root, 'n2/ra'));
    cpSync(join(unpackVolumes('raft-replaced', tempDirectory()), 'n2/ra'), join(root, 'n2/ra'), {
      recursive: true,
    });
    const uid = basename(dirname(String(metadataSegments(root)[0])));
    await expect(plan()).rejects.toThrow(`--raft-history ${N1}/${uid} or`);
    await expect(plan(['n1'])).rejects.toMatchObject({ exitCode: 2 });
    const groups = (await plan([N1])).plan?.raftGroups;
    expect(groups?.find(({ group }) => group === 'malachi_log')).toMatchObject({
      entries: 65,
      dropped: [{ nodes: [N2] }],
    });
    expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  });
});

test('offers the rebuild for a volume without a log directory', async () => {
  const { stdout } = await runInProcess([
    'diagnose',
    unpackVolumes('volume-lost', tempDirectory()),
  ]);
  expect(/^ {2}.*malachi .*/m.exec(stdout)?.[0]).toMatch(/--plan-out plan\.json --rebuild-raft$/);
  expect(stdout).toMatch(/\n {2}mkdir \S+ && malachi diagnose \S+ --plan-out plan\.json\n$/);
});

test('offers the rebuild, and shows no password hash anywhere', async () => {
  const cwd = tempDirectory();
  const root = unpackVolumes('two-raft-lost', cwd);
  const stored = pathsBelow(root, /\.(segment|wal)$/)
    .map((path) => readFileSync(path, 'latin1'))
    .join();
  const secret = String(/stub\$[\dA-F]{16}/.exec(stored)?.[0]);
  expect(secret).toMatch(/^stub/);
  const path = join(cwd, 'plan.json');
  const planning = ['diagnose', root, '--plan-out', path, '--rebuild-raft'];
  const apply = ['apply', path, '--quarantine', join(cwd, 'q')];
  const outputs: string[] = [];
  for (const words of [
    ['diagnose', root],
    ['report', root, '--format', 'markdown'],
    planning,
    apply,
    ...[
      ['diagnose', root],
      planning,
      [...apply, '--apply', '--yes'],
      ['quarantine', 'list', join(cwd, 'q')],
    ].map((call) => [...call, '--json']),
  ]) {
    const { stdout, stderr } = await runInProcess(words);
    if (words.includes('--json')) expect(schemaViolations(stdout)).toEqual([]);
    outputs.push(stdout + stderr);
  }
  expect(outputs[0]).toMatch(/--rebuild-raft\n/);
  expect(outputs[3]).toMatch(/malachi_log +65 +- +malachi@n1\nWarning: fewer than half/);
  expect(schemaViolations(readFileSync(path, 'utf8'))).toEqual([]);
  expect(readFileSync(`${path}.blocks`, 'latin1')).toContain(secret);
  const text = [...outputs, readFileSync(path, 'utf8')].join();
  for (const form of ['latin1', 'hex', 'base64'] as const)
    expect(text).not.toContain(Buffer.from(secret, 'latin1').toString(form).slice(0, 16));
  const [{ id }] = (JSON.parse(String(outputs.at(-1))) as { runs: [{ id: string }] }).runs;
  expect((await runInProcess(['restore', join(cwd, 'q'), '--run', id])).stderr).toContain(
    'restore PLAN',
  );
  await runInProcess(['quarantine', 'prune', join(cwd, 'q'), '--run', id, '--apply', '--yes']);
  expect([...readTree(join(cwd, 'q'))]).toEqual([]);
});

test('hashes an entry regardless of the order of its keys and the encoding of its atoms', () => {
  const [a, wideA, b] = [
    [119, 1, 97],
    [118, 0, 1, 97],
    [119, 1, 98],
  ];
  const hashOf = (...parts: number[][]) =>
    entryHash(Buffer.from([131, 116, 0, 0, 0, 2, ...parts.flat()]));
  expect(hashOf(b, [97, 2], wideA, [97, 1])).toBe(hashOf(a, [97, 1], b, [97, 2]));
  expect(hashOf(a, [97, 2], b, [97, 1])).not.toBe(hashOf(a, [97, 1], b, [97, 2]));
});
