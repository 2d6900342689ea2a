/* The file facts in the report's details panel must agree with `inspect`, for every kind of damage. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { findExplanation } from '../../src/output/explanations/index.js';
import type { FileDetails } from '../../src/report-viewer/data/file-model.js';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { readReport } from '../helpers/cli/report-file.js';
import { BAD_PAYLOAD, clusterWithDamage, type Layout } from '../helpers/clusters/damage-cases.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const flip = (frame: number, part: string, plus = 0) => ({
  step: 'flip',
  at: { frame, part, plus },
});
const torn = (size: number) => ({ step: 'torn', record: { value: 'SECRET torn' }, size });
const MISPLACED = { step: 'frame', record: { value: 'SECRET misplaced' }, offset: 900 };

const DAMAGE = {
  'cut in a frame': [{ step: 'cut', to: { frame: 3, part: 'payload', plus: 3 } }],
  'cut between frames': [{ step: 'cut', to: { frame: 3 } }],
  'cut in a sealed file': [{ step: 'cut', file: 0, to: { frame: 1, part: 'crc' } }],
  'lost end': [{ step: 'cut', file: 0, to: 0 }],
  'flipped magic': [flip(2, 'magic')],
  'flipped first magic': [flip(0, 'magic')],
  'flipped length': [flip(2, 'length', 2)],
  'flipped checksum': [flip(2, 'crc')],
  'flipped payload': [flip(2, 'payload', 12)],
  'flips in two files': [{ ...flip(1, 'crc'), file: 0 }, flip(4, 'crc')],
  zeros: [{ step: 'zero', at: { frame: 1, plus: 5 }, size: 70 }],
  'garbage inside': [{ step: 'garbage', at: { frame: 1 }, bytes: { size: 40, seed: 1 } }],
  'garbage at the end': [{ step: 'garbage', bytes: { size: 40, seed: 1 } }],
  'torn magic': [torn(1)],
  'torn header': [torn(5)],
  'torn payload': [torn(20)],
  'extra frame': [{ step: 'frame', record: { value: 'SECRET extra' } }],
  'misplaced frame': [MISPLACED],
  'misplaced frame, then torn': [MISPLACED, torn(20)],
  'bad payload': [BAD_PAYLOAD],
  'bad payload, then rot': [{ ...BAD_PAYLOAD, frame: 1 }, flip(3, 'crc')],
  'rot, then bad payload': [BAD_PAYLOAD, flip(1, 'crc')],
  'removed file': [{ step: 'remove', file: 0 }],
  'torn, with a marker': [torn(20), { step: 'mark', of: 'sealed' }],
};

const LAYOUTS: Record<string, Layout> = {
  'records before 0.26': {},
  'records since 0.26': { isCurrent: true },
  'preallocated records before 0.26': { preallocBytes: 4096 },
  'preallocated records since 0.26': { preallocBytes: 4096, isCurrent: true },
  'plain batches': { batches: { records: 2, codec: 'none' } },
  'compressed batches': { batches: { records: 2, codec: 'zstd' }, preallocBytes: 4096 },
};

interface InspectedFile {
  path: string;
  segment: string;
  classification: string;
  records: number;
  file_bytes: number;
  valid_bytes: number;
  integrity: { position: number; reason: string } | null;
  unreadable_batches: { position: number }[];
  offsets: { first_out_of_sequence_position: number | null };
  lost_end?: object;
  map: { picture: string; damaged_bytes: number };
}

function expectedFacts(file: InspectedFile) {
  const { classification, integrity, map } = file;
  const faults = Object.entries({
    'unreadable frame': file.unreadable_batches[0]?.position ?? null,
    'lost end': file.lost_end ? file.valid_bytes : null,
    'out of sequence': file.offsets.first_out_of_sequence_position,
  }).filter(([, position]) => position !== null);
  const tail = classification === 'blank' ? 'blank tail' : classification;
  const names = faults.map(([name]) => name);
  return {
    state: (tail === 'clean' && names.length > 0 ? names : [tail, ...names]).join(', '),
    isGood: integrity === null && faults.length === 0,
    records: file.records,
    bytes: file.file_bytes,
    faults: faults.map(([, position]) => position),
    damage: integrity && [
      integrity.position,
      findExplanation(integrity.reason)?.summary,
      map.damaged_bytes,
      map.picture,
    ],
  };
}

function shownFacts({ state, tone, records, bytes, faults, damage }: FileDetails) {
  return {
    state,
    isGood: tone === 'good',
    records,
    bytes,
    faults: faults.map(({ position }) => position),
    damage: damage && [damage.position, damage.reason, damage.damagedBytes, damage.picture],
  };
}

test('the cases cover every damage step of fixture', () => {
  const steps = /Steps: ([^.]*)\./u.exec(malachi(['help', 'fixture']).stdout)?.[1]?.split(', ');
  const covered = Object.values(DAMAGE).flatMap((list) => list.map(({ step }) => step));
  expect(new Set(covered)).toEqual(new Set(steps));
});

test.each(Object.entries(LAYOUTS))('agrees with inspect on files of %s', (_, layout) => {
  const cwd = clusterWithDamage(Object.values(DAMAGE), layout);
  const html = malachi(['report', '.', '--metadata', 'metadata.json', '--out', '-'], { cwd });
  const { details, text } = readReport(html.stdout);
  const inspection = malachi(['inspect', 'n1', 'n2', 'n3', '--map', '--json'], { cwd });
  const { files } = parseResult<{ files: InspectedFile[] }>(inspection.stdout);
  const shown = new Map(
    details.flatMap(({ name, copies }) =>
      copies.flatMap(({ node, files: list }) =>
        list.map((file) => [join(node.replace('malachi@', ''), name, file.name), file] as const),
      ),
    ),
  );

  expect(shown.size).toBeGreaterThan(Object.keys(DAMAGE).length);
  expect([...shown.keys()].filter((key) => !files.some(({ path }) => path === key))).toEqual([]);
  for (const file of files) {
    const expected = expectedFacts(file);
    const panel = shown.get(file.path);
    const label = `${Object.keys(DAMAGE)[Number(/\d+/u.exec(file.segment))]}: ${file.path}`;
    // The report omits only the intact copies of healthy segments.
    if (panel || !expected.isGood) expect.soft(panel && shownFacts(panel), label).toEqual(expected);
  }
  expect(text).not.toContain('SECRET');
  expect(text).not.toContain(Buffer.from('SECRET').toString('hex'));
});

test('applies the rules of each node to identical files, and claims no unreadable offset', () => {
  const cwd = clusterWithDamage([[BAD_PAYLOAD]], {}, ['n2', 'n3']);
  writeFileSync(
    join(cwd, 'n3/malachi.format'),
    readFileSync(join(clusterWithDamage([[]], { isCurrent: true }), 'n3/malachi.format')),
  );
  const html = malachi(['report', '.', '--metadata', 'metadata.json', '--out', '-'], { cwd });
  const copies = readReport(html.stdout).details.flatMap((segment) => segment.copies);
  expect(Object.fromEntries(copies.map(({ node, files }) => [node, files.at(-1)?.state]))).toEqual({
    'malachi@n1': 'clean',
    'malachi@n2': 'rot',
    'malachi@n3': 'unreadable frame',
  });
  const sealed = readReport(html.stdout).details.find(({ name }) => name === 'case0-r0-s0');
  expect(
    Object.fromEntries(sealed?.copies.map(({ node, readable }) => [node, readable]) ?? []),
  ).toEqual({
    'malachi@n1': [{ first: 0, last: 17 }],
    'malachi@n2': [{ first: 0, last: 9 }],
    'malachi@n3': [{ first: 0, last: 5 }],
  });
});

test.each([
  ['before 0.26', {}, 'a record has a valid checksum but inconsistent lengths'],
  ['since 0.26', { isCurrent: true }, 'a frame that has a valid checksum but cannot be decoded'],
])('explain gives the position of a bad payload %s', (_, layout, reason) => {
  const cwd = clusterWithDamage([[BAD_PAYLOAD]], layout);
  const args = ['explain', 'case0-r0-s0', '.', '--metadata', 'metadata.json'];
  expect(malachi(args, { cwd }).stdout.replace(/\s+/gu, ' ')).toContain(
    `00000000000000000006.log, byte 188: ${reason}`,
  );
});

describe('a healthy segment with a torn tail', () => {
  function reportOnExample(...args: string[]): string {
    const cwd = tempDirectory();
    malachi(['fixture', '--example', '--out', 'demo'], { cwd });
    return malachi(['report', 'demo', '--metadata', 'demo/metadata.json', ...args], { cwd }).stdout;
  }

  test('has details for the torn copy only, and other healthy segments have none', () => {
    const { overview, rows, details } = readReport(reportOnExample('--out', '-'));
    const healthy = rows.filter(({ state }) => overview.segmentStates[state]?.tone === 'good');
    expect(healthy.filter((row) => row.details !== null).map(({ name }) => name)).toEqual([
      'orders-r0-s2',
    ]);
    expect(details.find(({ name }) => name === 'orders-r0-s2')?.copies).toMatchObject([
      { need: null, files: [{ state: 'torn', tone: 'work', damage: { kind: 'torn' } }] },
    ]);
  });

  test('has tail_details in JSON, because details means that a segment needs attention', () => {
    const { segments } = parseResult<{ segments: { segment: string; copies: object[] }[] }>(
      reportOnExample('--json'),
    );
    const copies = segments.find(({ segment }) => segment === 'orders-r0-s2')?.copies ?? [];
    expect(copies.filter((copy) => 'details' in copy)).toEqual([]);
    expect(copies.filter((copy) => 'tail_details' in copy)).toMatchObject([
      { state: 'good', tail_details: { damaged: [{ classification: 'torn' }] } },
    ]);
  });
});
