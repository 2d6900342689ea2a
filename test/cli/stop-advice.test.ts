/* Only a diagnosis tells anyone to stop a node. `test/gate` checks the refusal of each route that writes. */
import { readFileSync, readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { BEFORE_A_STOP } from '../../src/basics/stop-advice.js';
import { explanations } from '../../src/output/explanations/index.js';
import { HAZARDS, LOG, damagedSite } from '../helpers/gate/hazards.js';
import { frames, nameOf } from '../helpers/gate/metadata.js';
import { ROUTES } from '../helpers/gate/routes.js';
import { HOSTS, logPath, outputOf } from '../helpers/gate/site.js';
import { BLANK } from '../helpers/operations/busy-sweep.js';
import { start } from '../helpers/operations/running-nodes.js';
import {
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../helpers/operations/serving-cluster.js';
import { stopOrderIn } from '../helpers/stop-orders.js';

/** These files word a diagnosis. */
const DIAGNOSIS =
  /^(output\/diagnosis\/|policy\/(nodes\/rejoin|advice\/steps)\/|policy\/advice\/next\/after-(diagnosis|interruption|rejoin)\.ts|cli\/remote\/diagnose\.ts)/;

/** Removes the comments and the help texts, and joins concatenated strings. */
function messagesIn(path: string): string {
  return readFileSync(`src/${path}`, 'utf8')
    .replace(/\/\*[^]*?\*\/|^\s*\/\/.*/gm, '')
    .replace(/^ {2}(description|notes|examples):[^]*?(?=^ {2}\w)/gm, '')
    .replace(/['`] \+\s+['`]/g, '');
}

test('no message in the source orders a stop, except in a diagnosis', () => {
  const paths = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((path) =>
    /\.tsx?$/.test(path),
  );
  const ordering = paths.filter((path) => stopOrderIn(messagesIn(path)) !== null);
  expect(ordering).toContain('output/diagnosis/situation-text.ts');
  expect(ordering.filter((path) => !DIAGNOSIS.test(path))).toEqual([]);
});

test('no explanation orders a stop', () => {
  expect(stopOrderIn(JSON.stringify(explanations))).toBeNull();
});

test.each(['inspect', 'dump'])('%s names diagnose beside a write in flight', (command) => {
  const cluster = new ServingCluster();
  cluster.append(['n1'], ACTIVE, frames(30, 31).subarray(0, 20));
  cluster.keepWriting(['n1'], 30, 'readSync');
  start(cluster, PEERS);
  const { status, stderr } = cluster.run(`${command} ${logPath('n1', ACTIVE)}`);
  expect(status).toBe(3);
  expect(stderr).toContain(BEFORE_A_STOP);
  expect(stopOrderIn(stderr)).toBeNull();
});

test.each(['local', 'remote'])(
  'explain SEGMENT leads to diagnose beside serving peers (%s)',
  (place) => {
    const cluster = new ServingCluster();
    cluster.append(PEERS, ACTIVE, frames(30, 33));
    cluster.append(['n3'], SEALED, frames(20, 22));
    start(cluster, PEERS);
    const targets = place === 'local' ? 'v' : cluster.remoteTargets;
    for (const segment of [ACTIVE, SEALED]) {
      const line = `explain ${nameOf(segment)} ${targets}`;
      const { status, stdout } = cluster.run(line);
      expect([status, stopOrderIn(stdout)]).toEqual([1, null]);
      expect(stdout).toContain(`malachi diagnose ${targets}\n`);
      expect(cluster.run(`${line} --json`).stdout).not.toMatch(
        /"kind": "stop"|nodes (are )?stopped/,
      );
    }
  },
);

test('prints the advice once for each running node, and keeps it in each JSON error', () => {
  const cluster = new ServingCluster();
  for (const segment of [OLDEST, SEALED]) cluster.append(['n2', 'n3'], segment, BLANK);
  start(cluster, HOSTS);
  const { stdout, stderr } = cluster.run('settle v --apply --json');
  expect(stdout.match(/a stop can end the majority/g)).toHaveLength(4);

  const errors = stderr.split('\n').filter((line) => line.includes(BEFORE_A_STOP));
  expect(errors).toEqual([expect.stringContaining('/n2/'), expect.stringContaining('/n3/')]);
});

describe.each(['settle, local', 'settle, remote', 'settle --plan, local'])(
  '%s on a running node',
  (name) => {
    function refusal(hasWrongSeal: boolean): string {
      const route = ROUTES[name];
      if (!route) throw new Error(`no route ${name}`);
      const site = damagedSite('default', 'overrun');
      route.prepare?.(site);
      if (hasWrongSeal) HAZARDS['longer seal in Raft'].begin(site);
      start(site, ['n1']);
      const output = outputOf(route.write(site));
      expect(site.read(LOG)).toEqual(frames(0, 8));
      expect(output).toContain('the node is running');
      return output;
    }

    test('says that the seal would be refused too', () => {
      expect(refusal(true)).toMatch(/A stop would not help.*Raft state/);
    });

    test('does not doubt a correct seal', () => {
      expect(refusal(false)).not.toContain('A stop would not help');
    });
  },
);
