import { readdirSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { clusterRoot } from '../helpers/clusters/cluster.js';
import { tempCopy } from '../helpers/disk/temp.js';

/** Large enough to start worker threads. The file is sparse, so it uses no disk space. */
const BLANK_BYTES = 48 * 1024 * 1024;
const NODES = ['n1', 'n2', 'n3'];

/** Copies the golden cluster and adds a blank tail large enough to trigger parallel scanning. */
function largeCluster(): string {
  const root = tempCopy(clusterRoot);
  truncateSync(join(root, 'n2/shard_1/Z-r0-s4/00000000000000000016.log'), BLANK_BYTES);
  return root;
}

const nodesIn = (root: string): string[] => [
  ...NODES.flatMap((node) => ['--node', `malachi@${node}=${join(root, node)}`]),
  ...['--metadata', join(root, 'metadata.json')],
];

describe('--jobs', () => {
  test.each([
    ['inspect', (root: string) => NODES.map((node) => join(root, node))],
    ['compare', nodesIn],
    ['recover', (root: string) => NODES.map((node) => join(root, node))],
    ['settle', (root: string) => [...nodesIn(root), '--all']],
  ])('%s prints identical output with 1 and 3 jobs', (command, args) => {
    const root = largeCluster();
    const answer = (jobs: string) => {
      const { stdout, status } = malachi([command, ...args(root), '--json', '--jobs', jobs]);
      return { stdout, status };
    };
    const alone = answer('1');
    expect(alone.status).not.toBe(3);
    expect(answer('3')).toEqual(alone);
  });

  test('settle writes identical files with 1 and 3 jobs', () => {
    const left = ['1', '3'].map((jobs) => {
      const root = largeCluster();
      const place = ['--quarantine', join(root, 'quarantine'), '--yes'];
      const batch = ['--batch-size', '12', '--apply', '--jobs', jobs];
      const { stdout } = malachi(['settle', ...nodesIn(root), ...batch, ...place]);
      expect(stdout).toContain('truncated');
      return NODES.flatMap((node) => filesBelow(join(root, node)));
    });
    expect(left[0]?.length).toBeGreaterThan(100);
    expect(left[1]).toEqual(left[0]);
  });
});

function filesBelow(root: string): [string, string][] {
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry): [string, string] => {
      const path = join(entry.parentPath, entry.name);
      return [path.slice(root.length), readFileSync(path).toString('base64')];
    })
    .sort(([a], [b]) => (a < b ? -1 : 1));
}
