import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { goldenRoot } from '../../helpers/clusters/golden.js';
import { framesOf, logName, writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const LOG = logName(0);
const golden = (name: string): string => join(goldenRoot, name, LOG);

describe('advice about the output file', () => {
  test('suggests renaming a complete file to its base offset', () => {
    const directory = tempDirectory();
    const named = join(directory, 'all.log');
    const { stderr } = malachi(['salvage', golden('five-records'), '--out', named]);
    expect(stderr).toContain(`Rename the file to ${LOG} (its first offset)`);
    expect(stderr).toContain(
      `\n  sh -c 'test ! -e ${join(directory, LOG)} && mv ${named} ${join(directory, LOG)}'\n`,
    );
  });

  test.each([
    ['lacks records', 'rot-middle-frame', [], 'wrong offsets after the missing offsets'],
    [
      'has out-of-sequence records',
      'offsets-repeat',
      ['--include-out-of-sequence'],
      'wrong offsets after the records out of sequence',
    ],
  ])('warns against giving a node a file that %s', (_, name, options, why) => {
    for (const file of ['all.log', LOG]) {
      const out = join(tempDirectory(), file);
      const { stderr } = malachi(['salvage', golden(name), '--out', out, ...options]);
      expect(stderr).toContain('Do not put the new file in a log directory');
      expect(stderr.replaceAll('\n', ' ')).toContain(why);
      expect(stderr).not.toContain(' mv ');
    }
  });
});

describe('exporting a range', () => {
  const exportRange = (path: string, from: number, to: number) => {
    const out = join(tempDirectory(), 'range.log');
    const range = ['--from-offset', String(from), '--to-offset', String(to)];
    return { out, ...malachi(['salvage', path, ...range, '--out', out, '--json']) };
  };

  test('exits 0 if the range is intact despite corruption elsewhere', () => {
    const { out, status, stdout, stderr } = exportRange(golden('rot-middle-frame'), 3, 4);
    expect([status, stderr]).toEqual([0, '']);
    expect(parseResult(stdout)).toMatchObject({
      from_offset: 3,
      to_offset: 4,
      records: 2,
      missing: { offsets: 0, list: [] },
    });
    expect(readFileSync(out)).toEqual(readFileSync(golden('rot-middle-frame')).subarray(123));
  });

  test('exits 1 and lists the missing offsets', () => {
    const { status, stdout } = exportRange(golden('rot-middle-frame'), 1, 6);
    expect(status).toBe(1);
    expect(parseResult(stdout)).toMatchObject({
      records: 3,
      missing: {
        offsets: 3,
        list: [
          { first: 2, last: 2 },
          { first: 5, last: 6 },
        ],
      },
    });
  });

  test('spans several files and continues after an unreadable file', () => {
    const directory = join(tempDirectory(), 'events-r0-s0');
    for (const first of [0, 3, 6]) writeLog(directory, first, framesOf(first, first + 3));
    expect(exportRange(directory, 2, 7)).toMatchObject({ status: 0 });
    rmSync(join(directory, logName(3)));
    mkdirSync(join(directory, logName(3)));
    const { status, stdout, stderr, out } = exportRange(directory, 2, 7);
    expect(status).toBe(3);
    expect(stderr).toContain(`${logName(3)} is a directory`);
    expect(parseResult(stdout)).toMatchObject({
      missing: { list: [{ first: 3, last: 5 }] },
      errors: [{ code: 'EISDIR', exit_code: 3 }],
    });
    expect(readFileSync(out)).toEqual(Buffer.concat([framesOf(2, 3), framesOf(6, 8)]));
    // The output must be outside the source log directory.
    const inside = join(dirname(directory), 'range.log');
    expect(malachi(['salvage', directory, '--out', inside]).status).toBe(4);
  });

  test('reports gaps and overlaps between files', () => {
    const directory = join(tempDirectory(), 'events-r0-s0');
    for (const [first, end] of [
      [0, 5],
      [10, 15],
      [14, 16],
    ] as const) {
      writeLog(directory, first, framesOf(first, end));
    }
    const args = ['salvage', directory, '--out', join(tempDirectory(), 'all.log'), '--json'];
    const { status, stdout, stderr } = malachi(args);
    expect(status).toBe(1);
    expect(parseResult(stdout)).toMatchObject({
      records: 11,
      missing: { list: [{ first: 5, last: 9 }] },
      out_of_sequence: { list: [{ offset: 14, reason: 'not_above_last' }] },
      gaps: [
        { segment: 'events-r0-s0', kind: 'missing', first: 5, last: 9 },
        { kind: 'overlap', first: 14, last: 14 },
      ],
    });
    expect(stderr).toContain('Offsets 5 to 9 are missing');
    // Gaps outside the exported range do not affect the exit code.
    expect(exportRange(directory, 1, 4).status).toBe(0);
  });

  test('rejects a range that ends before it starts', () => {
    const { status, stderr } = exportRange(golden('five-records'), 3, 2);
    expect([status, stderr]).toEqual([2, expect.stringContaining('--to-offset: expected 3')]);
  });
});
