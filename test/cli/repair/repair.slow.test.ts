import { existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import { writeLog } from '../../helpers/clusters/log-files.js';
import {
  SEGMENT,
  divergeAt,
  rotIn,
  writeCopy,
  writeSealed,
} from '../../helpers/clusters/repair-files.js';
import { storedBytes } from '../../helpers/operations/repairing.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { treeState } from '../../helpers/disk/tree-state.js';

interface Result {
  applied: boolean;
  segments: {
    missing: { first: number; last: number }[];
    conflicts: { offset: number; versions: { in: string[] }[] }[];
    copies: {
      replica: string | null;
      outcome: string;
      records: number;
      bytes: number;
      taken: { from: string; first: number; last: number; records: number }[];
      quarantine: string | null;
    }[];
  }[];
  start_order: string[];
  summary: Record<string, number>;
}

/** Creates three copies of records 120 to 144, corrupt at 131 on n2 and at 140 on n3. */
function damagedCluster(): { place: string; args: string[] } {
  const place = tempDirectory();
  writeCopy(join(place, 'n1'), [{ from: 120, to: 145 }]);
  writeCopy(join(place, 'n2'), [
    { from: 120, to: 130 },
    { from: 130, to: 145, damage: rotIn(130, 131) },
  ]);
  writeCopy(join(place, 'n3'), [{ from: 120, to: 145, damage: rotIn(120, 140) }]);
  return { place, args: nodeArgs(place, writeSealed(place, 120, 145)) };
}

function nodeArgs(place: string, metadata: string): string[] {
  const nodes = ['n1', 'n2', 'n3'].filter((name) => existsSync(join(place, name)));
  return [
    ...nodes.flatMap((name) => ['--node', `malachi@${name}=${join(place, name)}`]),
    ...['--metadata', metadata],
  ];
}

function repairJson(args: readonly string[]): { status: number | null; result: Result } {
  const { stdout, stderr, status } = malachi(['repair', ...args, '--json']);
  if (stdout === '') throw new Error(stderr);
  expect(schemaViolations(stdout)).toEqual([]);
  return { status, result: parseResult<Result>(stdout) };
}

function applyRepair(place: string, args: readonly string[]) {
  return repairJson([...args, '--apply', '--quarantine', join(place, 'kept')]);
}

describe('malachi repair', () => {
  it('reports the plan and changes nothing in a dry run', () => {
    const { place, args } = damagedCluster();
    const before = treeState(place);
    const { status, result } = repairJson(args);
    expect(status).toBe(1);
    expect(result.summary).toMatchObject({ whole: 1, mended: 2 });
    expect(result.segments[0]?.copies).toMatchObject([
      { replica: 'malachi@n1', outcome: 'whole', records: 25, taken: [] },
      {
        replica: 'malachi@n2',
        outcome: 'mended',
        records: 25,
        bytes: frames(120, 145).length,
        taken: [{ from: 'malachi@n1', first: 131, last: 131, records: 1 }],
      },
      { outcome: 'mended', taken: [{ from: 'malachi@n1', first: 140, last: 140, records: 1 }] },
    ]);
    expect(treeState(place)).toEqual(before);
  });

  it('repairs corrupt copies, preserves file boundaries and is idempotent', () => {
    const { place, args } = damagedCluster();
    const intact = join(place, 'n2', SEGMENT, '00000000000000000120.log');
    const intactBefore = statSync(intact, { bigint: true });
    const apply = [...args, '--apply', '--quarantine', join(place, 'kept')];
    const { status, result } = repairJson(apply);
    expect([status, result.summary['mended']]).toEqual([0, 2]);
    for (const name of ['n1', 'n2', 'n3']) {
      expect(storedBytes(join(place, name, SEGMENT)).equals(frames(120, 145))).toBe(true);
    }
    const names = readdirSync(join(place, 'n2', SEGMENT)).sort();
    expect(names).toEqual([
      ...['00000000000000000120.idx', '00000000000000000120.log', '00000000000000000120.sealed'],
      ...['00000000000000000130.idx', '00000000000000000130.log', '00000000000000000130.sealed'],
      'SEALED',
    ]);
    expect(statSync(intact, { bigint: true }).ino).toBe(intactBefore.ino);
    expect(malachi(['compare', ...args]).status).toBe(0);
    const again = repairJson(apply);
    expect([again.status, again.result.summary['whole']]).toEqual([0, 3]);
    // Whether a node can start safely also depends on the other segments.
    const { stdout } = malachi(['repair', ...args]);
    expect(stdout).toMatch(/Before you start a stopped node.*\n {2}malachi diagnose --node /);
    expect(stdout).not.toMatch(/start (the|all) node/i);
  });

  it('repairs copies from each other when they are corrupt at different offsets', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9, damage: rotIn(0, 2) }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 9, damage: rotIn(0, 5) }]);
    const args = nodeArgs(place, writeSealed(place, 0, 9));
    const quarantine = join(place, 'kept');
    const { status, result } = repairJson([...args, '--apply', '--quarantine', quarantine]);
    expect([status, result.summary['mended']]).toEqual([0, 2]);
    for (const name of ['n1', 'n2']) {
      expect(storedBytes(join(place, name, SEGMENT)).equals(frames(0, 9))).toBe(true);
    }
  });

  it('recreates a missing copy of a sealed segment, which restore can undo', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [
      { from: 0, to: 5 },
      { from: 5, to: 9 },
    ]);
    writeCopy(join(place, 'n2'), [], { segment: 'other-r0-s0' });
    const args = [...nodeArgs(place, writeSealed(place, 0, 9)), '--segment', SEGMENT];
    const before = treeState(join(place, 'n2'));
    const { status, result } = applyRepair(place, args);
    expect(status).toBe(0);
    const made = join(place, 'n2', SEGMENT);
    expect(readdirSync(made).filter((name) => name.endsWith('.log'))).toEqual([
      '00000000000000000000.log',
      '00000000000000000005.log',
    ]);
    const entry = result.segments[0]?.copies[1]?.quarantine ?? '';
    expect(malachi(['restore', entry, '--apply', '--yes']).status).toBe(0);
    expect(treeState(join(place, 'n2'))).toEqual(before);
  });

  it('reports unrecoverable records with timestamps and skips their copies', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9, damage: rotIn(0, 4) }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 9, damage: rotIn(0, 4) }]);
    const args = nodeArgs(place, writeSealed(place, 0, 9));
    const { status, result } = applyRepair(place, args);
    expect([status, result.summary['incomplete']]).toEqual([1, 2]);
    expect(result.segments[0]?.missing).toEqual([
      {
        first: 4,
        last: 4,
        timestamp_before: 1_700_000_000_001,
        timestamp_after: 1_700_000_000_001,
      },
    ]);
    const text = malachi(['repair', ...args]).stdout;
    expect(text).toContain('missing: offset 4, at 2023-11-14T22:13:20.001Z');
    expect(text).toContain('--donor');
  });

  it('copies a missing record from a donor without changing the donor', () => {
    const place = tempDirectory();
    const damage = rotIn(0, 4);
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9, damage }]);
    const donor = join(place, 'piece.log');
    writeFileSync(donor, frames(3, 6));
    const args = [...nodeArgs(place, writeSealed(place, 0, 9)), '--donor', donor];
    const { status, result } = applyRepair(place, args);
    expect(status).toBe(0);
    expect(result.segments[0]?.copies[0]?.taken).toEqual([
      { from: donor, first: 4, last: 4, records: 1 },
    ]);
    expect(storedBytes(join(place, 'n1', SEGMENT)).equals(frames(0, 9))).toBe(true);
    expect(readFileSync(donor).equals(frames(3, 6))).toBe(true);
  });

  it('refuses a donor in an unknown format unless --ignore-format is given', () => {
    const place = tempDirectory();
    const other = join(place, 'other');
    const donor = writeLog(join(other, SEGMENT), 0, frames(0, 9));
    writeFileSync(join(other, 'malachi.format'), 'format=4\nrequires=0.40.0\n');
    writeCopy(join(place, 'n1'), [{ from: 0, to: 4 }]);
    const args = ['repair', ...nodeArgs(place, writeSealed(place, 0, 9)), '--donor', donor];
    const { status, stderr } = malachi(args);
    expect([status, stderr]).toEqual([
      4,
      expect.stringContaining('format 4 of server release 0.40.0'),
    ]);
    expect(malachi([...args, '--ignore-format']).status).toBeLessThan(2);
  });

  it('reports a donor that contains no records', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9 }]);
    const args = nodeArgs(place, writeSealed(place, 0, 9));
    const donor = args.at(-1) ?? '';
    const { status, stderr } = malachi(['repair', ...args, '--donor', donor]);
    expect([status, stderr]).toEqual([
      1,
      `malachi: --donor ${donor}: expected records, found no intact record\n`,
    ]);
  });

  it('resolves a conflict only by --prefer, never by majority', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9 }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 9 }]);
    writeCopy(join(place, 'n3'), [{ from: 0, to: 9, damage: divergeAt(0, 4) }]);
    const args = nodeArgs(place, writeSealed(place, 0, 9));
    const { status, result } = applyRepair(place, args);
    expect([status, result.summary['conflict']]).toEqual([1, 3]);
    expect(result.segments[0]?.conflicts).toMatchObject([
      { offset: 4, versions: [{ in: ['malachi@n1', 'malachi@n2'] }, { in: ['malachi@n3'] }] },
    ]);
    const { stdout } = malachi(['repair', ...args]);
    const shown = stdout.split('\n').filter((line) => line.includes('malachi salvage'));
    const times = shown.map((line) => {
      const { stdout: record } = malachi(line.trim().split(' ').slice(1));
      return parseResult<{ timestamp: number }>(record).timestamp;
    });
    expect(times).toEqual([1_700_000_000_001, 1_700_000_000_999]);
    const preferred = repairJson([...args, '--prefer', 'malachi@n1']);
    expect(preferred.result.summary).toMatchObject({ whole: 2, mended: 1, conflict: 0 });
  });

  it('leaves an overrun for settle to truncate', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9 }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 11 }]);
    const { status, result } = repairJson(nodeArgs(place, writeSealed(place, 0, 9)));
    expect(status).toBe(1);
    expect(result.summary).toMatchObject({ whole: 1, unsettled: 1 });
  });

  it('writes repaired copies to a separate log directory with --out', () => {
    const { place, args } = damagedCluster();
    const before = treeState(join(place, 'n2'));
    const out = join(place, 'good');
    const { status, result } = repairJson([...args, '--out', out]);
    expect([status, result.applied]).toEqual([0, true]);
    expect(result.segments[0]?.copies).toMatchObject([{ replica: null, outcome: 'mended' }]);
    expect(storedBytes(join(out, SEGMENT)).equals(frames(120, 145))).toBe(true);
    expect(readFileSync(join(out, 'malachi.format'), 'utf8')).toContain('format=1\n');
    expect(treeState(join(place, 'n2'))).toEqual(before);
    expect(malachi(['repair', ...args, '--out', out]).status).toBe(4);
    const { stdout } = malachi(['repair', ...args, '--out', join(place, 'again')]);
    expect(stdout).toContain('go to a separate log directory');
    expect(stdout).not.toContain('start a stopped node');
  });

  it('refuses to exceed --max-mend and suggests checking the volume', () => {
    const { place, args } = damagedCluster();
    const limited = [...args, '--apply', '--max-mend', '0'];
    const { status, stderr } = malachi(['repair', ...limited]);
    expect([status, stderr]).toEqual([
      4,
      expect.stringContaining('Check that the right volume is mounted.'),
    ]);

    const { stdout } = malachi(['repair', ...args, '--max-mend', '0']);
    const [, proposed = ''] =
      /once you have checked the volume:\n {2}malachi (.*)\n/.exec(stdout) ?? [];
    expect(malachi(proposed.split(' '), { cwd: place }).status).toBe(0);
  });

  it('rejects invalid arguments', () => {
    const { place, args } = damagedCluster();
    const status = (...more: string[]): number | null => malachi(['repair', ...more]).status;
    expect(status('--node', `malachi@n1=${join(place, 'n1')}`)).toBe(2);
    expect(status(...args, '--segment', 'orders-r0-s5')).toBe(2);
    expect(status(...args, '--donor', join(place, 'nothing.log'))).toBe(2);
    expect(status(...args, '--prefer', 'malachi@n9')).toBe(2);
    expect(status(...args, '--apply', '--out', join(place, 'good'))).toBe(2);
    expect(status(...args, '--apply', '--quarantine', join(place, 'n1', 'kept'))).toBe(4);
  });
});
