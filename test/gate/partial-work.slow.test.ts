/* Writing commands that fail midway: the volumes turn read-only, or a response is lost. */
import { expect, test } from 'vitest';
import { bin, malachi } from '../helpers/cli/cli.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { readTree } from '../helpers/disk/tree.js';
import { BEYOND_SEAL, LOG, damagedSite } from '../helpers/gate/hazards.js';
import { COMMAND_ROUTES, type Route } from '../helpers/gate/routes.js';
import type { Site } from '../helpers/gate/site.js';

function prepared(route: Route): Site {
  const site = damagedSite('default', route.damage);
  route.prepare?.(site);
  return site;
}

function writeOnFailingDisk(route: Route, site: Site) {
  site.write('failing-disk/on', '');
  const result = route.write(site);
  site.remove('failing-disk');
  // Every command of a site runs in the same process, so its locks never become stale.
  for (const host of site.hosts) site.remove(`v/${host}/log/malachi-toolkit.lock.1`);
  return result;
}

const routes = Object.entries(COMMAND_ROUTES);

test.each(
  routes.filter(([name]) =>
    /^((settle|apply|restore PLAN|restore --run), (local|remote)|repair|recover|restore QUARANTINE)$/.test(
      name,
    ),
  ),
)('%s reports partial work, and resumes when it is run again', (_, route) => {
  const site = prepared(route);
  const { status, stdout, stderr } = writeOnFailingDisk(route, site);
  expect([status, stdout + stderr]).toEqual([3, expect.stringContaining('EROFS')]);
  expect(stdout.replaceAll('\n', ' ')).toMatch(/only partly .* again.* resume/);
  const resumed = route.write(site);
  const reference = prepared(route);
  expect(resumed.status).toBe(route.write(reference).status);
  expect(resumed.stdout).not.toContain('partly');
  expect(readTree(site.at('v/n1/log/'))).toEqual(readTree(reference.at('v/n1/log/')));
});

test.each(
  routes.filter(([name]) =>
    /^((settle|restore --run), (local|remote)|repair|recover|reindex|restore QUARANTINE)$/.test(
      name,
    ),
  ),
)('%s reports no partial work on a volume that was read-only from the start', (_, route) => {
  const site = prepared(route);
  site.write('failing-disk/read-only', '');
  const { status, stdout, stderr } = route.write(site);
  expect([status, stdout + stderr]).toEqual([3, expect.stringContaining('EROFS')]);
  expect(stdout).not.toContain('partly');
});

test.each(routes.filter(([name]) => name === 'reindex'))(
  '%s prints its report if only the lock cannot be removed',
  (_, route) => {
    expect(writeOnFailingDisk(route, prepared(route))).toEqual(route.write(prepared(route)));
  },
);

test.each(routes.filter(([name]) => name === 'reindex'))(
  '%s marks a failed lock in JSON, and keeps its errno name',
  (name, route) => {
    const site = prepared(route);
    site.write('failing-disk/read-only', '');
    const { stdout } = site.run(`${name} v/n1/log --apply --yes --json`);
    expect(JSON.parse(stdout)).toMatchObject({ errors: [{ code: 'EROFS', lock_failed: true }] });
    expect(schemaViolations(stdout)).toEqual([]);
  },
);

test('settle reports a lost response as unknown, and its undo command restores the copy', () => {
  const site = damagedSite('default', 'overrun');
  const before = readTree(site.at('v/n1/log'));
  const exec = [process.execPath, '--require', site.at('die.cjs')];
  site.write(
    'die.cjs',
    `const fs = require('node:fs'), { unlinkSync } = fs;
    fs.unlinkSync = (path) => {
      if (path.includes('.lock.') && fs.existsSync('dies')) process.kill(process.pid, 'SIGKILL');
      unlinkSync(path);
    };`,
  );
  const hosts = { 'malachi@n1': { exec, program: bin } };
  site.write('cluster.json', JSON.stringify({ nodes: site.nodes, hosts }));
  const run = (line: string) => malachi(line.split(' '), { cwd: site.cwd });
  const settle = 'settle --cluster cluster.json --metadata metadata.json --apply --yes';
  const loseResponse = (line: string) => {
    site.write('dies', '');
    const result = run(line);
    site.remove('dies');
    expect(result.status).toBe(3);
    expect(site.read(LOG).includes(BEYOND_SEAL)).toBe(false);
    return result.stdout;
  };

  const text = loseResponse(settle);
  expect(text).toMatch(/^No copy is known to be settled; 1 outcome is unknown\.[^]*@n1 +unknown /);
  expect(run(String(/malachi (restore .*)/.exec(text)?.[1])).status).toBe(0);
  expect(readTree(site.at('v/n1/log'))).toEqual(before);
  expect(JSON.parse(loseResponse(`${settle} --json`))).toMatchObject({
    results: [{ outcome: 'failed', outcome_unknown: true }],
    run: { undo: expect.arrayContaining(['restore']) as string[] },
  });
});
