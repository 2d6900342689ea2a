import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { bareEnvironment, malachi, parseResult } from '../../helpers/cli/cli.js';
import { NOBODY, worldReadableBin } from '../../helpers/cli/other-user.js';
import { clusterRoot, expectedCluster, metadataPath } from '../../helpers/clusters/cluster.js';
import {
  expectGolden,
  metadata,
  nodesOf,
  plan,
  type PlanResultJson,
} from '../../helpers/cli/plan.js';
import { jsonText, NODES, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';

describe('exit codes', () => {
  /** Creates three replicas of a segment sealed at 123 bytes. The copy on n1 has size `bytes`. */
  function smallCluster(bytes: number): { root: string; args: string[] } {
    const root = tempDirectory();
    for (const [index, size] of [bytes, 123, 123].entries()) {
      const copy = join(root, `n${index + 1}`, 'audit.log-r1-s2-r0-s0');
      mkdirSync(copy, { recursive: true });
      writeFileSync(join(copy, '00000000000000000000.log'), Buffer.alloc(size));
    }
    const snapshot = join(root, 'metadata.json');
    writeFileSync(snapshot, jsonText(topicJson('audit.log-r1-s2', [sealedJson(0)])));
    const nodes = NODES.flatMap((node, at) => ['--node', `${node}=${join(root, `n${at + 1}`)}`]);
    return { root, args: ['--metadata', snapshot, ...nodes] };
  }

  test('exits 0 if every copy has the sealed size', () => {
    const { status, answer } = plan(...smallCluster(123).args);
    expect(status).toBe(0);
    expect(answer).toMatchObject({ actions: [], next_after: null, unsettled: 0, skipped: [] });
  });

  test.each([
    [124, { unsettled: 1, short: [] }],
    [122, { unsettled: 0, short: [{ stored_bytes: 122 }] }],
  ])('exits 1 for a copy of %i bytes', (bytes, found) => {
    const { status, answer } = plan(...smallCluster(bytes).args);
    expect(status).toBe(1);
    expect(answer).toMatchObject(found);
  });

  test('exits 1 for a single node unless --partial is given', () => {
    const { args } = smallCluster(123);
    const alone = args.slice(0, 4);
    expect(plan(...alone)).toMatchObject({ status: 1, answer: { measured: 0, unsettled: 0 } });
    expect(malachi(['plan-overrun', ...alone]).stdout).toContain('--partial');
    expect(plan(...alone, '--partial')).toMatchObject({ status: 0, answer: { measured: 1 } });
  });

  test('exits 1 if the metadata lists none of the copies', () => {
    const { root, args } = smallCluster(123);
    const other = jsonText(topicJson('other', [sealedJson(0)]));
    writeFileSync(join(root, 'metadata.json'), other);
    const { status, answer } = plan(...args, '--partial');
    expect(status).toBe(1);
    expect(answer.skipped.map(({ reason }) => reason)).toContain('not_in_metadata');
  });

  const n1 = `malachi@n1=${join(clusterRoot, 'n1')}`;
  const all = [...metadata, ...nodesOf(clusterRoot)];
  test.each<[string, string[], RegExp]>([
    [
      'no metadata',
      ['--node', n1],
      /^malachi: the sealed lengths are unknown: pass a snapshot with --metadata FILE .* run malachi diagnose$/,
    ],
    [
      'no copies',
      metadata,
      /^malachi: missing target: give a volume, a log directory or an --inventory$/,
    ],
    [
      'no such snapshot',
      ['--node', n1, '--metadata', '/no/such'],
      /^malachi: \/no\/such: no such file or directory$/,
    ],
    ['a directory for a snapshot', ['--node', n1, '--metadata', clusterRoot], /is a directory/],
    [
      'no such inventory',
      [...all, '--inventory', '/no/such'],
      /^malachi: \/no\/such: no such file or directory$/,
    ],
    [
      'a snapshot for an inventory',
      [...all, '--inventory', metadataPath],
      /metadata\.json: \/schema: expected "malachi\.inventory\/1" or "malachi\.inventory\/2", found nothing$/,
    ],
    [
      'a missing log directory',
      [...metadata, '--node', 'malachi@n1=/no/such'],
      /\/no\/such: no such file or directory$/,
    ],
    [
      'an unknown node in place of a replica',
      [...metadata, '--node', n1, '--node', 'malachi@n9=/'],
      /^malachi: node "malachi@n9" is in no replica set of the metadata: its nodes are malachi@n1, malachi@n2, malachi@n3\. If the name is wrong, correct it with --node NAME=DIR or in the cluster file$/,
    ],
    [
      'a duplicate node',
      [...all, '--node', n1],
      /^malachi: node "malachi@n1": expected each name once/,
    ],
    [
      'a duplicate log directory',
      [...metadata, '--node', n1, '--node', `malachi@n2=${join(clusterRoot, 'n2/../n1')}`],
      /expected a separate log directory, found that .* is also the directory of "malachi@n1"$/,
    ],
    [
      'a node without a log directory',
      [...all, '--node', 'malachi@n1'],
      /^malachi: --node: expected NAME=LOG_DIR/,
    ],
    ['a batch of 0', [...all, '--batch-size', '0'], /whole number from 1/],
    ['a replication factor of 0', [...all, '--replication-factor', '0'], /whole number from 1/],
    [
      'a bad cursor',
      [...all, '--after', 'events-r0'],
      /^malachi: --after: expected SEGMENT\/NODE, .* found "events-r0"$/,
    ],
    ['a bad copy', [...all, '--failed', 'x'], /^malachi: --failed: expected SEGMENT\/NODE/],
  ])('exits 2 for %s', (_, args, message) => {
    const { status, stdout, stderr } = malachi(['plan-overrun', ...args]);
    expect(stderr.trimEnd()).toMatch(message);
    expect(stderr.trimEnd()).not.toContain('\n');
    expect(stdout).toBe('');
    expect(status).toBe(2);
  });

  test('exits 2 if two nodes share a log directory through a symlink', () => {
    const link = join(tempDirectory(), 'link');
    symlinkSync(join(clusterRoot, 'n1'), link);
    const { status, stderr } = malachi([
      'plan-overrun',
      ...metadata,
      ...['--node', n1, '--node', `malachi@n2=${link}`],
    ]);
    expect(status).toBe(2);
    expect(stderr).toContain('is also the directory of "malachi@n1"');
  });

  test('exits 2 if a node appears in two inputs', () => {
    const path = join(tempDirectory(), 'n1.json');
    writeFileSync(path, malachi(['inventory', '--node', n1]).stdout);
    for (const more of [
      ['--inventory', path],
      ['--node', n1],
    ]) {
      const { status, stderr } = malachi([
        'plan-overrun',
        ...metadata,
        ...['--inventory', path],
        ...more,
      ]);
      expect(status).toBe(2);
      expect(stderr).toBe('malachi: node "malachi@n1": expected each node once, found it again\n');
    }
  });

  test('inventory exits 2 without --node', () => {
    const { status, stderr } = malachi(['inventory']);
    expect({ status, stderr }).toEqual({
      status: 2,
      stderr: 'malachi: expected a --node NAME=LOG_DIR, found none\n',
    });
  });

  test('exits 2 for invalid metadata and reports the JSON pointer', () => {
    const { root, args } = smallCluster(123);
    const broken = sealedJson(0, { length: null });
    writeFileSync(join(root, 'metadata.json'), jsonText([topicJson('audit.log-r1-s2', [broken])]));
    const { status, stderr } = malachi(['plan-overrun', ...args]);
    expect(status).toBe(2);
    expect(stderr).toBe(
      `malachi: ${root}/metadata.json: /0/ranges/0/segments/0/length: expected a whole number of 0 or more for a sealed segment, found null. For the format, run "malachi explain snapshot"\n`,
    );
  });

  test('exits 2 for invalid UTF-8', () => {
    const { root, args } = smallCluster(123);
    writeFileSync(join(root, 'metadata.json'), Buffer.from([0x22, 0xff, 0x22]));
    const { status, stderr } = malachi(['plan-overrun', ...args]);
    expect(status).toBe(2);
    expect(stderr).toContain('expected text in UTF-8');
  });

  test('exits 3 for an unreadable copy and plans the remaining segments', () => {
    const cluster = tempCopy(clusterRoot);
    chmodSync(join(cluster, '..'), 0o755);
    const unreadable = join(cluster, 'n1/shard_0/Z-r0-s1');
    chmodSync(unreadable, 0o000);
    const run = (...args: string[]) => {
      const options = { encoding: 'utf8', env: bareEnvironment, ...NOBODY } as const;
      return spawnSync(process.execPath, [worldReadableBin(), ...args], options);
    };
    const args = [
      '--metadata',
      join(cluster, 'metadata.json'),
      ...nodesOf(cluster),
      '--batch-size',
      '1000',
    ];
    const { status, stdout, stderr } = run('plan-overrun', '--json', ...args);
    const inventory = run('inventory', '--node', `malachi@n1=${join(cluster, 'n1')}`);
    chmodSync(unreadable, 0o755);
    expect(status).toBe(3);
    expect(stderr).toContain('EACCES');
    const answer = parseResult<PlanResultJson>(stdout);
    expect(answer.errors).toMatchObject([{ path: unreadable, code: 'EACCES' }]);
    expect(answer.skipped).toContainEqual({
      segment: 'Z-r0-s1',
      replica: 'malachi@n1',
      reason: 'unreadable',
    });
    const others = expectedCluster.actions.filter(({ segment }) => segment !== 'Z-r0-s1');
    expect(answer.actions.map(({ segment, replica }) => [segment, replica])).toEqual(
      others.map(({ segment, replica }) => [segment, replica]),
    );
    expect(inventory.status).toBe(3);
    expect(inventory.stdout).toMatch(/"segment": "Z-r0-s1",\s+"shard": 0,\s+"stored_bytes": null/);

    // A plan built from the inventory also reports the copy as unreadable.
    const path = join(tempDirectory(), 'n1.json');
    writeFileSync(path, inventory.stdout);
    const elsewhere = plan(...metadata, '--inventory', path, ...nodesOf(cluster).slice(2));
    expect(elsewhere.status).toBe(3);
    expect(elsewhere.answer.skipped).toContainEqual({
      segment: 'Z-r0-s1',
      replica: 'malachi@n1',
      reason: 'unreadable',
    });
  });

  test('exits 4 for an unknown format unless --ignore-format is given', () => {
    const cluster = tempCopy(clusterRoot);
    writeFileSync(join(cluster, 'n2/malachi.format'), 'format=4\nrequires=1.0.0\n');
    const args = [...metadata, ...nodesOf(cluster), '--batch-size', '1000'];
    const { status, stderr, answer } = plan(...args);
    expect(status).toBe(4);
    expect(stderr).toContain('format 4 of server release 1.0.0');
    expect(answer.skipped).toContainEqual({
      segment: 'Z-r0-s0',
      replica: 'malachi@n2',
      reason: 'unreadable',
    });
    expectGolden(plan(...args, '--ignore-format'));
  });
});
