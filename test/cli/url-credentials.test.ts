/* A URL is refused wherever a path or a name is expected, and its credentials are never printed. */
import { describe, expect, test } from 'vitest';
import { inspect, nodeDisk } from '../../src/index.js';
import { malachi } from '../helpers/cli/cli.js';
import type { CliResult } from '../helpers/cli/standby.js';
import { frames } from '../helpers/gate/metadata.js';
import { logPath, outputOf, Site } from '../helpers/gate/site.js';

const SECRET = 'hunter2';
const WEB_URL = `https://kit:${SECRET}@n1.invalid/data`;
const SEALED = { seq: 0, start: 0, length: 10 };

function siteOf(): Site {
  const site = new Site();
  site.writeMetadata([SEALED]);
  for (const host of site.hosts) site.write(logPath(host, SEALED), frames(0, 10));
  return site;
}

/** A site has no real `ssh`. An attempt to reach a host would end in exit code 3. */
function expectSilentRefusal(site: Site, line: string): void {
  const ran = site.run(`${line} --json`);
  expect(ran.status, outputOf(ran)).toBe(2);
  expect(outputOf(ran)).not.toContain(SECRET);
}

test.each([
  WEB_URL,
  `explain ${WEB_URL}`,
  `inspect ${WEB_URL}`,
  `metadata --user kit ${SECRET} --out now.json`,
  `metadata --url nowhere --user kit ${SECRET} --out now.json`,
  `salvage v ${WEB_URL} --out saved.log`,
  `inventory v v ${SECRET}`,
  `quarantine ${WEB_URL}`,
  `diagnose ${WEB_URL}`,
  'diagnose http://n1.invalid:4041',
  `diagnose ssh://kit:${SECRET}@n1.invalid/data`,
  `diagnose v --jobs ${WEB_URL}`,
  `settle v --metadata=${WEB_URL}`,
  `settle v --metadata https://n1.invalid/topic?token=${SECRET}`,
  `settle --metadata metadata.json --node malachi@n1=${WEB_URL}`,
  `repair v --metadata metadata.json --donor ${WEB_URL} --apply`,
])('refuses malachi %s', (line) => {
  expectSilentRefusal(siteOf(), line);
});

test('refuses a URL in MALACHI_CLUSTER', () => {
  const site = siteOf();
  site.variables['MALACHI_CLUSTER'] = WEB_URL;
  expectSilentRefusal(site, 'diagnose');
});

describe('in a cluster file', () => {
  const onHost = (host: object) => JSON.stringify({ nodes: { n1: '/data' }, hosts: { n1: host } });

  test.each([
    JSON.stringify({ nodes: { n1: WEB_URL } }),
    JSON.stringify({ nodes: { n1: 'v/n1/log' }, metadata: [WEB_URL] }),
    JSON.stringify({ nodes: { n1: 'v/n1/log' }, metadata: WEB_URL }),
    `{"metadata": [${WEB_URL}]}`,
    onHost({ ssh: WEB_URL }),
    onHost({ ssh: 'https://n1.invalid' }),
    onHost({ ssh: `ssh://kit:${SECRET}@n1.invalid` }),
    onHost({ ssh: `kit:${SECRET}@n1.invalid` }),
    onHost({ ssh: 'n1.invalid', program: WEB_URL }),
  ])('refuses %s', (text) => {
    const site = siteOf();
    site.write('cluster.json', text);
    expectSilentRefusal(site, 'diagnose --cluster cluster.json');
  });

  test('masks the URL of a failed exec prefix', () => {
    const site = siteOf();
    site.write('cluster.json', onHost({ exec: ['sh', '-c', 'echo "$0" >&2; exit 1', WEB_URL] }));
    const ran = malachi(['diagnose', '--cluster', 'cluster.json', '--json'], { cwd: site.cwd });
    expect(outputOf(ran)).toContain('https://***@n1.invalid/data');
    expect(outputOf(ran)).not.toContain(SECRET);
  });
});

test.each<[string, (site: Site) => CliResult]>([
  ['targets', (site) => site.call('diagnose', { targets: WEB_URL })],
  ['nodes', (site) => site.call('diagnose', { nodes: { n1: WEB_URL } })],
  ['metadata', (site) => site.call('settle', { targets: 'v', metadata: WEB_URL })],
  ['donors', (site) => site.call('repair', { nodes: { n1: 'v/n1/log' }, donors: WEB_URL })],
  [
    'hosts',
    (site) => site.call('diagnose', { nodes: { n1: '/data' }, hosts: { n1: { ssh: WEB_URL } } }),
  ],
  ['path', (site) => site.call('applyPlan', WEB_URL, {})],
])('the library refuses a URL in %s', (option, call) => {
  const output = outputOf(call(siteOf()));
  expect(output).toMatch(new RegExp(`${option}: .*https://\\*{3}@n1.invalid`));
  expect(output).not.toContain(SECRET);
});

test('inspect in the library refuses a URL', async () => {
  await expect(inspect(nodeDisk, [WEB_URL])).rejects.toThrow('the URL https://***@n1.invalid/');
});

test('dump still searches for a key that is a URL', () => {
  const site = siteOf();
  expect(site.run(`dump v/n1/log/orders-r0-s0 --key ${WEB_URL}`).status).toBe(0);
});
