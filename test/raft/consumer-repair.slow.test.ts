import { cpSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { schemaViolations } from '../helpers/cli/schema.js';
import { suggestedCommands } from '../helpers/cli/shell.js';
import { realCluster } from '../helpers/raft/consumers.js';
import { VOLUMES, flip } from '../helpers/raft/volumes.js';

const SEGMENT = 'orders-r0-s5';
const FILE = `${SEGMENT}/00000000000000000150.log`;
const GAP = { group: 'workers', topic: 'orders', range: 0, segment: SEGMENT, committed: 177 };
const SENTENCE = /Consumer group\s+\S*workers\S*\s+has committed offset 177/;
/** The size of offsets 150 to 171. */
const INTACT_BYTES = 1565;
const PLACEHOLDER_BYTES = 61;

type Damage = (log: string) => void;
const unchanged: Damage = () => undefined;
const emptied: Damage = (log) => truncateSync(`${log}/${FILE}`, 0);
const removed: Damage = (log) => rmSync(`${log}/${SEGMENT}`, { recursive: true });
const torn: Damage = (log) => truncateSync(`${log}/${FILE}`, 1000);

function damaged(name: string, damages: readonly Damage[]) {
  const cluster = realCluster(name);
  damages.forEach((damage, n) => damage(cluster.at(`n${n + 1}/log`)));
  return cluster;
}

describe.each<[string, string, Damage[], number]>([
  ['corrupt tails', 'group-tail', [], 172],
  ['short copies', 'group-allshort', [], 172],
  ['empty copies', 'short', [emptied, emptied, emptied], 150],
  ['missing copies', 'short', [removed, removed, removed], 150],
  ['different damage on each copy', 'group-allshort', [removed, unchanged, torn], 172],
])('%s', (_, name, damages, end) => {
  const expectPadded = ({ versionsOf, diagnose }: ReturnType<typeof damaged>): void => {
    const bytes = (end === 150 ? 0 : INTACT_BYTES) + (177 - end) * PLACEHOLDER_BYTES;
    expect([...versionsOf(FILE)].map((hex) => hex.length / 2)).toEqual([bytes]);
    expect(diagnose()).toMatchObject({ status: 0, consumer_groups: [], steps: [] });
  };

  test('the printed steps pad every copy to the committed offset', () => {
    const cluster = damaged(name, damages);
    const diagnosis = cluster.diagnose();
    expect(diagnosis).toMatchObject({ status: 1, summary: { lost_records: 177 - end } });
    expect(diagnosis.consumer_groups).toEqual([{ ...GAP, end }]);
    expect(diagnosis.kinds.slice(-4)).toEqual(['fill', 'diagnose', 'start', 'check']);
    cluster.follow(diagnosis);
    expectPadded(cluster);
  });

  test('repair pads only with --fill-lost, and restore undoes it', () => {
    const cluster = damaged(name, damages);
    const plain = cluster.run('repair --apply --json');
    expect(plain.status).toBe(1);
    expect(schemaViolations(plain.stdout)).toEqual([]);
    expect(cluster.diagnose().consumer_groups).toEqual([{ ...GAP, end }]);
    const before = cluster.logs();
    const { status, stdout } = cluster.run('repair --fill-lost --apply');
    expect(status).toBe(0);
    expectPadded(cluster);
    const undo = suggestedCommands(stdout).find((line) => line.startsWith('malachi restore'));
    expect(cluster.shell(String(undo)).status).toBe(0);
    expect(cluster.logs()).toEqual(before);
  });
});

test.each([
  ['local', 'group-tail', []],
  ['remote', 'group-tail', []],
  ['remote', 'group-allshort', []],
  ['remote', 'short', [removed, emptied, removed]],
])('a %s plan for %s writes the same bytes as repair, and can be undone', (file, name, damages) => {
  const cluster = damaged(name, damages);
  const original = cluster.logs();
  const run = (line: string) => cluster.run(line, file);
  const open = cluster.diagnose('--plan-out plan.json', file);
  expect(open).toMatchObject({ status: 1, consumer_groups: [GAP], kinds: ['fill'] });
  expect(run('apply plan.json').stdout).toMatch(/workers.*would\s+skip/s);
  expect(run(`diagnose --plan-out plan.json --fill-lost ${SEGMENT}`).stdout).toMatch(SENTENCE);
  expect(schemaViolations(readFileSync(cluster.at('plan.json'), 'utf8'))).toEqual([]);
  expect(run('apply plan.json').stdout).toMatch(/workers.*The plan extends/s);
  const applied = run('apply plan.json --apply --yes --json');
  expect(applied.status).toBe(0);
  expect(schemaViolations(applied.stdout)).toEqual([]);
  const planned = cluster.versionsOf(FILE);
  expect(run('restore plan.json --apply').status).toBe(0);
  expect(cluster.logs()).toEqual(original);
  expect(cluster.run('repair --fill-lost --apply').status).toBe(0);
  expect(cluster.versionsOf(FILE)).toEqual(planned);
});

test('reports no group if another replica has the records', () => {
  const diagnosis = realCluster('short').diagnose();
  expect(diagnosis).toMatchObject({ consumer_groups: [], kinds: ['repair', 'start', 'check'] });
});

test('concludes nothing while an unavailable replica may have the records', () => {
  const { shell, logs } = realCluster('group-allshort');
  const before = logs();
  const nodes = '--node malachi@n1=n1/log --node malachi@n2=n2/log';
  expect(shell(`malachi diagnose ${nodes}`).stdout).not.toMatch(SENTENCE);
  shell(`malachi repair ${nodes} --fill-lost --apply`);
  expect(logs()).toEqual(before);
  expect(shell(`malachi diagnose ${nodes} --without malachi@n3`).stdout).toMatch(SENTENCE);
});

test('prefers real records from a donor or a reconstruction to padding', () => {
  const intact = readFileSync(realCluster('short').at(`n1/log/${FILE}`));
  const expected = new Set([intact.toString('hex')]);
  const short = realCluster('group-allshort');
  cpSync(short.at(`n1/log/${SEGMENT}`), short.at(`backup/${SEGMENT}`), { recursive: true });
  writeFileSync(short.at(`backup/${FILE}`), intact);
  expect(short.diagnose('--plan-out plan.json --donor backup', 'remote').consumer_groups).toEqual(
    [],
  );
  expect(short.run('repair --fill-lost --apply').status).toBe(0);
  expect(short.run('repair --donor backup --apply').status).toBe(0);
  expect(short.versionsOf(FILE)).toEqual(expected);

  const rotten = realCluster('short');
  const flipped = Buffer.from(intact);
  flipped.writeUInt8(flipped.readUInt8(intact.length - 20) ^ 1, intact.length - 20);
  for (const volume of VOLUMES) writeFileSync(rotten.at(`${volume}/log/${FILE}`), flipped);
  expect(rotten.run('repair --heal-bits --fill-lost --apply').status).toBe(0);
  expect(rotten.versionsOf(FILE)).toEqual(expected);
});

test('fills a hole and pads the end in one repair', () => {
  const hole: Damage = (log) => flip(`${log}/${FILE}`, 500);
  const { run, diagnose } = damaged('group-allshort', [hole, hole, hole]);
  expect(diagnose().summary.lost_records).toBe(6);
  expect(run('repair --fill-lost --apply').status).toBe(0);
  expect(diagnose().status).toBe(0);
});

test('still reports the corrupt tail that padding replaces', () => {
  const { stdout } = realCluster('group-tail').run('repair --fill-lost');
  expect(stdout.replace(/\s+/g, ' ')).toContain(
    'truncates 378 bytes of corrupt data after the last intact record, from offset 172',
  );
});

test('a saved metadata file and a single segment give the same result', () => {
  const { shell, diagnose, explain, at } = realCluster('group-allshort');
  const expected = [{ ...GAP, end: 172 }];
  shell('malachi metadata --ra-dir n1/ra --ra-dir n2/ra --ra-dir n3/ra --out saved.json');
  for (const volume of VOLUMES) rmSync(at(`${volume}/ra`), { recursive: true });
  expect(diagnose('--metadata saved.json').consumer_groups).toEqual(expected);
  expect(explain(SEGMENT, '--metadata saved.json').consumer_groups).toEqual(expected);
  expect(explain('bills-r0-s5', '--metadata saved.json').consumer_groups).toEqual([]);
});

test('on running nodes, only copies that were read after the metadata prove a loss', () => {
  const { diagnose } = realCluster('group-allshort');
  const local = diagnose('--running');
  expect(local).toMatchObject({ status: 1, consumer_groups: [GAP] });
  expect(local.kinds).toContain('stop');
  expect(diagnose('--running', 'remote')).toMatchObject({ status: 0, consumer_groups: [] });
});

test('the text, HTML and Markdown reports list the group', () => {
  const { run, at } = realCluster('group-allshort');
  expect(run('diagnose').stdout).toMatch(SENTENCE);
  expect(run('repair').stdout).toMatch(SENTENCE);
  expect(run('report --format markdown --out -').stdout).toMatch(SENTENCE);
  expect(run('report --out report.html').status).toBe(1);
  expect(readFileSync(at('report.html'), 'utf8')).toMatch(SENTENCE);
});
