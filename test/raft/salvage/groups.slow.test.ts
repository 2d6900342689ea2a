/* Which groups a salvage writes, and which clusters it refuses. */
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { pathsBelow, remove, unpackVolumes } from '../../helpers/raft/real-volumes.js';
import { intactVolumes } from '../../helpers/raft/rebuild.js';

interface Plan {
  readonly id: string;
  readonly raft_groups: readonly {
    readonly group: string;
    readonly salvage?: { readonly assumed: readonly string[] };
  }[];
}

function planOf(root: string, options: string) {
  const cwd = tempDirectory();
  const run = (line: string) => malachi(line.split(' '), { cwd });
  const { status, stderr } = run(`diagnose ${root} --plan-out plan.json ${options}`);
  const path = join(cwd, 'plan.json');
  return {
    run,
    status,
    stderr,
    plan: existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Plan) : null,
  };
}

const volumesOf = (root: string) => pathsBelow(root, /^n\d$/);
const removeRaft = (root: string) =>
  volumesOf(root).forEach((volume) => remove(join(volume, 'ra')));
const mark = (root: string, name: string) =>
  volumesOf(root).forEach((volume) =>
    writeFileSync(join(volume, 'log/malachi.cluster'), `cluster=${name}\n`),
  );
const groupsOf = (plan: Plan | null) =>
  plan?.raft_groups.map(({ group }) => group.replace('Elixir.Malachi.Log', ''));
const OTHER_GROUPS = ['Acls', 'ClusterFlags', 'Lockouts', 'Policies', 'Ring', 'Users'];

test.each(['raft-all-corrupt', 'volume-lost', 'raft-replaced'])(
  'gives the plan of a rebuild for %s',
  (name) => {
    const root = unpackVolumes(name, tempDirectory());
    const { plan } = planOf(root, '--rebuild-raft');
    expect(plan?.id).toMatch(/^[\da-f]{16}$/);
    expect(planOf(root, '--salvage-raft').plan?.id).toBe(plan?.id);
  },
);

test.each([
  [null, '--salvage-raft', 'malachi_log', ['name', 'members']],
  [null, '--salvage-raft --raft-group true', 'true', ['members']],
  ['prod', '--salvage-raft', 'prod', ['members']],
])(
  'without Raft state, with the marker %s and %s, the metadata group is %s',
  (marker, options, group, assumed) => {
    const root = intactVolumes('short');
    removeRaft(root);
    if (marker) mark(root, marker);
    const { plan, run } = planOf(root, options);
    expect(groupsOf(plan)).toEqual([...OTHER_GROUPS, group]);
    expect(plan?.raft_groups.at(-1)?.salvage?.assumed).toEqual(assumed);
    expect(run('apply plan.json --apply').status).toBe(0);
  },
);

test('finds the members of the metadata group by their uids, unless the group has another name', () => {
  const root = intactVolumes('short');
  pathsBelow(root, /names\.dets$|MALACH\w+\/config$/).forEach(remove);
  expect(planOf(root, '--salvage-raft --raft-group prod').status).toBe(4);
  const { plan, run } = planOf(root, '--salvage-raft');
  expect(plan?.raft_groups.at(-1)).toMatchObject({
    group: 'malachi_log',
    salvage: { assumed: ['name'], inserted: [] },
  });
  expect(run('apply plan.json --apply').status).toBe(0);
});

test('adds the ring that a current release needs, and keeps the surviving logs', () => {
  const root = intactVolumes('short');
  mark(root, 'malachi_log');
  const { plan, run } = planOf(root, '--salvage-raft');
  expect(groupsOf(plan)).toEqual([...OTHER_GROUPS, 'malachi_log']);
  expect(plan?.raft_groups.filter(({ salvage }) => salvage)).toHaveLength(3);
  expect(run('apply plan.json --apply').status).toBe(0);
});

test('gives an empty volume beside volumes without Raft state a node', () => {
  const root = intactVolumes('short');
  removeRaft(root);
  remove(join(root, 'n3/log'));
  const { run } = planOf(root, '--salvage-raft');
  expect(run('apply plan.json --apply --yes').status).toBe(0);
  expect(readdirSync(join(root, 'n3/ra'))).toEqual(['malachi@n3']);
});

test.each<[string, string, (root: string) => void, string]>([
  [
    'the cluster is sharded',
    'sharded',
    (root) => pathsBelow(root, /\.(wal|segment)$/).forEach(remove),
    '',
  ],
  [
    'has a snapshot',
    'snapshot',
    (root) => pathsBelow(root, /\.(wal|segment)$/).forEach(remove),
    '',
  ],
  ['several names', 'short', (root) => mark(root, 'other'), ''],
  ['is not called other', 'short', () => undefined, ' --raft-group other'],
])('refuses: %s (%s)', (reason, name, damage, options) => {
  const root = intactVolumes(name);
  damage(root);
  const { status, stderr, plan } = planOf(root, `--salvage-raft${options}`);
  expect([status, stderr, plan]).toEqual([4, expect.stringContaining(reason), null]);
});
