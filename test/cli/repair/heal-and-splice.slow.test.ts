import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import { SEGMENT, writeCopy, writeSealed } from '../../helpers/clusters/repair-files.js';
import { storedBytes } from '../../helpers/operations/repairing.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

interface Result {
  segments: {
    missing: object[];
    healed: object[];
    spliced: { offset: number; blocks: { paths: string[] }[] }[];
    copies: { outcome: string }[];
  }[];
  summary: Record<string, number>;
}

type Damage = (bytes: Buffer) => Buffer;

/** Flips bits in one byte of a record. Byte 0 is the first byte of the magic number. */
function flipBits(offset: number, byte: number, bits: number): Damage {
  return (bytes) => {
    const at = frames(0, offset).length + byte;
    bytes[at] = (bytes[at] ?? 0) ^ bits;
    return bytes;
  };
}

/** Writes one copy of records 0 to 8 per corruption, then runs repair with the options. */
function runRepair(damages: readonly Damage[], ...options: string[]) {
  return runRepairWith(damages, (place) => ['--metadata', writeSealed(place, 0, 9), ...options]);
}

function runRepairWith(damages: readonly Damage[], optionsIn: (place: string) => string[]) {
  const place = tempDirectory();
  const roots = damages.map((damage, at) => {
    const root = join(place, `n${at + 1}`);
    writeCopy(root, [{ from: 0, to: 9, damage }]);
    return root;
  });
  const nodes = roots.flatMap((root, at) => ['--node', `malachi@n${at + 1}=${root}`]);
  const args = [...nodes, ...optionsIn(place)];
  const keep = ['--quarantine', join(place, 'kept')];
  const text = malachi(['repair', ...args]).stdout;
  const { status, stdout } = malachi(['repair', ...args, '--apply', ...keep, '--json']);
  expect(schemaViolations(stdout)).toEqual([]);
  const result = parseResult<Result>(stdout);
  const stored = roots.map((root) => storedBytes(join(root, SEGMENT)));
  return { status, result, stored, text, roots };
}

const intact = frames(0, 9);

describe('a record that is corrupt on every replica', () => {
  it('stays missing by default', () => {
    const { status, result } = runRepair([flipBits(4, 30, 1), flipBits(4, 31, 2)]);
    expect([status, result.summary['incomplete']]).toEqual([1, 2]);
  });

  it('is healed if one bit is flipped, and the output gives the position of the bit', () => {
    const damages = [flipBits(4, 30, 1), flipBits(4, 31, 6)];
    const { status, result, stored, text, roots } = runRepair(damages, '--heal-bits');
    expect([status, result.summary]).toMatchObject([0, { healed: 2, mended: 0, incomplete: 0 }]);
    const position = frames(0, 4).length + 30;
    const path = join(roots[0] ?? '', SEGMENT, '00000000000000000000.log');
    expect(result.segments[0]).toMatchObject({
      missing: [],
      healed: [{ offset: 4, path, field: 'payload', position, bit: 0 }],
    });
    expect(stored.every((bytes) => bytes.equals(intact))).toBe(true);
    expect(text).toContain(`healed: offset 4: bit 0 of byte ${position} (payload)`);
    expect(text).toContain('malachi explain healed');
  });

  it('is healed next to other corrupt records, including in the magic and length fields', () => {
    const both: Damage = (bytes) =>
      flipBits(4, 0, 0x40)(flipBits(5, 4, 0x80)(flipBits(3, 12, 1)(bytes)));
    const { result, stored } = runRepair([both, both], '--heal-bits');
    expect(result.summary['healed']).toBe(2);
    expect(result.segments[0]?.healed).toMatchObject([
      { offset: 3, field: 'payload' },
      { offset: 4, field: 'magic' },
      { offset: 5, field: 'length' },
    ]);
    expect(stored.every((bytes) => bytes.equals(intact))).toBe(true);
  });

  it('is spliced if each copy is corrupt at different bytes', () => {
    const damages = [flipBits(4, 12, 0xff), flipBits(4, 36, 0xff)];
    expect(runRepair(damages, '--heal-bits').result.summary['incomplete']).toBe(2);
    const { status, result, stored, text, roots } = runRepair(damages, '--splice');
    expect([status, result.summary]).toMatchObject([0, { spliced: 2, healed: 0, mended: 0 }]);
    const [spliced] = result.segments[0]?.spliced ?? [];
    expect(spliced?.offset).toBe(4);
    const paths = new Set(spliced?.blocks.flatMap((block) => block.paths));
    expect([...paths].sort()).toEqual(
      roots.map((root) => join(root, SEGMENT, '00000000000000000000.log')),
    );
    expect(stored.every((bytes) => bytes.equals(intact))).toBe(true);
    expect(text).toContain('spliced: offset 4: 2 parts from');
  });
});

describe('a last record that is corrupt on every replica, without metadata', () => {
  const damages = [flipBits(8, 30, 1), flipBits(8, 30, 1)];

  it.each([
    ['healed', damages, []],
    ['spliced', [flipBits(8, 12, 0xff), flipBits(8, 36, 0xff)], []],
    [
      'spliced, but only --heal-bits is given',
      [flipBits(8, 12, 0xff), flipBits(8, 36, 0xff)],
      ['--heal-bits'],
    ],
  ])('is refused if it can be %s', (_, corruptions, options) => {
    const { status, result, stored, text } = runRepairWith(corruptions, () => options);
    expect([status, result.summary]).toMatchObject([4, { refused: 2, mended: 0 }]);
    expect(stored).toEqual(corruptions.map((corrupt) => corrupt(frames(0, 9))));
    expect(text.replace(/\s+/g, ' ')).toMatch(
      /would truncate 1 corrupt record .* from offset 8 onward\. Add --heal-bits --splice/,
    );
  });

  it('is truncated with a warning if it cannot be reconstructed', () => {
    const beyondRepair = [flipBits(8, 36, 0xff), flipBits(8, 36, 0xff)];
    const { result, stored, text } = runRepairWith(beyondRepair, () => []);
    expect(result.summary['mended']).toBe(2);
    expect(stored.every((bytes) => bytes.equals(frames(0, 8)))).toBe(true);
    const bytes = frames(8, 9).length;
    expect(text.replace(/\s+/g, ' ')).toContain(
      `DATA LOSS: on malachi@n1 and malachi@n2, the repair truncates ${bytes} bytes of corrupt data after the last intact record, from offset 8 onward. With --heal-bits`,
    );
  });

  it('is healed with --heal-bits', () => {
    const { result, stored } = runRepairWith(damages, () => ['--heal-bits']);
    expect(result.summary).toMatchObject({ healed: 2, mended: 0 });
    expect(result.segments[0]?.healed).toMatchObject([{ offset: 8, field: 'payload' }]);
    expect(stored.every((bytes) => bytes.equals(intact))).toBe(true);
  });

  it('is not appended to a copy that ends cleanly before it', () => {
    const endsBefore: Damage = (bytes) => bytes.subarray(0, frames(0, 8).length);
    const { stored } = runRepairWith([flipBits(8, 30, 1), endsBefore], () => ['--heal-bits']);
    expect(stored.map((bytes) => bytes.length)).toEqual([intact.length, frames(0, 8).length]);
  });
});
