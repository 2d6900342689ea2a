/* With an old snapshot, live segments look like deleted ones. No advice may move them. */
import {
  copyFileSync,
  cpSync,
  readFileSync,
  readdirSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { ALL_OUTAGES, realOutages } from '../../helpers/advice/real-outages.js';
import { Outage } from '../../helpers/advice/unpacked-outage.js';
import { select } from '../../helpers/selection.js';

const outageOf = (name: string, hasRaft = false) => new Outage(name, hasRaft, '.');
const read = (outage: Outage, name: string): unknown =>
  JSON.parse(readFileSync(outage.path(name), 'utf8'));
const hostsOf = (outage: Outage): string =>
  readdirSync(outage.path('v'))
    .map((host) => `${host}:${outage.path(`v/${host}`)}`)
    .join(' ');

/** The copies with acknowledged records that any `mv` or `rm` in the output of `line` names. */
function endangeredBy(outage: Outage, line: string): string[] {
  const { acknowledged } = read(outage, 'expected.json') as { acknowledged: string[] };
  const { status, stdout, stderr } = outage.shell(line);
  expect([0, 1, 4], stderr).toContain(status);
  const commands = `${stdout}${stderr}`.match(/\b(mv|rm) [^&;"\n]*/g) ?? [];
  const copies = new Set(commands.flatMap((one) => one.match(/[\w./@-]+\/log\/[\w.-]+/g) ?? []));
  return [...copies].filter((copy) => {
    const directory = resolve(outage.cwd, copy);
    const files = readdirSync(directory).map((name) => readFileSync(resolve(directory, name)));
    return files.some((file) => acknowledged.some((value) => file.includes(value)));
  });
}

test.each(ALL_OUTAGES)('diagnose offers no move of acknowledged records in %s', (name) => {
  const outage = outageOf(name);
  expect(endangeredBy(outage, 'malachi diagnose v --metadata old.json --json')).toEqual([]);
});

const SOME = select(realOutages(), (name) => name === '100-0');
const COMMANDS = [
  'diagnose --steps',
  'diagnose --plan-out plan.json',
  'plan-overrun',
  'settle --all',
];

test.each(select(ALL_OUTAGES, (name) => ['208-1', '310-0'].includes(name)))(
  'diagnose offers no such move if only one node of %s is read, or one is lost',
  (name) => {
    const outage = outageOf(name);
    const [first, ...others] = readdirSync(outage.path('v'));
    const survivors = others.map((host) => `v/${host}`).join(' ');
    const lost = others.length > 0 ? [`${survivors} --without malachi@${first}`] : [];
    for (const targets of [`v/${first}`, ...lost]) {
      const line = `malachi diagnose ${targets} --metadata old.json --json`;
      expect(endangeredBy(outage, line), line).toEqual([]);
    }
  },
);

function expectNoMoves(outage: Outage, targets: string): void {
  for (const command of COMMANDS) {
    const line = `malachi ${command} ${targets} --metadata old.json`;
    expect(endangeredBy(outage, line), line).toEqual([]);
  }
}

test.each(SOME)('no other command offers such a move in %s', (name) => {
  expectNoMoves(outageOf(name), 'v');
});

test('no command offers such a move through hosts', () => {
  const outage = outageOf('100-0');
  expectNoMoves(outage, hostsOf(outage));
});

test.each(['local', 'hosts'])(
  'a refresh of the snapshot leads to a healthy cluster: %s',
  (access) => {
    const outage = outageOf('100-0');
    const targets = access === 'local' ? 'v' : hostsOf(outage);
    const { next = [] } = outage.run(`malachi diagnose ${targets} --metadata old.json`);
    expect(next.filter((one) => one.data_loss)).toEqual([]);
    const [fetch, diagnosis = ''] = next[0]?.command.split(' && ') ?? [];
    expect(fetch).toMatch(/^malachi metadata --url \S+ --out old\.json$/);
    copyFileSync(outage.path('current.json'), outage.path('old.json'));
    expect([outage.follow(diagnosis), outage.records.missing]).toEqual([0, 0]);
  },
);

test('a snapshot that lacks a topic gets no move if the Raft state lists the topic', () => {
  const outage = outageOf('100-0', true);
  const snapshot = read(outage, 'current.json') as { topics: unknown[] };
  const topics = snapshot.topics.slice(1);
  writeFileSync(outage.path('old.json'), JSON.stringify({ ...snapshot, topics }));
  const line = 'malachi diagnose v --metadata old.json';
  expect(endangeredBy(outage, `${line} --json`)).toEqual([]);
  expect([outage.follow(line), outage.records.missing]).toEqual([0, 0]);
});

test('an old backup of the Raft state gets no move', () => {
  const outage = new Outage('failover-seal', true, 'salvage');
  const backups = readdirSync(outage.path('backup')).map((host) => {
    renameSync(outage.path(`v/${host}/ra`), outage.path(`ra-of-${host}`));
    return `--ra-dir backup/${host}`;
  });
  expect(endangeredBy(outage, `malachi diagnose v ${backups.join(' ')} --json`)).toEqual([]);
});

test('the leftovers of expired ranges can be moved aside although a node is lost', () => {
  const outage = new Outage('expired-while-down', false, 'expired-ranges');
  const line = 'malachi diagnose v/n2 v/n3 --metadata current.json --without malachi@n1';
  const [move = ''] = (outage.run(line).next ?? []).flatMap(({ command }) =>
    command.includes(' mv ') ? command : [],
  );
  expect(move.match(/(?<=\/log\/)\S+/g)).toEqual(['again2-r0-s0', 'idle0-r0-s0', 'idle2-r0-s0']);
  expect(outage.shell(move).stdout).toContain('Healthy');
});

test('a deleted topic can still be moved aside, once the snapshot is current', () => {
  const outage = outageOf('100-0');
  for (const host of ['n1', 'n2', 'n3'])
    cpSync(outage.path(`v/${host}/log/bills-r0-s4`), outage.path(`v/${host}/log/gone-r0-s4`), {
      recursive: true,
    });
  const movesOf = (snapshot: string) =>
    outage
      .run(`malachi diagnose v --metadata ${snapshot}`)
      .next?.flatMap(({ command }) => (command.includes(' mv ') ? command : []));
  expect(movesOf('old.json')).toEqual([]);
  const [move = ''] = movesOf('current.json') ?? [];
  expect(move.match(/(?<=\/log\/)\S+/g)).toEqual(['gone-r0-s4', 'gone-r0-s4', 'gone-r0-s4']);
  expect([outage.follow(move), outage.records.missing]).toEqual([0, 0]);
});
