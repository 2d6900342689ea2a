/* Follows the printed commands in a shell, while a process holds the WAL of each peer open. */
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { diagnose } from '../../../src/index.js';
import { realOutages, unpackOutage } from '../../helpers/advice/real-outages.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { inShell } from '../../helpers/cli/shell.js';
import { readTree } from '../../helpers/disk/tree.js';
import { corrupt, frames } from '../../helpers/gate/metadata.js';
import { HOSTS, Site, logPath } from '../../helpers/gate/site.js';
import {
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { installPrograms, start, withPrograms } from '../../helpers/operations/running-nodes.js';
import { IS_FULL, shareOf } from '../../helpers/selection.js';

interface Result {
  readonly stopped_nodes?: readonly { readonly verdict: string }[];
  readonly steps: readonly { readonly kind: string }[];
  readonly next: readonly { readonly command: string; readonly data_loss: boolean }[];
}

/** n3 has an overrun and has missed a roll, which has left a blank tail on n2. */
function outage(): ServingCluster {
  const cluster = new ServingCluster();
  cluster.append(['n3'], SEALED, frames(20, 23, 'excess'));
  cluster.roll();
  installPrograms(cluster);
  start(cluster, PEERS);
  return cluster;
}

/** Every result must fit one screen, and must not assume that all nodes are stopped. */
function paste(site: Site, line = '') {
  const { status, stdout } = withPrograms(site, line);
  const lines = stdout.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(24);
  expect(lines.join(' ')).not.toMatch(/any node|Stop /);
  return { status, headline: lines[0], commands: lines.filter((one) => /^ {2}[a-z]/.test(one)) };
}

function json(site: Site, line: string): Result & { readonly status: number | null } {
  const { status, stdout } = site.run(`${line} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  return { ...(JSON.parse(stdout) as Result), status };
}

const PLACES = ['local', 'remote'];

describe.each(PLACES)('with %s volumes', (place) => {
  const targets = (site: Site): string => (place === 'local' ? 'v' : site.remoteTargets);

  test.each(shareOf(['', '--plan-out plan.json', '--quick'], place, PLACES))(
    'takes three commands, given "%s"',
    (flags) => {
      const cluster = outage();
      const peers = cluster.peerFiles();
      const first = paste(cluster, `malachi diagnose ${targets(cluster)} ${flags}`);
      expect(first.headline).toBe(
        'malachi@n3 cannot start yet. Keep malachi@n1 and malachi@n2 running.',
      );
      const settled = paste(cluster, first.commands[0]);
      const last = paste(cluster, settled.commands.at(-1));
      expect(last.headline).toBe('malachi@n3 can start. Keep malachi@n1 and malachi@n2 running.');
      start(cluster, HOSTS);
      const check = paste(cluster, last.commands[0]);
      expect([first, settled, last, check].map(({ status }) => status)).toEqual([1, 0, 1, 1]);
      expect(cluster.read(logPath('n3', SEALED))).toEqual(frames(10, 20));
      expect(cluster.peerFiles()).toEqual(peers);
      expect(existsSync(cluster.at('plan.json'))).toBe(false);
    },
  );

  test('sets a copy aside and back, and overwrites nothing', () => {
    const cluster = outage();
    cluster.store(['n3'], SEALED, corrupt(frames(10, 20)));
    const before = readTree(cluster.at('v/n3/log'));
    const [move, reverse] = paste(cluster, `malachi diagnose ${targets(cluster)}`).commands;
    expect(paste(cluster, move).headline).toMatch(/^malachi@n3 can start\./);
    expect(paste(cluster, reverse).status).toBe(0);
    expect(readTree(cluster.at('v/n3/log'))).toEqual(before);

    paste(cluster, move);
    cluster.store(['n3'], SEALED, frames(10, 20));
    const refilled = readTree(cluster.at('v/n3'));
    expect([move, reverse].map((line) => paste(cluster, line).status)).toEqual([1, 1]);
    expect(readTree(cluster.at('v/n3'))).toEqual(refilled);
  });

  test('resumes an interrupted settle', () => {
    const cluster = outage();
    cluster.interrupt('settle v --all --apply', 'SETTLING');
    const [settle] = paste(cluster, `malachi diagnose ${targets(cluster)}`).commands;
    expect(paste(cluster, paste(cluster, settle).commands.at(-1)).headline).toMatch(/ can start\./);
  });

  test('drops a snapshot that the peers have outdated', () => {
    const cluster = outage();
    cluster.writeMetadata([OLDEST, SEALED, ACTIVE]);
    expect(json(cluster, `diagnose ${targets(cluster)} --metadata metadata.json`)).toMatchObject({
      stopped_nodes: [{ verdict: 'unknown' }],
      next: [{ command: `malachi diagnose ${targets(cluster)}` }],
    });
  });

  test('gives the verdict in a report', () => {
    const cluster = outage();
    const { stdout } = cluster.run(`report ${targets(cluster)} --format markdown`);
    expect(stdout).toMatch(
      /^## malachi@n3 cannot start yet[^]*^malachi settle .* --segment orders-r0-s1 /m,
    );
  });

  test('skips only the blank tails of serving peers', () => {
    const cluster = outage();
    const settle = () => json(cluster, `settle ${targets(cluster)} --all --apply`);
    expect(settle()).toMatchObject({
      status: 1,
      short_copies: 1,
      results: [{ replica: 'malachi@n3', outcome: 'trimmed' }],
      blank_tails: [{ segment: 'orders-r0-s2', replica: 'malachi@n2' }],
      skipped_overruns: 0,
    });
    for (const excess of [frames(10, 11), frames(10, 11).subarray(0, 20)]) {
      cluster.store(['n1'], OLDEST, frames(0, 10), excess);
      expect(settle()).toMatchObject({ status: 4, results: [{ replica: 'malachi@n1' }] });
    }
    cluster.store(['n1'], OLDEST, frames(0, 10));
    start(cluster, HOSTS);
    expect(settle()).toMatchObject({ status: 4, results: [{ replica: 'malachi@n2' }] });
  });
});

test.each(['n2', 'n3'])('neither starts nor stops a node while %s is unreachable', (host) => {
  const cluster = outage();
  cluster.write(`${host}.down`, '');
  const line = `malachi diagnose ${cluster.remoteTargets} --plan-out plan.json --json`;
  const { status, stdout } = withPrograms(cluster, line);
  const { steps, stopped_nodes: verdicts } = JSON.parse(stdout) as Result;
  expect([status, verdicts, steps.map(({ kind }) => kind)]).toEqual([
    3,
    undefined,
    ['look', 'diagnose'],
  ]);
});

test('offers to move only the Raft state of a stopped node that belongs to another cluster', () => {
  const [site, other] = [new Site([]), new Site([])];
  unpackOutage('108-1', site.cwd, true);
  unpackOutage('304-0', other.cwd, true);
  site.remove('v/n1');
  renameSync(other.at('v/n1'), site.at('v/n1'));
  start(site, ['n2', 'n3']);
  const moves = json(site, 'diagnose v').next.flatMap(
    ({ command }) => command.match(/mv (-T )?\S+/g) ?? [],
  );
  expect(moves).toEqual(['mv -T v/n1/ra/malachi@n1']);
});

test('gives the verdict through the library', async () => {
  const result = await diagnose({ targets: outage().at('v') });
  expect(result.stoppedNodes).toEqual([{ node: 'malachi@n3', verdict: 'settle' }]);
  expect(result.next[0]?.command).toMatch(/^malachi settle .* --segment orders-r0-s1 /);
  expect(result).not.toHaveProperty('rejoin');
});

test('brings back the failed nodes of real outages', () => {
  const endings: Record<string, string[]> = {};
  for (const name of realOutages()) {
    const site = new Site([]);
    unpackOutage(name, site.cwd, true);
    const { already_down: down = [] } = JSON.parse(String(site.read('expected.json'))) as {
      already_down?: string[];
    };
    const peers = readdirSync(site.at('v')).filter((host) => !down.includes(host));
    if (down.length === 0 || peers.length <= down.length) continue;
    start(site, peers);
    const [next] = json(site, 'diagnose v').next;
    if (next) inShell(next.command, site.cwd);
    const verdicts = json(site, 'diagnose v').stopped_nodes?.map(({ verdict }) => verdict);
    (endings[`${[...new Set(verdicts)].join()}${next?.data_loss ? ' after a loss' : ''}`] ??=
      []).push(name);
  }
  expect(endings).toEqual({
    start: expect.objectContaining({ length: IS_FULL ? 29 : 6 }) as unknown,
  });
});
