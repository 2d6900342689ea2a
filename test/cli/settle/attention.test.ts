import { describe, expect, onTestFinished, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { SEALED, startNode } from '../../helpers/gate/hazards.js';
import { frames } from '../../helpers/gate/metadata.js';
import { logPath, Site } from '../../helpers/gate/site.js';
import { OPEN_FILES, requireLinux } from '../../helpers/machine/linux.js';

/** @param lengths the records on n1, n2 and n3. The seal is at 5. */
function siteWith(...lengths: number[]): Site {
  const site = new Site();
  site.writeRaft([SEALED]);
  for (const [at, length] of lengths.entries())
    site.write(logPath(`n${at + 1}`, SEALED), frames(0, length));
  return site;
}

function startN1(site: Site): void {
  requireLinux(OPEN_FILES);
  const stop = startNode(site);
  onTestFinished(async () => {
    await stop();
  });
}

test.each([
  ['a short copy', 'v', 'n3', 'short', '1 short copy'],
  ['a skipped overrun', 'v/n1 v/n2', 'n1', 'overrun', '1 skipped copy is overrun'],
])('names %s once', (_, targets, host, finding, total) => {
  const site = siteWith(8, 5, 3);
  const text = site.run(`settle ${targets}`).stdout;
  expect(text.split('\n')[0]).toContain(total);
  expect(text.split(total)).toHaveLength(2);
  expect(text.split('\n').filter((line) => line.includes(`/malachi@${host}`))).toEqual([
    expect.stringContaining(finding),
  ]);
  const { stdout } = site.run(`settle ${targets} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(JSON.parse(stdout)).toMatchObject({
    unresolved_copies: [{ replica: `malachi@${host}`, finding }],
  });
});

describe.each(['local', 'remote'])('a %s dry run', (access) => {
  const settle = `settle --cluster ${access}.json`;

  test('keeps its outcomes on a running node, and says that --apply would refuse', () => {
    const site = siteWith(8, 5, 5);
    const whileStopped = JSON.parse(site.run(`${settle} --json`).stdout) as object;
    startN1(site);
    const { status, stdout } = site.run(`${settle} --json`);
    expect([status, schemaViolations(stdout)]).toEqual([1, []]);
    expect(JSON.parse(stdout)).toEqual({ ...whileStopped, running_nodes: ['malachi@n1'] });
    expect(site.run(settle).stdout).toContain('malachi@n1 is running, so --apply would refuse');
    expect(site.run(`${settle} --apply --yes`).status).toBe(4);
  });

  test('does not warn of a running peer whose copies stay', () => {
    const site = siteWith(5, 8, 5);
    startN1(site);
    expect(site.run(settle).stdout).not.toContain('running');
    expect(site.run(`${settle} --apply --yes`).status).toBe(0);
  });
});
