import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import {
  fixturePath,
  nodeDirectories,
  pathsBelow,
  realVolumes,
  remove,
} from '../../helpers/raft/real-volumes.js';
import { MemoryHosts } from '../../helpers/remote/memory-hosts.js';

const SALVAGE = { rebuildRaft: true, salvageRaft: true };

function cluster(name: string) {
  const volumes = realVolumes(name);
  const { root } = volumes;
  const roots = nodeDirectories(root).map(
    (path) => [basename(path), join(path, '../../log')] as const,
  );
  const logs = () => pathsBelow(root, /^n.\/log\/.*log$/).map((path) => readFileSync(path));
  const text = readFileSync(fixturePath(`golden-raft/${name}/expected.json`), 'utf8');
  const expected = JSON.parse(text) as {
    topics: unknown;
    acknowledged: Record<string, [string, string][]>;
  };
  const missingRecords = () => {
    const stored = Buffer.concat(logs());
    return Object.values(expected.acknowledged)
      .flat()
      .filter(([, value]) => !stored.includes(value));
  };
  return { ...volumes, hosts: new MemoryHosts(new Map(roots)), logs, expected, missingRecords };
}

test('a seal below every replica is refused, and the offered salvage keeps the records', async () => {
  const { run, hosts, missingRecords } = cluster('sealed-below-every-replica');
  expect(run('settle v --apply --yes').status).toBe(4);
  expect(run('repair v --apply --yes').status).toBe(1);
  expect(schemaViolations(run('plan-overrun v --json').stdout)).toEqual([]);
  const { next, start } = (await hosts.plan()).diagnosis;
  expect(start?.order.kind).toBe('forbidden');
  expect(next?.[0]?.command).toContain('--salvage-raft');
  await hosts.plan(SALVAGE);
  await hosts.run('apply');
  expect([run('diagnose v').status, missingRecords()]).toEqual([0, []]);
});

test.each([
  'sealed-below-every-replica',
  'no-raft-split-merged',
  'single-ra',
  'single-wal',
  'lagging-survivor',
  'hot-backup-uncertain',
  'hot-backup-unlisted',
  'two-raft-lost',
])('no step, choice or report starts a node of %s', (name) => {
  const { cwd, run, diagnose } = cluster(name);
  const { start_order: order, steps } = diagnose();
  expect([order, steps.filter(({ kind }) => kind === 'start')]).toEqual(['forbidden', []]);
  run('report v --out report.md');
  const pages = ['--json', '--steps', '--steps --plan-out plan.json'].map(
    (flags) => run(`diagnose v ${flags}`).stdout,
  );
  for (const page of [...pages, readFileSync(join(cwd, 'report.md'), 'utf8')])
    expect(page).not.toMatch(/(?<!not\s)\bstart\s+(all|only|the\s+node)|--running/i);
});

test('a salvaged cluster is rebuilt from a member that Erlang has written', async () => {
  const { root, run, hosts, missingRecords } = cluster('salvaged-then-rejoined');
  remove(join(root, 'n1/ra'));
  await hosts.plan({ rebuildRaft: true });
  await hosts.run('apply');
  expect([run('diagnose v').status, missingRecords()]).toEqual([0, []]);
});

test('a plan that overrides that refusal counts the loss', () => {
  const { run, page } = cluster('sealed-below-every-replica');
  const [option] = /--trust-metadata \S+/.exec(run('plan-overrun v').stderr) ?? [];
  expect(page()).toContain('quiet-r0-s5 malachi@n3 17/0 overrun correct Raft state');
  expect(page(`v --plan-out plan.json ${option}`)).toMatch(
    /DATA LOSS: [^.]* 17 records.*DATA LOSS: apply/,
  );
});

test('a rebuild that keeps a doubted seal is not planned, and offers a salvage or that override', async () => {
  const { root, hosts } = cluster('sealed-below-every-replica');
  remove(join(root, 'n1/ra'));
  const { plan, diagnosis } = await hosts.plan({ rebuildRaft: true });
  expect(plan).toBeNull();
  expect(diagnosis.next?.map(({ command }) => command)).toEqual([
    expect.stringContaining('--salvage-raft'),
    expect.stringMatching(/--rebuild-raft .*--trust-metadata quiet-r0-s5$/),
  ]);
  const trusting = await hosts.plan({ rebuildRaft: true, trustMetadata: ['quiet-r0-s5'] });
  expect(trusting.plan).not.toBeNull();
});

test('leftovers that a snapshot omits are saved and removed, and the undo restores them', async () => {
  const { root, cwd, run, hosts, logs, expected, missingRecords } = cluster('expired-leftovers');
  hosts.metadata = [join(cwd, 'saved.json')];
  writeFileSync(join(cwd, 'saved.json'), JSON.stringify({ topics: expected.topics }));
  pathsBelow(root, /\/ra$/).forEach(remove);
  const before = logs();
  const { plan } = await hosts.plan(SALVAGE);
  const saved = readFileSync(`${hosts.planPath}.discarded`, 'utf8').trim().split('\n');
  expect(plan).toMatchObject({ unresolved: [], discardedRecords: BigInt(saved.length) });
  expect(plan?.losses[0]).toMatchObject({
    kind: 'discarded',
    reason: 'the segment stays unlisted',
  });
  hosts.metadata = [];
  await hosts.run('apply');
  expect([run('diagnose v').status, missingRecords()]).toEqual([0, []]);
  expect(logs().length).toBeLessThan(before.length);
  await hosts.run('undo');
  expect(logs()).toEqual(before);
});
