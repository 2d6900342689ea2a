/* The command that an undo prints returns the removed records, after their sources are gone. */
import { expect, test } from 'vitest';
import type { CliResult } from '../../helpers/cli/standby.js';
import { copyVolume } from '../../helpers/disk/volumes.js';
import { entriesOf, filesIn, printedRun } from '../../helpers/gate/backups.js';
import { corrupt, FRAME_BYTES, frames, type Segment } from '../../helpers/gate/metadata.js';
import {
  copyPath,
  LOCAL,
  logPath,
  METADATA,
  outputOf,
  QUARANTINE,
  REMOTE,
  Site,
} from '../../helpers/gate/site.js';

const FIRST: Segment = { seq: 0, start: 0, length: 5 };
const SECOND: Segment = { seq: 1, start: 5, length: 5 };
const ACTIVE: Segment = { seq: 2, start: 10, length: null };
const SEGMENTS = [FIRST, SECOND, ACTIVE];

const intact = ({ start }: Segment): Buffer => frames(start, start + 5);

function cluster(hosts?: string[]): Site {
  const site = new Site(hosts);
  for (const host of site.hosts) {
    for (const segment of SEGMENTS) site.write(logPath(host, segment), intact(segment));
  }
  site.writeRaft(SEGMENTS);
  return site;
}

function change(site: Site, line: string) {
  const result = site.run(`${line} --apply --yes --json`);
  const run = printedRun(result.stdout);
  if (!run) throw new Error(outputOf(result));
  return run;
}

function putBackOf(site: Site, undo: string): string[] {
  const result = site.run(`${undo} --json`);
  expect(result.status, outputOf(result)).toBe(0);
  return (JSON.parse(result.stdout) as { put_back: string[] }).put_back;
}

/** Returns the result of the last command. */
function follow(site: Site, lines: readonly string[]): CliResult {
  const isOwn = (line: string) => line.startsWith('malachi ');
  for (const line of lines.filter((one) => !isOwn(one))) site.shell(line);
  const results = lines.filter(isOwn).map((line) => site.run(line.slice('malachi '.length)));
  return results.at(-1) as CliResult;
}

function losePeers(site: Site, ...segments: Segment[]): void {
  for (const segment of segments) {
    for (const host of ['n2', 'n3']) site.remove(copyPath(host, segment));
  }
}

/** Two segments of n1 were repaired, and have no other source. */
function repairedTwo(site = cluster(), options = '') {
  site.remove(copyPath('n1', FIRST));
  site.write(logPath('n1', ACTIVE), corrupt(intact(ACTIVE)));
  const run = change(site, `repair ${LOCAL}${options}`);
  losePeers(site, FIRST, ACTIVE);
  return { site, ...run };
}

function expectIntact(site: Site, result: CliResult, ...segments: Segment[]): void {
  expect(result.status, outputOf(result)).toBe(0);
  expect(segments.map((segment) => site.read(logPath('n1', segment)))).toEqual(
    segments.map(intact),
  );
}

const JUNK = Buffer.from('seven X');

test.each<[string, Segment, (log: Buffer) => Buffer]>([
  ['a corrupt first record', ACTIVE, (log) => log.fill('X', 20, 21)],
  [
    'two corrupt records',
    ACTIVE,
    (log) => log.fill('X', 20, 21).fill('X', 2 * FRAME_BYTES + 20, 2 * FRAME_BYTES + 21),
  ],
  [
    'inserted bytes before a corrupt record',
    ACTIVE,
    (log) =>
      Buffer.concat([
        log.subarray(0, FRAME_BYTES),
        JUNK,
        log.subarray(FRAME_BYTES).fill('X', 2 * FRAME_BYTES + 20, 2 * FRAME_BYTES + 21),
      ]),
  ],
  ['a truncation in the first record', FIRST, (log) => log.subarray(0, 20)],
])('returns the records of a copy with %s', (_, segment, damage) => {
  const site = cluster();
  site.write(logPath('n1', segment), damage(intact(segment)));
  const { undo } = change(site, `repair ${LOCAL}`);
  losePeers(site, segment);

  expectIntact(site, follow(site, putBackOf(site, undo)), segment);
});

test.each<[string, (site: Site) => void]>([
  ['created', (site) => site.remove(copyPath('n1', FIRST))],
  ['replaced', (site) => site.write(logPath('n1', FIRST), corrupt(intact(FIRST)))],
  [
    'extended',
    (site) => site.write(logPath('n1', FIRST), intact(FIRST).subarray(0, 2 * FRAME_BYTES + 20)),
  ],
])('returns the records of a file that a killed plan had not yet %s', (_, damage) => {
  const site = cluster();
  damage(site);
  site.run(`diagnose ${LOCAL} --plan-out plan.json`);
  site.interrupt(`apply plan.json ${LOCAL} --apply --yes`, 'REPAIRING');
  losePeers(site, FIRST);

  expectIntact(site, follow(site, putBackOf(site, `restore ${QUARANTINE} --apply`)), FIRST);
});

test('names the run, uses its quarantine, and repeats the donor in its next step', () => {
  const { site, id, undo } = repairedTwo(cluster(), ' --quarantine backups');
  const donor = `--donor ${site.at('backups')}:${id}`;

  const lines = putBackOf(site, undo);
  const result = follow(site, lines);
  const next = /malachi (diagnose .*)/.exec(result.stdout)?.[1];

  expect([lines, next]).toEqual([[expect.stringContaining(donor)], expect.stringContaining(donor)]);
  expectIntact(site, result, FIRST, ACTIVE);
  expect([filesIn(site, QUARANTINE), site.run(String(next)).status]).toEqual([[], 0]);
});

test('changes no other segment, and ignores the records that another undo has removed', () => {
  const site = cluster();
  site.remove(copyPath('n1', SECOND));
  site.run(change(site, `repair ${LOCAL}`).undo);
  const { undo } = repairedTwo(site, ' --segment orders-r0-s0 --segment orders-r0-s2');

  const result = follow(site, putBackOf(site, undo));

  expectIntact(site, result, FIRST, ACTIVE);
  expect(filesIn(site, copyPath('n1', SECOND))).toEqual([]);
});

test('--segment narrows the donor of a run, whose quarantine can be a bare name', () => {
  const { site, id, undo } = repairedTwo();
  site.run(undo);

  const result = site.run(
    `repair ${LOCAL} --donor ${QUARANTINE}:${id} --segment orders-r0-s2 --apply`,
  );

  expectIntact(site, result, ACTIVE);
  expect(filesIn(site, copyPath('n1', FIRST))).toEqual([]);
});

test('refuses the donor of a run that was not undone', () => {
  const { site, id } = repairedTwo();

  const { status, stderr } = site.run(`repair ${LOCAL} --donor ${QUARANTINE}:${id} --apply`);

  expect([status, stderr]).toEqual([2, expect.stringMatching(/expected a run whose\s+undo/)]);
});

test('reports an unreadable entry, and returns the records of the others', () => {
  const { site, undo } = repairedTwo();
  const lines = putBackOf(site, undo);
  site.write(`${String(entriesOf(site)[0])}/manifest.json`, '{');

  const result = follow(site, lines);

  expect([result.status, site.read(logPath('n1', ACTIVE))]).toEqual([2, intact(ACTIVE)]);
});

test('reports a segment that has expired since, and returns the records of the others', () => {
  const { site, undo } = repairedTwo();
  const lines = putBackOf(site, undo);
  site.writeMetadata([SECOND, ACTIVE]);

  const result = follow(site, [`${String(lines[0])} --metadata metadata.json`]);

  expect(result.stderr).toMatch(/not\s+put\s+back/);
  expect([result.status, site.read(logPath('n1', ACTIVE))]).toEqual([2, intact(ACTIVE)]);
});

test('creates each deleted copy in its former shard', () => {
  const site = cluster(['n1']);
  const inShard = (segment: Segment, shard: number) =>
    logPath('n1', segment).replace('log/', `log/shard_${shard}/`);
  site.move(copyPath('n1', FIRST), 'backup/orders-r0-s0');
  site.move(copyPath('n1', SECOND), 'backup/orders-r0-s1');
  site.remove(copyPath('n1', ACTIVE));
  for (const shard of [0, 1])
    site.write(`v/n1/log/shard_${shard}/other${shard}-r0-s0/${'0'.repeat(20)}.log`, '');
  const segments = '--segment orders-r0-s0 --segment orders-r0-s1';
  const { undo } = change(site, `repair ${LOCAL} --donor backup ${segments} --shard 1`);
  site.remove('backup');

  const result = follow(site, putBackOf(site, undo));

  expect(result.status, outputOf(result)).toBe(0);
  expect([site.read(inShard(FIRST, 1)), site.read(inShard(SECOND, 1))]).toEqual([
    intact(FIRST),
    intact(SECOND),
  ]);
});

test.each([['n1'], ['n1', 'n2', 'n3']])(
  'returns the records to the hosts %s %s %s, with their quarantine',
  (...hosts) => {
    const site = cluster(hosts);
    for (const segment of [FIRST, ACTIVE]) {
      site.write(logPath('n1', segment).replace('v/n1/log', 'donor'), intact(segment));
      for (const host of hosts) site.write(logPath(host, segment), corrupt(intact(segment)));
    }
    site.run(`diagnose ${REMOTE} --donor donor --plan-out plan.json`);
    const { undo } = change(site, `apply plan.json ${REMOTE} --quarantine backups`);
    site.remove('donor');

    const result = follow(site, putBackOf(site, undo));

    expectIntact(site, result, FIRST, ACTIVE);
    expect(entriesOf(site).filter((entry) => !entry.includes('/backups/'))).toEqual([]);
  },
);

test('returns the last copy of the oldest segment to a host, with only a snapshot', () => {
  const site = cluster();
  for (const host of site.hosts) site.remove(site.raDir(host));
  site.writeMetadata(SEGMENTS);
  site.remove(copyPath('n1', FIRST));
  site.write(logPath('n1', SECOND), corrupt(intact(SECOND)));
  site.run(`diagnose ${REMOTE} ${METADATA} --plan-out plan.json`);
  const { id } = change(site, `apply plan.json ${REMOTE}`);
  losePeers(site, FIRST, SECOND);

  expectIntact(
    site,
    follow(site, putBackOf(site, `restore ${REMOTE} --run ${id} --apply`)),
    FIRST,
    SECOND,
  );
});

test('returns only its own part of a run that was undone in two parts', () => {
  const site = cluster();
  for (const segment of SEGMENTS) site.remove(copyPath('n1', segment));
  change(site, `repair ${LOCAL}`);
  const [first, ...others] = entriesOf(site);
  site.run(`restore ${String(first)} --apply`);

  const result = follow(site, putBackOf(site, `restore ${others.join(' ')} --apply`));

  expectIntact(site, result, SECOND, ACTIVE);
  expect(filesIn(site, copyPath('n1', FIRST))).toEqual([]);
});

test('ignores an unreadable entry that is older than the run', () => {
  const { site, undo } = repairedTwo();
  const lines = putBackOf(site, undo);
  const older = `${QUARANTINE}/malachi@n1.orders-r0-s0.0-0.20200101T000000.000Z`;
  site.write(`${older}/manifest.json`, '{');
  site.write(`${older}/${'0'.repeat(20)}.log.00-1`, 'M');

  expectIntact(site, follow(site, lines), FIRST, ACTIVE);
});

test('the commands that the undo of a rehearsal prints never name MALACHI_CLUSTER', () => {
  const site = cluster();
  site.remove(copyPath('n1', FIRST));
  copyVolume(site.at('v'), site.at('clone'));
  const { id, undo } = change(site, 'repair clone --quarantine rehearsal');
  change(site, `repair ${LOCAL}`);
  site.variables['MALACHI_CLUSTER'] = 'local.json';
  const followRestore = ({ stdout, stderr }: CliResult) =>
    site.run(String(/malachi (restore .*--apply)/.exec(stdout + stderr)?.[1]));
  const cloned = () => filesIn(site, copyPath('n1', FIRST).replace('v/', 'clone/'));

  const applied = followRestore(site.run(`restore rehearsal --run ${id}`));
  expectIntact(site, applied, FIRST);
  expect(cloned()).toEqual([]);

  follow(site, putBackOf(site, undo));
  const newerFirst = followRestore(site.run(undo));
  expectIntact(site, newerFirst, FIRST);
  expect(cloned()).toEqual([]);
});

test('returns only its own part of a run that was undone node by node', () => {
  const site = cluster();
  site.remove(copyPath('n2', FIRST));
  for (const segment of [SECOND, ACTIVE]) site.remove(copyPath('n1', segment));
  const { id } = change(site, `repair ${LOCAL}`);
  site.run(`restore v/n2 --run ${id} --apply`);

  const { stdout } = site.run(`restore v/n1 --run ${id} --apply --json`);
  const [line = ''] = (JSON.parse(stdout) as { put_back: string[] }).put_back;

  expectIntact(site, follow(site, [line.replace('v/n1', 'v')]), SECOND, ACTIVE);
  expect(filesIn(site, copyPath('n2', FIRST))).toEqual([]);
});

test('a second undo prints the command again for a copy that it has taken further back', () => {
  const site = cluster();
  site.write(logPath('n1', ACTIVE), intact(ACTIVE).subarray(0, 2 * FRAME_BYTES + 20));
  change(site, 'recover v/n1');
  change(site, `repair ${LOCAL}`);
  const undo = `restore ${QUARANTINE} --apply`;

  const [first, second] = [putBackOf(site, undo), putBackOf(site, undo)];

  expect([second, first]).toEqual([first, [expect.stringContaining('--donor')]]);
});
