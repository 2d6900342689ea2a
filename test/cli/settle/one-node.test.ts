/* In this outage, n1 failed as the primary of three segments. Its Raft state lacks their seals. */
import { describe, expect, test } from 'vitest';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames } from '../../helpers/gate/metadata.js';
import { logPath, Site } from '../../helpers/gate/site.js';

function outage(): Site {
  const site = new Site([]);
  unpackOutage('108-1', site.cwd, true);
  return site;
}

const commandsIn = (text: string): string[] => text.match(/(?<=^ {2}malachi ).*/gm) ?? [];

describe.each(['local', 'remote'])('a %s failed primary, given alone', (access) => {
  const targetIn = (site: Site) => (access === 'local' ? 'v/n1' : `n1:${site.at('v/n1')}`);

  test.each(['plan-overrun', 'settle --apply --yes'])('makes %s exit 1', (command) => {
    const site = outage();
    const { status, stdout } = site.run(`${command} ${targetIn(site)} --partial --json`);
    expect([status, schemaViolations(stdout)]).toEqual([1, []]);
    expect(JSON.parse(stdout)).toMatchObject({
      metadata_from_minority: true,
      missing_nodes: ['malachi@n2', 'malachi@n3'],
      unverified_copies: expect.arrayContaining([
        { replica: 'malachi@n1', segment: 'orders-r1-s2' },
      ]) as unknown,
    });
  });

  test.each(['peers', 'snapshot'])('is settled by the printed advice with the %s', (route) => {
    const site = outage();
    const line = `settle ${targetIn(site)}`;
    const { stdout } = site.run(line);
    const [withPeers, ...others] = commandsIn(stdout);
    expect(others).toEqual([]);
    expect(stdout.replaceAll('\n', ' ')).toContain(
      '--metadata FILE --partial with a current snapshot',
    );
    const withSnapshot = `${line} --metadata current.json --partial`;
    const preview = site.run(route === 'peers' ? String(withPeers) : withSnapshot).stdout;
    expect(preview).not.toMatch(/NO COMPLETE COPY|Do\snot\sstart/);
    const applied = site.run(`${commandsIn(preview).at(-1)} --yes`).stdout;
    expect(applied).toMatch(/^Truncated 3 copies/);
    expect(JSON.parse(site.run(`${commandsIn(applied).at(-1)} --json`).stdout)).toMatchObject({
      raft_nodes: [{ state: 'intact' }, { state: 'intact' }, { state: 'intact' }],
      summary: { lost_records: 0 },
    });
    expect(JSON.parse(site.run('plan-overrun v --json').stdout)).toMatchObject({ unsettled: 0 });
  });
});

test('a snapshot or a batch that was saved from a minority proves no more than the minority', () => {
  const site = outage();
  site.run('metadata --ra-dir v/n1 --out own.json');
  site.saveBatch('v/n1 --partial');
  for (const source of ['--metadata own.json --partial', '--plan batch.json']) {
    const { status, stdout } = site.run(`settle v/n1 ${source}`);
    expect([status, stdout]).toEqual([1, expect.stringContaining('5 copies have no known seal')]);
  }
});

test('says that an old snapshot can hide the overruns', () => {
  expect(outage().run('settle v/n1 --partial --metadata old.json').stdout).toContain(
    'A snapshot from before a failover',
  );
});

test('a cluster of one node is its own majority', () => {
  const site = new Site(['n1']);
  const active = { seq: 0, start: 0, length: null };
  site.writeRaft([active]);
  site.write(logPath('n1', active), frames(0, 5));
  for (const command of ['plan-overrun', 'settle'])
    expect(site.run(`${command} v/n1`).status).toBe(0);
});

test('with Raft state elsewhere, prints only commands that work', () => {
  const site = outage();
  for (const host of ['n1', 'n2', 'n3']) site.move(`v/${host}/ra`, `raft/${host}`);
  const commands = commandsIn(site.run('settle v/n1 --ra-dir raft/n1').stdout);
  expect(commands).toHaveLength(2);
  expect(commands[0]).toBe('metadata --url http://n2:4041 --out metadata.json');
  site.move('current.json', 'metadata.json');
  expect(site.run(String(commands[1])).stdout).toMatch(/^Would truncate 3 copies/);
});
