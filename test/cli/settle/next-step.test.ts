/* The results of `plan-overrun` and `settle` have one sentence as their verdict, and one next step. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { frames, WRITTEN_AT } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../../helpers/gate/site.js';
import { unpackVolumes } from '../../helpers/raft/real-volumes.js';

const FIRST = { seq: 0, start: 0, length: 5 };
const SECOND = { seq: 1, start: 5, length: 5 };

const commandsIn = (text: string): string[] => text.match(/(?<=^ {2}malachi ).*/gm) ?? [];
const unwrapped = (text: string): string => text.replaceAll('\n', ' ');

/** Both copies of n2 are overrun. */
function overrunSite(writtenAt = WRITTEN_AT): Site {
  const site = new Site();
  site.writeMetadata([FIRST, SECOND]);
  for (const host of site.hosts) {
    const extra = host === 'n2' ? 2 : 0;
    site.write(logPath(host, FIRST), frames(0, 5 + extra, 'stored', writtenAt));
    site.write(logPath(host, SECOND), frames(5, 10 + extra, 'stored', writtenAt));
  }
  return site;
}

test.each(['local', 'remote'])('the steps lead from one %s volume to a diagnosis', (access) => {
  const site = overrunSite();
  const target = access === 'local' ? 'v/n2' : `n2:${site.at('v/n2')}`;

  const verdicts: string[] = [];
  let line = `plan-overrun ${target} ${METADATA} --batch-size 1`;
  while (!line.startsWith('diagnose') && verdicts.length < 10) {
    const { stdout } = site.run(line);
    verdicts.push(unwrapped(String(stdout.split('\n\n')[0])));

    const steps = commandsIn(stdout).filter((command) => !command.startsWith('restore'));
    expect(steps).toHaveLength(1);
    line = String(steps[0]);
    expect(stdout.endsWith(`${line}\n`)).toBe(true);
  }

  expect(verdicts).toEqual([
    'Found 2 overrun copies, but skipped them.',
    '6 copies compared with the sealed size: 2 overrun.',
    'Would truncate 1 copy (2 intact records); 1 overrun is left for the next batch; this is a dry run.',
    'Truncated 1 copy (2 intact records); 1 overrun is left for the next batch.',
    'Truncated 1 copy (2 intact records).',
  ]);
});

test('plan-overrun of one volume lists its overrun copies', () => {
  const site = overrunSite();
  const line = `plan-overrun v/n2 ${METADATA}`;
  expect(site.run(line).stdout.match(/^\S+(?= +overrun, skipped$)/gm)).toEqual([
    'orders-r0-s0/malachi@n2',
    'orders-r0-s1/malachi@n2',
  ]);
  expect(JSON.parse(site.run(`${line} --json`).stdout)).toMatchObject({
    skipped_overrun_copies: [{ segment: 'orders-r0-s0' }, { segment: 'orders-r0-s1' }],
  });
});

test('settle does not mention the dry run if there is nothing to settle', () => {
  const site = overrunSite();
  site.run(`settle v ${METADATA} --apply`);
  expect(site.run(`settle v ${METADATA}`).stdout).toMatch(/^Nothing to settle(?![^]*dry run)/i);
});

describe.each(['plan-overrun', 'settle'])('%s', (command) => {
  test('suggests a snapshot in the target, but does not use it', () => {
    const site = overrunSite();
    site.write('v/case.json', '{"args": []}');
    expect(site.run(`${command} v`).stderr).toMatch(/run malachi diagnose\n$/);

    site.write('v/topics.json', site.read('metadata.json'));
    const { status, stdout, stderr } = site.run(`${command} v`);
    expect([status, stdout]).toEqual([2, '']);
    expect(stderr).toMatch(/If it is current, add --metadata v\/topics\.json\n$/);

    site.write('v/old.json', site.read('metadata.json'));
    expect(site.run(`${command} v`).stderr).toContain('snapshots v/old.json and v/topics.json.');
  });

  test('leaves the next step to a refusal, and keeps the warning about a start', () => {
    const site = overrunSite(WRITTEN_AT + 300_000);
    const { stdout, stderr } = site.run(`${command} v/n2 ${METADATA} --partial`);
    expect(commandsIn(stdout)).toEqual([]);
    expect(stdout).toContain('Before you start a stopped node, run malachi diagnose');
    expect(commandsIn(stderr).slice(0, 2)).toEqual([
      `${command} v/n2 v/n1 v/n3 ${METADATA}`,
      'metadata --url http://n3:4041 --out metadata.json',
    ]);
  });
});

test('settle does not repeat a refusal that says to start no node', () => {
  const cwd = unpackVolumes('hot-backup-unlisted', tempDirectory());
  const { stdout, stderr } = malachi(['settle', 'n3'], { cwd });
  expect(stderr).toContain('Start no node, and check all volumes');
  expect(stdout).not.toMatch(/^( {2}malachi|Before you start) /m);
});

test('plan-overrun --apply points to settle', () => {
  const { status, stderr } = overrunSite().run('plan-overrun v --apply');
  expect([status, stderr]).toEqual([2, expect.stringContaining('run malachi settle')]);
});

test('settle --plan points to apply if it gets a cluster plan', () => {
  const site = overrunSite();
  site.run(`diagnose v ${METADATA} --plan-out plan.json`);
  const { status, stderr } = site.run('settle v --plan plan.json');
  expect([status, stderr]).toEqual([2, expect.stringContaining('"malachi apply plan.json"')]);
});

describe("a refusal that a producer's fast clock has caused", () => {
  const fastClock = () => overrunSite(WRITTEN_AT + 300_000);
  const HINT = "A producer's fast clock can also cause this. A peer's copy then confirms the seal";

  test('names that cause, and the peers clear it', () => {
    const site = fastClock();
    const { status, stderr } = site.run(`settle v/n2 ${METADATA} --partial`);
    expect([status, unwrapped(stderr)]).toEqual([4, expect.stringContaining(HINT)]);
    expect(site.run(`settle v ${METADATA}`).stdout).toMatch(/^Would truncate 2 copies/);
  });

  test.each([
    ['plan-overrun', '', /2 overrun/],
    ['settle', ' --apply --yes', /^orders-r0-s1\/malachi@n2 +would truncate/m],
  ])('%s first offers a dry run with the peers', (command, flags, verdict) => {
    const site = fastClock();
    const { stderr } = site.run(`${command} v/n2 ${METADATA} --partial${flags}`);

    const [first = ''] = commandsIn(stderr);
    expect(first).toBe(`${command} v/n2 v/n1 v/n3 ${METADATA}`);
    expect(site.run(first).stdout).toMatch(verdict);
  });

  test('does not ask the stopped node for a snapshot, in JSON or in the library', () => {
    const site = fastClock();
    const options = { targets: 'v/n2', metadata: 'metadata.json', partial: true };
    const results = [
      site.run(`settle v/n2 ${METADATA} --partial --json`),
      site.call('settle', options),
    ];
    for (const { stdout } of results) {
      expect(stdout).toContain(HINT);
      expect(new Set(stdout.match(/(?<=--url http:\/\/)\w+/g))).toEqual(new Set(['n3']));
    }
  });

  test('leads from a Raft state with that seal to the peers, and not to a salvage', () => {
    const cwd = tempDirectory();
    unpackVolumes('fast-producer', cwd);
    const run = (line: string) => malachi(line.split(' '), { cwd });
    const batch = run('plan-overrun v --json').stdout.replaceAll('confirmed_until', 'unconfirmed');
    writeFileSync(join(cwd, 'batch.json'), batch);

    const raft = '--ra-dir v/n1/ra --ra-dir v/n2/ra --ra-dir v/n3/ra';
    const [first = ''] = commandsIn(run(`settle v/n1 --plan batch.json ${raft}`).stderr);
    expect(first).toBe(`diagnose v/n1 ${raft}`);

    const [withPeers = ''] = commandsIn(run(first).stdout);
    expect(commandsIn(run(withPeers).stdout)).toEqual([expect.stringMatching(/^apply plan.json/)]);
  });

  test('does not suggest peers that were already read', () => {
    const site = fastClock();
    for (const host of site.hosts)
      site.write(logPath(host, SECOND), frames(5, 12, 'stored', WRITTEN_AT + 300_000));
    const { status, stderr } = site.run(`settle v ${METADATA}`);
    expect([status, stderr]).toEqual([4, expect.not.stringMatching(/fast\sclock/)]);
  });
});

describe('the advice of a refusal', () => {
  const refusingSite = () => overrunSite(WRITTEN_AT + 300_000);

  test('comes back from a host with the same commands', () => {
    const site = refusingSite();
    const commandsFor = (target: string) =>
      commandsIn(site.run(`settle ${target} ${METADATA} --partial`).stderr).slice(-3);

    const remote = `n2:${site.at('v/n2')}`;
    expect(commandsFor('v/n2')).toHaveLength(3);
    expect(commandsFor(remote)).toEqual(
      commandsFor('v/n2').map((line) => line.replace('v/n2', remote)),
    );
  });

  test('is no key of a result', () => {
    const site = refusingSite();
    const options = { targets: 'v/n2', metadata: 'metadata.json' };
    const results = [
      site.run(`plan-overrun v/n2 ${METADATA} --partial --json`),
      site.run(`settle v/n2 ${METADATA} --partial --json`),
      site.run(`settle n2:${site.at('v/n2')} ${METADATA} --partial --json`),
      site.run(`repair v/n2 ${METADATA} --segment orders-r0-s1 --json`),
      site.call('planOverrun', { ...options, partial: true }),
      site.call('settle', { ...options, partial: true }),
      site.call('repair', { ...options, segments: 'orders-r0-s1' }),
    ];
    for (const { stdout } of results) {
      expect(stdout).toContain('EMETADATA');
      expect(stdout).not.toContain('"advice"');
    }
  });
});

describe('the plan that follows a batch', () => {
  test.each(['batch.json', 'plan.json'])('does not take the name %s of the batch', (name) => {
    const site = overrunSite();
    site.write(name, site.run(`plan-overrun v ${METADATA} --json`).stdout);

    const { stdout } = site.run(`settle v --plan ${name} ${METADATA} --apply`);
    expect(site.run(String(commandsIn(stdout).at(-1))).status).toBe(0);
  });

  test('asks for the snapshot if only the batch has seals', () => {
    const site = overrunSite();
    site.saveBatch(`v ${METADATA}`);

    const diagnosis = String(
      commandsIn(site.run('settle v --plan batch.json --apply').stdout).at(-1),
    );
    expect(diagnosis).toBe('diagnose v --metadata FILE --plan-out plan.json');
    expect(site.run(diagnosis.replace('FILE', 'metadata.json')).status).toBe(0);
  });

  test('offers a free name if another file has that of the plan', () => {
    const site = overrunSite();
    site.write('plan.json', '{}');
    site.write('plan-2.json', '{}');

    const { status, stdout } = site.run(`diagnose v ${METADATA} --plan-out plan.json`);
    const [renamed = ''] = commandsIn(stdout);
    expect([status, renamed]).toEqual([4, `diagnose v ${METADATA} --plan-out plan-3.json`]);
    expect(site.run(renamed).stdout).toContain('malachi apply plan-3.json');
  });
});

test.each(['local', 'remote'])(
  'the diagnosis after a %s undo has the snapshot of the run',
  (access) => {
    const site = overrunSite();
    const targets = access === 'local' ? 'v' : site.remoteTargets;

    const [undo = ''] = commandsIn(site.run(`settle ${targets} ${METADATA} --apply`).stdout);
    const [diagnosis = ''] = commandsIn(site.run(undo).stdout);
    expect(diagnosis).toMatch(new RegExp(`^diagnose .* ${METADATA}$`));
    expect(site.run(diagnosis).stdout).toContain('overrun');
  },
);
