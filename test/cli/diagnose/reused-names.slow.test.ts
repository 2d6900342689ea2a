/* Real clusters in which a range expired and began again while n3 was down. */
import { cpSync, existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { MIN_FRAME_BYTES, encodeFrame } from '../../../src/format/frame/frame.js';
import { Console } from '../../helpers/advice/console.js';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

interface Result {
  readonly status: number;
  readonly next?: readonly { readonly command: string; readonly data_loss: boolean }[];
  readonly steps: readonly {
    readonly kind: string;
    readonly what: string;
    readonly commands: string[];
  }[];
  readonly summary: { readonly lost_records: number };
}

const PLAN = 'malachi diagnose v --plan-out plan.json';
const SALVAGE = `${PLAN} --salvage-raft`;
const OLD_COPY = 'v/n3/log/rolled-r0-s0';

const shell = new Console();
afterAll(() => shell.close());

class Outage {
  readonly cwd = tempDirectory();

  constructor(name: string, hasRaft: boolean) {
    unpackOutage(`reused-and-fenced/${name}`, this.cwd, hasRaft);
  }

  path(path: string): string {
    return join(this.cwd, path);
  }

  run(line: string): Result {
    const { status, stdout } = shell.runAny(`${line.replaceAll(' --json', '')} --json`, this.cwd);
    return { ...(JSON.parse(stdout.slice(stdout.lastIndexOf('\n{') + 1)) as Result), status };
  }

  /** Follows the first advice, and returns the last exit code. */
  follow(line: string, left = 6): number {
    const { status, next: [first] = [] } = this.run(line);
    return first && status !== 0 && left > 0 ? this.follow(first.command, left - 1) : status;
  }

  files(directory: string): Record<string, Buffer> {
    const names = readdirSync(this.path(directory));
    return Object.fromEntries(
      names.map((name) => [name, readFileSync(this.path(join(directory, name)))]),
    );
  }

  /** The numbers of acknowledged records that no log directory has, and of expired records that one has. */
  get records() {
    const stored = Buffer.concat(
      readdirSync(this.path('v'), { recursive: true, encoding: 'utf8' })
        .filter((path) => /^n\d\/log\/[^/.]+\/\d+\.log$/.test(path))
        .map((path) => readFileSync(this.path(join('v', path)))),
    );
    const { acknowledged, expired } = JSON.parse(
      readFileSync(this.path('expected.json'), 'utf8'),
    ) as Record<'acknowledged' | 'expired', string[]>;
    return {
      missing: acknowledged.filter((value) => !stored.includes(value)).length,
      expired: expired.filter((value) => stored.includes(value)).length,
    };
  }

  /** Replaces a copy with records of the given time. */
  rewrite(directory: string, start: number, end: number, timestamp: bigint): void {
    for (const name of readdirSync(this.path(directory))) rmSync(this.path(join(directory, name)));
    const frames = Array.from({ length: end - start }, (_, n) =>
      encodeFrame({
        offset: BigInt(start + n),
        timestamp,
        key: null,
        value: Buffer.from('other'),
        headers: [],
      }),
    );
    writeFileSync(this.path(join(directory, logName(start))), Buffer.concat(frames));
  }
}

const ONLY_LIVE = { missing: 0, expired: 0 };

test.each([
  ['the Raft state', true, '', false],
  ['the Raft state and a snapshot', true, ' --metadata current.json', false],
  ['a snapshot', false, ' --metadata current.json', true],
])(
  'with %s, a plan removes an old copy outside the replica set, and its undo is exact',
  (_, hasRaft, options, isLossy) => {
    const outage = new Outage('adopted-leftover', hasRaft);
    const before = outage.files(OLD_COPY);
    const { status, next = [] } = outage.run(PLAN + options);
    expect([status, next[0]?.data_loss]).toEqual([1, isLossy]);
    expect(existsSync(outage.path('plan.json.discarded'))).toBe(isLossy);
    expect(outage.run(String(next[0]?.command)).status).toBe(0);
    expect([existsSync(outage.path(OLD_COPY)), outage.records]).toEqual([false, ONLY_LIVE]);
    expect(outage.run('malachi restore plan.json v --apply --yes').status).toBe(0);
    expect(outage.files(OLD_COPY)).toEqual(before);
  },
);

test('a plan removes that copy on a remote host too, and its undo is exact', () => {
  const outage = new Outage('adopted-leftover', true);
  const before = outage.files(OLD_COPY);
  const hosts = ['n1', 'n2', 'n3'].map((host) => `${host}:${outage.path(`v/${host}`)}`).join(' ');
  expect(outage.run(`malachi diagnose ${hosts} --plan-out plan.json`).next?.[0]?.data_loss).toBe(
    false,
  );
  expect(outage.run(`malachi apply plan.json ${hosts} --apply --yes`).status).toBe(0);
  expect([existsSync(outage.path(OLD_COPY)), outage.records]).toEqual([false, ONLY_LIVE]);
  expect(outage.run(`malachi restore plan.json ${hosts} --apply --yes`).status).toBe(0);
  expect(outage.files(OLD_COPY)).toEqual(before);
});

test('without a plan, the steps move that copy, and the cluster is then healthy', () => {
  const outage = new Outage('adopted-leftover', true);
  const [step] = outage.run('malachi diagnose v').steps;
  expect(step?.what).toMatch(/^Move the expired copies of rolled-r0-s0 on malachi@n3/);
  for (const command of step?.commands ?? []) shell.runAny(command, outage.cwd);
  expect([outage.run('malachi diagnose v').status, outage.records]).toEqual([0, ONLY_LIVE]);
});

test('a copy outside the replica set that is newer than the replicas is a conflict', () => {
  const outage = new Outage('adopted-leftover', true);
  outage.rewrite(OLD_COPY, 0, 5, 2n ** 42n);
  const { next = [] } = outage.run(PLAN);
  expect(next[0]).toMatchObject({
    command: expect.stringContaining('--prefer') as unknown,
    data_loss: true,
  });
  expect([outage.follow(PLAN), existsSync(outage.path(OLD_COPY))]).toEqual([0, false]);
  expect(outage.records).toEqual(ONLY_LIVE);
});

test('a stray copy of the live history needs no action', () => {
  const outage = new Outage('adopted-leftover', true);
  rmSync(outage.path(OLD_COPY), { recursive: true });
  cpSync(outage.path('v/n2/log/rolled-r0-s0'), outage.path(OLD_COPY), { recursive: true });
  expect(outage.run('malachi diagnose v').status).toBe(0);
});

test('settle truncates an overrun beside an old copy, and leaves that copy alone', () => {
  const outage = new Outage('adopted-leftover', true);
  const [log, before] = [
    outage.path(`v/n1/log/rolled-r0-s0/${logName(0)}`),
    outage.files(OLD_COPY),
  ];
  const sealed = readFileSync(log);
  const excess = encodeFrame({
    offset: 3n,
    timestamp: 1n,
    key: null,
    value: Buffer.from('v'),
    headers: [],
  });
  writeFileSync(log, Buffer.concat([sealed, excess]));
  expect(outage.run('malachi settle v --all --apply --yes').status).toBe(0);
  expect([readFileSync(log), outage.files(OLD_COPY)]).toEqual([sealed, before]);
});

test.each(['leftover-first', 'only-leftover-offered', 'later-leftover'])(
  'the first advice of a salvage keeps only the live records of %s',
  (name) => {
    const outage = new Outage(name, false);
    expect([outage.follow(SALVAGE), outage.records]).toEqual([0, ONLY_LIVE]);
  },
);

test('a later leftover does not count as a loss', () => {
  expect(new Outage('later-leftover', false).run(SALVAGE).summary.lost_records).toBe(0);
});

test('a leftover that starts before the live segment does not shorten its predecessor', () => {
  const outage = new Outage('only-leftover-offered', false);
  outage.rewrite('v/n3/log/rolled-r0-s1', 2, 9, 1n);
  expect([outage.follow(SALVAGE), outage.records]).toEqual([0, ONLY_LIVE]);
});

test('a salvage accepts --prefer for the history of a minority', () => {
  const outage = new Outage('only-leftover-offered', false);
  const own = outage.files(OLD_COPY)[logName(0)];
  expect(outage.follow(`${SALVAGE} --prefer rolled-r0-s0=malachi@n3`)).toBe(0);
  const kept = readFileSync(outage.path(`v/n1/log/rolled-r0-s0/${logName(0)}`));
  expect(own?.subarray(0, kept.length)).toEqual(kept);
});

/** Without n2's copies, the live history of n1 and the expired one of n3 have one copy each. */
function tied(name: string): Outage {
  const outage = new Outage(name, false);
  for (const entry of readdirSync(outage.path('v/n2/log')))
    rmSync(outage.path(`v/n2/log/${entry}`), { recursive: true });
  return outage;
}

test.each([
  ['a sealed', 'n1', 'only-leftover-offered', 'rolled-r0-s0'],
  ['a sealed', 'n3', 'only-leftover-offered', 'rolled-r0-s0'],
  ['an active', 'n1', 'leftover-first', 'same-r0-s0'],
  ['an active', 'n3', 'leftover-first', 'same-r0-s0'],
])('in a tie of %s segment, the offer for %s keeps that history', (_, node, name, segment) => {
  const outage = tied(name);
  const logOn = (host: string) => outage.files(`v/${host}/log/${segment}`)[logName(0)];
  const chosen = logOn(node);
  const offer = outage
    .run(SALVAGE)
    .next?.find(({ command }) => command.includes(`--prefer ${segment}=malachi@${node}`));
  expect(offer?.data_loss).toBe(true);
  expect(outage.follow(String(offer?.command))).toBe(0);
  expect(['n1', 'n3'].map(logOn)).toEqual([chosen, chosen]);
  const saved = readFileSync(outage.path('plan.json.discarded'), 'utf8').trim().split('\n');
  expect(outage.records.missing).toBe(node === 'n1' ? 0 : saved.length);
});

test('a tie that decides a seal asks for a choice, and writes no plan', () => {
  const outage = tied('only-leftover-offered');
  const { status, stderr } = shell.runAny(SALVAGE, outage.cwd);
  expect([status, existsSync(outage.path('plan.json'))]).toEqual([4, false]);
  expect(stderr).toMatch(/equally many copies.*choose the history to keep.*not a recommendation/);
});

test.each([
  ['only-leftover-offered', 'rolled-r0-s0'],
  ['leftover-first', 'same-r0-s0'],
])('a salvage of %s keeps the live records if the old copy starts corrupt', (name, segment) => {
  const outage = new Outage(name, false);
  const log = outage.path(`v/n3/log/${segment}/${logName(0)}`);
  writeFileSync(log, readFileSync(log).fill('X', MIN_FRAME_BYTES, MIN_FRAME_BYTES + 8));
  expect([outage.follow(SALVAGE), outage.records]).toEqual([0, ONLY_LIVE]);
});
