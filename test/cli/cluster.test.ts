import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { Context } from '../../src/cli/context.js';
import { buildFullProgram } from '../../src/cli/program.js';
import { readClusterFile } from '../../src/documents/cluster-file.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { Output } from '../../src/output/output.js';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { validateDocument } from '../helpers/cli/schema.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';
import { damagedSite } from '../helpers/gate/hazards.js';

const nodes = { 'malachi@n1': '../n1', 'malachi@n2': '../n2', 'malachi@n3': '../n3' };
const cluster = {
  schema: 'malachi.cluster/1',
  nodes,
  metadata: ['../metadata.json'],
  quarantine: '../kept',
};
let cwd = '';

beforeEach(() => {
  cwd = tempCopy(join(fixtures, 'incident'));
  mkdirSync(join(cwd, 'etc'));
  writeFileSync(join(cwd, 'etc/cluster.json'), JSON.stringify(cluster));
});

test('every command that accepts --node also accepts --cluster', async () => {
  const context = new Context(nodeDisk, new Output(process.stdout, process.stderr));
  const { commands } = await buildFullProgram(context);
  const accepting = commands.filter(({ options }) =>
    options.some(({ long }) => long === '--cluster'),
  );
  expect(accepting.map((command) => command.name())).toEqual(
    expect.arrayContaining(['diagnose', 'compare', 'plan-overrun', 'settle', 'repair', 'scrub']),
  );
  for (const { options } of commands.filter((command) => !accepting.includes(command))) {
    expect(options.map(({ long }) => long)).not.toContain('--node');
  }
});

test('the cluster file replaces options and is repeated in suggested commands', () => {
  const named = malachi(['settle', '--cluster', 'etc/cluster.json'], { cwd });
  const line = '  malachi settle --cluster etc/cluster.json --apply\n';
  expect(named.stdout).toContain(line);
  const inputs = Object.keys(nodes).flatMap((node) => ['--node', `${node}=${node.slice(-2)}`]);
  const given = malachi(['settle', ...inputs, '--metadata', 'metadata.json'], { cwd });
  expect(named.stdout.split('\n').slice(0, 3)).toEqual(given.stdout.split('\n').slice(0, 3));
  const env = { MALACHI_CLUSTER: 'etc/cluster.json' };
  expect(malachi(['settle'], { cwd, environment: env }).stdout).toBe(named.stdout);
  expect(malachi(['settle'], { cwd, environment: { MALACHI_CLUSTER: '' } }).status).toBe(2);
});

test('command-line options override the cluster file', () => {
  const args = ['inventory', '--cluster', 'etc/cluster.json', '--node', 'malachi@n9=n2'];
  const { stdout } = malachi(args, { cwd });
  const { nodes: found } = JSON.parse(stdout) as { nodes: { node: string }[] };
  expect(found.map(({ node }) => node)).toEqual(['malachi@n9']);
  const diagnosed = malachi(['diagnose', '.', '--cluster', 'etc/cluster.json'], { cwd });
  expect([diagnosed.status, diagnosed.stderr]).toEqual([1, '']);
  expect(diagnosed.stdout).toMatch(/^ +malachi diagnose .*(?<= )\. /m);
});

test('explains a term even if MALACHI_CLUSTER points to a missing file', () => {
  const environment = { MALACHI_CLUSTER: 'nope.json' };
  expect(malachi(['explain', 'torn'], { cwd, environment }).status).toBe(0);
  expect(malachi(['explain', 'orders-r0-s4'], { cwd, environment }).stderr).toContain('nope.json');
  expect(malachi(['explain', 'torn', '--cluster', 'nope.json'], { cwd }).status).toBe(2);
});

test('explains HOST:PATH in the nodes of a cluster file', () => {
  const remote = { ...cluster, nodes: { ...nodes, 'malachi@n2': 'n2:/data' } };
  writeFileSync(join(cwd, 'etc/cluster.json'), JSON.stringify(remote));
  const { status, stderr } = malachi(['diagnose', '--cluster', 'etc/cluster.json'], { cwd });
  expect(status).toBe(2);
  expect(stderr).toContain('etc/cluster.json: n2:/data: expected a local path, found a remote one');
  expect(stderr).toContain('add "hosts": {"malachi@n2": {"ssh": "HOST"}}');
});

test('uses the quarantine configured in the cluster file', () => {
  const args = ['settle', '--cluster', 'etc/cluster.json', '--apply'];
  expect(malachi(args, { cwd }).stdout).toContain(`malachi restore ${cwd}/kept --run `);
});

describe('cluster file validation', () => {
  const read = (text: string) => readClusterFile({ name: 'c.json', text });

  test.each([
    ['[]', 'c.json: expected a cluster description object, found an empty array'],
    ['{"node":{}}', 'c.json: /node: expected one of the keys schema, nodes,'],
    ['{"schema":"malachi.cluster/2"}', 'c.json: /schema: expected "malachi.cluster/1"'],
    [
      '{"nodes":["n1"]}',
      'c.json: /nodes: expected an object mapping node names to log directories',
    ],
    ['{"nodes":{"a/b":"n1"}}', 'c.json: /nodes/a~1b: expected the name of a node'],
    ['{"nodes":{"a":""}}', 'c.json: /nodes/a: expected the path of a log directory, found ""'],
    ['{"metadata":""}', 'c.json: /metadata: expected a path or an array of paths, found ""'],
    [
      '{"inventories":null}',
      'c.json: /inventories: expected a path or an array of paths, found null',
    ],
    [
      '{"ra_dirs":{"a":"ra"}}',
      'c.json: /ra_dirs: expected a path or an array of paths, found an object',
    ],
    ['{"ra_dirs":[""]}', 'c.json: /ra_dirs/0: expected a path, found ""'],
    [
      '{"nodes":{"a":"log"},"hosts":{"a":{"exec":"sudo -n"}}}',
      'c.json: /hosts/a/exec: expected a command as an array of words',
    ],
    ['{"quarantine":null}', 'c.json: /quarantine: expected a path, found null'],
  ])('the parser and the schema both reject %s', (text, message) => {
    expect(() => read(text)).toThrow(message);
    expect(validateDocument('cluster', JSON.parse(text))).not.toEqual([]);
  });

  test.each(['metadata', 'inventories', 'ra_dirs'])('%s takes one path without an array', (key) => {
    const textOf = (value: unknown) => JSON.stringify({ [key]: value });
    expect(read(textOf('a'))).toEqual(read(textOf(['a'])));
    expect(validateDocument('cluster', { [key]: 'a' })).toEqual([]);
  });

  test('rejects a duplicate node name', () => {
    const text = '{"nodes":{"n1":"a","n2":"b","n1":"c"}}';
    expect(() => read(text)).toThrow('c.json: expected unique keys, found a duplicate "n1"');
  });

  test('the parser and the schema both accept a valid file', () => {
    const text = readFileSync(join(cwd, 'etc/cluster.json'), 'utf8');
    expect(validateDocument('cluster', JSON.parse(text))).toEqual([]);
    expect(read(text).quarantine).toBe('../kept');
  });
});

test('settle resolves a relative quarantine on a remote host, beside the log directory', () => {
  const site = damagedSite('default', 'overrun');
  const file = { nodes: site.nodes, hosts: site.remoteHosts, quarantine: 'backups' };
  site.write('etc/cluster.json', JSON.stringify(file));
  expect(site.run('settle --cluster etc/cluster.json --apply --yes').status).toBe(0);
  const paths = [...readTree(site.cwd).keys()];
  expect(paths.filter((path) => path.endsWith('backups'))).toEqual(['v/n1/backups']);
});
