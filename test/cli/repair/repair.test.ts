import { existsSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { malachi, parseAnswer } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import { writeLog } from '../../helpers/clusters/log-files.js';
import {
  SEGMENT,
  otherIn,
  rotIn,
  writeCopy,
  writeSealed,
} from '../../helpers/clusters/repair-files.js';
import { storedBytes } from '../../helpers/operations/repairing.js';
import { schemaFaults } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { treeState } from '../../helpers/disk/tree-state.js';

interface Answer {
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

/** Three copies of the records 120 to 144, the second damaged at 131, the third at 140. */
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

function repairJson(args: readonly string[]): { status: number | null; answer: Answer } {
  const { stdout, stderr, status } = malachi(['repair', ...args, '--json']);
  if (stdout === '') throw new Error(stderr);
  expect(schemaFaults(stdout)).toEqual([]);
  return { status, answer: parseAnswer<Answer>(stdout) };
}

function mendJson(place: string, args: readonly string[]) {
  return repairJson([...args, '--apply', '--quarantine', join(place, 'kept')]);
}

describe('malachi repair', () => {
  it('tells what it would do, and changes nothing', () => {
    const { place, args } = damagedCluster();
    const before = treeState(place);
    const { status, answer } = repairJson(args);
    expect(status).toBe(1);
    expect(answer.summary).toMatchObject({ whole: 1, mended: 2 });
    expect(answer.segments[0]?.copies).toMatchObject([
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

  it('mends, keeps boundaries and what it replaced, and has nothing to do again', () => {
    const { place, args } = damagedCluster();
    const sound = join(place, 'n2', SEGMENT, '00000000000000000120.log');
    const soundBefore = statSync(sound, { bigint: true });
    const apply = [...args, '--apply', '--quarantine', join(place, 'kept')];
    const { status, answer } = repairJson(apply);
    expect([status, answer.summary['mended']]).toEqual([0, 2]);
    for (const name of ['n1', 'n2', 'n3']) {
      expect(storedBytes(join(place, name, SEGMENT)).equals(frames(120, 145))).toBe(true);
    }
    const names = readdirSync(join(place, 'n2', SEGMENT)).sort();
    expect(names).toEqual([
      ...['00000000000000000120.idx', '00000000000000000120.log', '00000000000000000120.sealed'],
      ...['00000000000000000130.idx', '00000000000000000130.log', '00000000000000000130.sealed'],
      'SEALED',
    ]);
    expect(statSync(sound, { bigint: true }).ino).toBe(soundBefore.ino);
    expect(malachi(['compare', ...args]).status).toBe(0);
    const again = repairJson(apply);
    expect([again.status, again.answer.summary['whole']]).toEqual([0, 3]);
    // Of what a start does, the other segments have a say.
    const { stdout } = malachi(['repair', ...args]);
    expect(stdout).toMatch(/Before starting any node.*\n {2}malachi diagnose --node /);
    expect(stdout).not.toMatch(/start the node/i);
  });

  it('puts copies together that are damaged at different places, each from the others', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9, damage: rotIn(0, 2) }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 9, damage: rotIn(0, 5) }]);
    const args = nodeArgs(place, writeSealed(place, 0, 9));
    const quarantine = join(place, 'kept');
    const { status, answer } = repairJson([...args, '--apply', '--quarantine', quarantine]);
    expect([status, answer.summary['mended']]).toEqual([0, 2]);
    for (const name of ['n1', 'n2']) {
      expect(storedBytes(join(place, name, SEGMENT)).equals(frames(0, 9))).toBe(true);
    }
  });

  it('makes a missing copy of a sealed segment, and restore takes it away again', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [
      { from: 0, to: 5 },
      { from: 5, to: 9 },
    ]);
    writeCopy(join(place, 'n2'), [], { segment: 'other-r0-s0' });
    const args = [...nodeArgs(place, writeSealed(place, 0, 9)), '--segment', SEGMENT];
    const before = treeState(join(place, 'n2'));
    const { status, answer } = mendJson(place, args);
    expect(status).toBe(0);
    const made = join(place, 'n2', SEGMENT);
    expect(readdirSync(made).filter((name) => name.endsWith('.log'))).toEqual([
      '00000000000000000000.log',
      '00000000000000000005.log',
    ]);
    const entry = answer.segments[0]?.copies[1]?.quarantine ?? '';
    expect(malachi(['restore', entry, '--apply', '--yes']).status).toBe(0);
    expect(treeState(join(place, 'n2'))).toEqual(before);
  });

  it('names what is whole nowhere, with times, and leaves the copies alone', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9, damage: rotIn(0, 4) }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 9, damage: rotIn(0, 4) }]);
    const args = nodeArgs(place, writeSealed(place, 0, 9));
    const { status, answer } = mendJson(place, args);
    expect([status, answer.summary['incomplete']]).toEqual([1, 2]);
    expect(answer.segments[0]?.missing).toEqual([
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

  it('fills it from a donor, which it leaves alone', () => {
    const place = tempDirectory();
    const damage = rotIn(0, 4);
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9, damage }]);
    const donor = join(place, 'piece.log');
    writeFileSync(donor, frames(3, 6));
    const args = [...nodeArgs(place, writeSealed(place, 0, 9)), '--donor', donor];
    const { status, answer } = mendJson(place, args);
    expect(status).toBe(0);
    expect(answer.segments[0]?.copies[0]?.taken).toEqual([
      { from: donor, first: 4, last: 4, records: 1 },
    ]);
    expect(storedBytes(join(place, 'n1', SEGMENT)).equals(frames(0, 9))).toBe(true);
    expect(readFileSync(donor).equals(frames(3, 6))).toBe(true);
  });

  it('takes nothing from a log directory whose format it does not know, unless told to', () => {
    const place = tempDirectory();
    const other = join(place, 'other');
    const donor = writeLog(join(other, SEGMENT), 0, frames(0, 9));
    writeFileSync(join(other, 'malachi.format'), 'format=3\nrequires=0.29.0\n');
    writeCopy(join(place, 'n1'), [{ from: 0, to: 4 }]);
    const args = ['repair', ...nodeArgs(place, writeSealed(place, 0, 9)), '--donor', donor];
    const { status, stderr } = malachi(args);
    expect([status, stderr]).toEqual([4, expect.stringContaining('requires release 0.29.0')]);
    expect(malachi([...args, '--ignore-format']).status).toBeLessThan(2);
  });

  it('tells of a donor that has no record, such as a document', () => {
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

  it('lets no count of copies decide between two versions, but the preferred node', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9 }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 9 }]);
    writeCopy(join(place, 'n3'), [{ from: 0, to: 9, damage: otherIn(0, 4) }]);
    const args = nodeArgs(place, writeSealed(place, 0, 9));
    const { status, answer } = mendJson(place, args);
    expect([status, answer.summary['conflict']]).toEqual([1, 3]);
    expect(answer.segments[0]?.conflicts).toMatchObject([
      { offset: 4, versions: [{ in: ['malachi@n1', 'malachi@n2'] }, { in: ['malachi@n3'] }] },
    ]);
    const { stdout } = malachi(['repair', ...args]);
    const shown = stdout.split('\n').filter((line) => line.includes('malachi salvage'));
    const times = shown.map((line) => {
      const { stdout: record } = malachi(line.trim().split(' ').slice(1));
      return parseAnswer<{ timestamp: number }>(record).timestamp;
    });
    expect(times).toEqual([1_700_000_000_001, 1_700_000_000_999]);
    const preferred = repairJson([...args, '--prefer', 'malachi@n1']);
    expect(preferred.answer.summary).toMatchObject({ whole: 2, mended: 1, conflict: 0 });
  });

  it('leaves what is past the recorded end to settle', () => {
    const place = tempDirectory();
    writeCopy(join(place, 'n1'), [{ from: 0, to: 9 }]);
    writeCopy(join(place, 'n2'), [{ from: 0, to: 11 }]);
    const { status, answer } = repairJson(nodeArgs(place, writeSealed(place, 0, 9)));
    expect(status).toBe(1);
    expect(answer.summary).toMatchObject({ whole: 1, unsettled: 1 });
  });

  it('writes good copies into a log directory of their own', () => {
    const { place, args } = damagedCluster();
    const before = treeState(join(place, 'n2'));
    const out = join(place, 'good');
    const { status, answer } = repairJson([...args, '--out', out]);
    expect([status, answer.applied]).toEqual([0, true]);
    expect(answer.segments[0]?.copies).toMatchObject([{ replica: null, outcome: 'mended' }]);
    expect(storedBytes(join(out, SEGMENT)).equals(frames(120, 145))).toBe(true);
    expect(readFileSync(join(out, 'malachi.format'), 'utf8')).toContain('format=1\n');
    expect(treeState(join(place, 'n2'))).toEqual(before);
    expect(malachi(['repair', ...args, '--out', out]).status).toBe(4);
    const { stdout } = malachi(['repair', ...args, '--out', join(place, 'again')]);
    expect(stdout).toContain('go to a separate log directory');
    expect(stdout).not.toContain('node is started');
  });

  it('asks whether the right volume is mounted where very much is to be mended', () => {
    const { args } = damagedCluster();
    const limited = [...args, '--apply', '--max-mend', '0'];
    const { status, stderr } = malachi(['repair', ...limited]);
    expect([status, stderr]).toEqual([
      4,
      expect.stringContaining('Check that the right volume is mounted.'),
    ]);

    const { stdout } = malachi(['repair', ...args, '--max-mend', '0']);
    const [, proposed = ''] = /if it is:\n {2}malachi (.*)\n/.exec(stdout) ?? [];
    expect(malachi(proposed.split(' ')).status).toBe(0);
  });

  it('refuses what makes no sense', () => {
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
