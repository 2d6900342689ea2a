import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { malachi, parseAnswer } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import { SEGMENT, writeCopy, writeSealed } from '../../helpers/clusters/repair-files.js';
import { storedBytes } from '../../helpers/operations/repairing.js';
import { schemaFaults } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

interface Answer {
  segments: {
    missing: object[];
    healed: object[];
    spliced: { offset: number; blocks: { paths: string[] }[] }[];
    copies: { outcome: string }[];
  }[];
  summary: Record<string, number>;
}

type Damage = (bytes: Buffer) => Buffer;

/** Flips bits of a byte of a record; byte 0 is its magic's first. */
function change(offset: number, byte: number, bits: number): Damage {
  return (bytes) => {
    const at = frames(0, offset).length + byte;
    bytes[at] = (bytes[at] ?? 0) ^ bits;
    return bytes;
  };
}

/** Copies of the records 0 to 8, each with a damage of its own, and the answer of a repair with these options. */
function repaired(damages: readonly Damage[], ...options: string[]) {
  return repairedBy(damages, (place) => ['--metadata', writeSealed(place, 0, 9), ...options]);
}

function repairedBy(damages: readonly Damage[], optionsIn: (place: string) => string[]) {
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
  expect(schemaFaults(stdout)).toEqual([]);
  const answer = parseAnswer<Answer>(stdout);
  const stored = roots.map((root) => storedBytes(join(root, SEGMENT)));
  return { status, answer, stored, text, roots };
}

const whole = frames(0, 9);

describe('a record that is whole nowhere', () => {
  it('stays missing where nothing else is asked for', () => {
    const { status, answer } = repaired([change(4, 30, 1), change(4, 31, 2)]);
    expect([status, answer.summary['incomplete']]).toEqual([1, 2]);
  });

  it('is healed where one bit explains it, which is told bit by bit, and never called mended', () => {
    const damages = [change(4, 30, 1), change(4, 31, 6)];
    const { status, answer, stored, text, roots } = repaired(damages, '--heal-bits');
    expect([status, answer.summary]).toMatchObject([0, { healed: 2, mended: 0, incomplete: 0 }]);
    const position = frames(0, 4).length + 30;
    const path = join(roots[0] ?? '', SEGMENT, '00000000000000000000.log');
    expect(answer.segments[0]).toMatchObject({
      missing: [],
      healed: [{ offset: 4, path, field: 'payload', position, bit: 0 }],
    });
    expect(stored.every((bytes) => bytes.equals(whole))).toBe(true);
    expect(text).toContain(`healed: offset 4: bit 0 of byte ${position} (payload)`);
    expect(text).toContain('malachi explain healed');
  });

  it('is healed beside others that are damaged too, in the magic and in the length', () => {
    const both: Damage = (bytes) => change(4, 0, 0x40)(change(5, 4, 0x80)(change(3, 12, 1)(bytes)));
    const { answer, stored } = repaired([both, both], '--heal-bits');
    expect(answer.summary['healed']).toBe(2);
    expect(answer.segments[0]?.healed).toMatchObject([
      { offset: 3, field: 'payload' },
      { offset: 4, field: 'magic' },
      { offset: 5, field: 'length' },
    ]);
    expect(stored.every((bytes) => bytes.equals(whole))).toBe(true);
  });

  it('is spliced where every copy is damaged at other bytes', () => {
    const damages = [change(4, 12, 0xff), change(4, 36, 0xff)];
    expect(repaired(damages, '--heal-bits').answer.summary['incomplete']).toBe(2);
    const { status, answer, stored, text, roots } = repaired(damages, '--splice');
    expect([status, answer.summary]).toMatchObject([0, { spliced: 2, healed: 0, mended: 0 }]);
    const [spliced] = answer.segments[0]?.spliced ?? [];
    expect(spliced?.offset).toBe(4);
    const paths = new Set(spliced?.blocks.flatMap((block) => block.paths));
    expect([...paths].sort()).toEqual(
      roots.map((root) => join(root, SEGMENT, '00000000000000000000.log')),
    );
    expect(stored.every((bytes) => bytes.equals(whole))).toBe(true);
    expect(text).toContain('spliced: offset 4: 2 parts from');
  });
});

describe('the last record of a copy whose end no metadata tells, damaged everywhere', () => {
  const damages = [change(8, 30, 1), change(8, 30, 1)];

  it('is cut off with a word on it, and on how to keep it', () => {
    const { answer, stored, text } = repairedBy(damages, () => []);
    expect(answer.summary['mended']).toBe(2);
    expect(stored.every((bytes) => bytes.equals(frames(0, 8)))).toBe(true);
    const bytes = frames(8, 9).length;
    expect(text.replace(/\s+/g, ' ')).toContain(
      `the repair truncates ${bytes} bytes of corrupt data after the last intact record, from offset 8 onward. Add --heal-bits`,
    );
  });

  it('is healed where that is asked for', () => {
    const { answer, stored } = repairedBy(damages, () => ['--heal-bits']);
    expect(answer.summary).toMatchObject({ healed: 2, mended: 0 });
    expect(answer.segments[0]?.healed).toMatchObject([{ offset: 8, field: 'payload' }]);
    expect(stored.every((bytes) => bytes.equals(whole))).toBe(true);
  });

  it('is added to no copy that ends whole in front of it', () => {
    const endsBefore: Damage = (bytes) => bytes.subarray(0, frames(0, 8).length);
    const { stored } = repairedBy([change(8, 30, 1), endsBefore], () => ['--heal-bits']);
    expect(stored.map((bytes) => bytes.length)).toEqual([whole.length, frames(0, 8).length]);
  });
});
