/* Seals with a wrong size, rot after a seal, and copies that the server cannot refill. */
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { inShell } from '../helpers/cli/shell.js';
import { schemaViolations } from '../helpers/cli/schema.js';

const ALL = ['n1', 'n2', 'n3'];
const WRONG_SIZE = 'the right length, but a wrong size';
const NO_CREDIT = /^Do not start or stop a node yet: the metadata may be outdated/;

function running(state: string, hosts: readonly string[], access: Access = 'local') {
  const cluster = new UnpackedCluster(state, access);
  cluster.start(hosts);
  return cluster;
}

/** Changes the frames of a copy of `a-r0-s0`, and removes its sidecars, so that only the records show the change. */
function editFrames(
  cluster: UnpackedCluster,
  host: string,
  edit: (frames: Buffer[]) => void,
): void {
  const stem = `v/${host}/log/a-r0-s0/00000000000000000000`;
  const file = readFileSync(cluster.at(`${stem}.log`));
  const frames: Buffer[] = [];
  for (let at = 0; file.toString('latin1', at, at + 2) === 'MQ'; at += frames.at(-1)?.length ?? 0) {
    frames.push(file.subarray(at, at + 10 + file.readUInt32BE(at + 2)));
  }
  edit(frames);
  cluster.write(`${stem}.log`, file);
  for (const suffix of ['.idx', '.manifest']) rmSync(cluster.at(stem + suffix), { force: true });
}

const blankLastRecord = (frames: Buffer[]): void => void frames.at(-1)?.fill(0);

/** Runs the first printed command until the diagnosis prints none, and returns its text. */
function followAdvice(cluster: UnpackedCluster, hosts: readonly string[]): string {
  for (let round = 0; round < 3; round++) {
    const { next } = JSON.parse(cluster.run('diagnose v --json').stdout) as {
      next: { command: string }[];
    };
    if (next[0] === undefined) break;
    inShell(next[0].command.replaceAll('--apply', '--apply --yes'), cluster.cwd);
  }
  return cluster.diagnose(hosts).text;
}

describe('a seal with a wrong size', () => {
  test.each<[string, string[], Access, number, string]>([
    ['seals/pad-fresh', ALL, 'local', 0, 'Healthy'],
    ['seals/pad-passes', ALL, 'remote', 0, 'Healthy'],
    ['seals/low-fresh', ALL, 'local', 0, 'Healthy'],
    ['seals/low-passes', ALL, 'local', 0, 'Healthy'],
    ['seals/low-holder-gone', ALL, 'local', 0, 'Healthy'],
    ['drills/rolling-restart/after-n3', ALL, 'local', 0, 'Healthy'],
    ['seals/pad-fresh', ['n2', 'n3'], 'remote', 0, 'malachi@malachi1 can start.'],
    ['drills/preallocation-off/low-down', ['n1', 'n2'], 'local', 0, 'malachi@malachi3 can start.'],
    ['seals/pad-gone-down', ['n1', 'n2'], 'local', 1, 'malachi@malachi3 can start.'],
    ['seals/low-gone-down', ALL, 'local', 1, 'Wait for malachi@malachi3 to catch up.'],
    ['seals/low-rot-down', ['n1', 'n2'], 'local', 1, 'malachi@malachi3 cannot start yet.'],
    ['seals/pad-rot-down', ALL, 'local', 1, 'Stop only malachi@malachi3.'],
    ['seals/low-rot-down', ALL, 'remote', 1, 'Stop only malachi@malachi3.'],
  ])('in %s with %j running (%s) exits %i and says "%s"', (state, hosts, access, code, verdict) => {
    const { status, text } = running(state, hosts, access).diagnose(hosts);
    expect([status, text.slice(0, verdict.length)]).toEqual([code, verdict]);
    expect(text).toContain(WRONG_SIZE);
  });

  test('is listed in the JSON, where the replicas with the sealed records are good', () => {
    const { stdout } = running('seals/pad-gone-down', ['n1', 'n2']).run('diagnose v --json');
    expect(schemaViolations(stdout)).toEqual([]);
    const good = { state: 'good', need: 'nothing', records: 12 };
    expect(JSON.parse(stdout)).toMatchObject({
      wrong_sealed_sizes: ['a-r0-s0'],
      segments: [{ copies: [{ state: 'missing', need: 'backfill' }, good, good] }],
    });
  });

  test('lets a corrupt copy be set aside and refilled', () => {
    const cluster = running('seals/pad-rot-down', ['n1', 'n2']);
    expect(followAdvice(cluster, ['n1', 'n2'])).toMatch(/^malachi@malachi3 can start\./);
  });

  test('sets a short copy aside whose preallocated size the server would take for complete', () => {
    const cluster = running('seals/pad-fresh', ['n2', 'n3']);
    editFrames(cluster, 'n1', blankLastRecord);
    expect(cluster.diagnose(['n2', 'n3']).text).toContain('malachi@malachi1 11/12 short set aside');
  });

  test('stays a finding if no replica measures enough to refill a lost copy', () => {
    expect(running('seals/pad-holder-gone', ALL).diagnose(ALL).text).toMatch(NO_CREDIT);
  });

  test('does not hide a record that every replica has lost', () => {
    const cluster = running('seals/pad-passes', ALL);
    for (const host of ALL) editFrames(cluster, host, blankLastRecord);
    const { status, text } = cluster.diagnose(ALL);
    expect([status, text.includes(WRONG_SIZE)]).toEqual([1, false]);
    expect(text).toContain('11/12');
  });

  test('does not hide a replica with another record', () => {
    const cluster = running('seals/low-passes', ALL);
    editFrames(cluster, 'n3', ([, , , frame = Buffer.alloc(0)]) => {
      frame.write('#', frame.indexOf('.....'));
      frame.writeUInt32BE(crc32(frame.subarray(10)), 6);
    });
    expect(cluster.diagnose(ALL).text).toMatch(/^Stop all nodes together\..* resolve conflict/);
  });

  test('gets no credit from a snapshot', () => {
    const { status, stdout } = running('seals/low-passes', ALL).run(
      'diagnose v --running --metadata snapshot.json',
    );
    expect([status, stdout.includes(WRONG_SIZE)]).toEqual([1, false]);
  });

  test.each(['seals/low-passes', 'seals/pad-fresh'])(
    'needs no repair in %s if every node is stopped',
    (name) => {
      const { status, text } = running(name, []).diagnose([]);
      expect([status, text.includes(WRONG_SIZE)]).toEqual([0, true]);
    },
  );

  test('hides no corrupt copy if every node is stopped', () => {
    const cluster = running('seals/low-passes', []);
    editFrames(cluster, 'n3', ([, , , frame = Buffer.alloc(0)]) => {
      frame.write('#', frame.indexOf('.....'));
    });
    const { status, text } = cluster.diagnose([]);
    expect(status).toBe(1);
    expect(text).toMatch(/malachi3 \S+ corrupt/);
    expect(text).toMatch(/malachi1 12\/12 mismatch/);
  });

  test.each(['settle v --all', 'repair v'])('lets "%s" change nothing', (line) => {
    const cluster = running('seals/low-fresh', ['n2', 'n3']);
    const copy = () => [...cluster.files()].filter(([path]) => path.includes('/a-r0-s0/'));
    const before = copy();

    cluster.run(`${line} --apply --yes`);

    expect(copy()).toEqual(before);
  });
});

describe('rot after a seal', () => {
  test('that settle kept stops only its node', () => {
    const { text } = running('drills/damaged-overruns/healed', ALL).diagnose(ALL);
    expect(text).toMatch(/^Stop only malachi@malachi1\./);
  });

  test('that settle kept is removed before a start, so that no stop follows', () => {
    const cluster = running('drills/damaged-overruns/settled', ['n2', 'n3']);
    expect(cluster.diagnose(['n2', 'n3']).text).toContain('--drop-rot');
    expect(followAdvice(cluster, ['n2', 'n3'])).toMatch(/^malachi@malachi1 can start\./);
  });

  test('is not left to the server, which would fail the copy', () => {
    const cluster = running('drills/unattended/healed', ALL);
    rmSync(cluster.at('v/n1/log/rotfirst-r0-s0'), { recursive: true });
    expect(cluster.diagnose(ALL).text).toMatch(/^Stop only malachi@malachi1\./);
  });

  test('is not said to be truncated by a start', () => {
    const { text } = running('drills/unattended/failed', ['n2', 'n3']).diagnose(['n2', 'n3']);
    expect(text).toContain('would truncate plain-r0-s0 without a backup');
    expect(text).toContain('may leave the overrun of rotfirst-r0-s0 and rotlater-r0-s0');
  });
});

test.each(['drills/damaged-overruns/failed', 'drills/refill/damaged'])(
  'in %s, no copy that is cleared to start ends in a file of zeros',
  (state) => {
    const cluster = running(state, ['n2', 'n3']);
    const endingInZeros = () => {
      const logs = readdirSync(cluster.at('v/n1/log'), { recursive: true, encoding: 'utf8' })
        .filter((path) => path.endsWith('.log'))
        .sort();
      const lastLogs = new Map(logs.map((path) => [dirname(path), path]));
      return [...lastLogs.values()].filter((path) => {
        const bytes = readFileSync(cluster.at(`v/n1/log/${path}`));
        return bytes.length > 0 && bytes.every((byte) => byte === 0);
      });
    };
    expect(endingInZeros()).not.toEqual([]);

    expect(followAdvice(cluster, ['n2', 'n3'])).toMatch(/^malachi@malachi1 can start\./);

    expect(endingInZeros()).toEqual([]);
  },
);

test.each([
  ['unflushed-primary', true],
  ['late-catch-up', true],
  ['five-replicas', false],
  ['sound', false],
])('for seals/%s, whether settle protects acknowledged records is %s', (state, refuses) => {
  const { status, stderr } = new UnpackedCluster(`seals/${state}`).run('settle v --all');
  expect([status === 4, stderr.includes('acknowledged')]).toEqual([refuses, refuses]);
});
