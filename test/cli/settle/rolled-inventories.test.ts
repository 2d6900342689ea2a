/* The snapshot predates a failover, and only inventories show the next segment. */
import { expect, test } from 'vitest';
import { frames, nodeOf } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, outputOf, Site } from '../../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };
const ACTIVE = { seq: 1, start: 10, length: null };
const NEXT = { seq: 2, start: 15, length: null };

const named = (host: string): string => `--node ${nodeOf(host)}=v/${host}/log`;

test.each([
  ['a majority', ['n2', 'n3'], [], true],
  ['a majority, with --segment', ['n2', 'n3'], ['--segment orders-r0-s1'], true],
  ['one node, like a leftover', ['n3'], [], false],
  ['no node', [], [], false],
])('a batch from inventories judges a later segment on %s', (_, holders, options, hasRolled) => {
  const site = new Site();
  site.writeMetadata([SEALED, ACTIVE]);
  for (const host of holders) site.write(logPath(host, NEXT), frames(15, 20));
  for (const host of site.hosts) {
    site.write(logPath(host, SEALED), frames(0, 10));
    site.write(logPath(host, ACTIVE), frames(10, host === 'n1' ? 17 : 15));
    site.write(`${host}.json`, site.run(`inventory ${named(host)}`).stdout);
  }

  const inventories = site.hosts.map((host) => `--inventory ${host}.json`);
  site.saveBatch([...inventories, METADATA, ...options].join(' '));
  const result = site.run(`settle ${named('n1')} --plan batch.json --apply --json`);
  expect(result.status, outputOf(result)).toBe(hasRolled ? 1 : 0);
  expect(result.stdout.includes('a later segment is on disk')).toBe(hasRolled);
});
