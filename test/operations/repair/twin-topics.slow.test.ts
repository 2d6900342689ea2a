/* TEST_SEEDS and TEST_FIRST_SEED select the seeds. TWIN_REPORT=FILE saves the counts of the outcomes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { NODES } from '../../helpers/clusters/snapshots.js';
import { logPaths } from '../../helpers/ledger/frames.js';
import { ACTIVE, sealed, setUp } from '../../helpers/ledger/one-segment.js';
import {
  seamlessForeignOffsets,
  survivingOffsets,
  twinCase,
  type TwinCase,
} from '../../helpers/ledger/twin-topics.js';
import { randomFrom, type Random } from '../../helpers/records/random.js';
import { readableFrames } from '../../helpers/operations/repairing.js';
import { distinctSeeds } from '../../helpers/seeds.js';

const SEEDS = distinctSeeds(
  300,
  [
    1, 3, 16, 25, 27, 33, 35, 38, 48, 51, 56, 58, 62, 67, 68, 95, 102, 110, 113, 121, 136, 139, 147,
    174, 183, 185, 217, 220, 221, 232, 233, 242, 257, 283, 294,
  ],
);
const SEGMENT = 't-r0-s0';
const REGRESSIONS = [1032, 1488, 1526, 1564, 1987, 100274];

interface Range {
  readonly first: number;
  readonly last: number;
}

interface Result {
  readonly exitCode: number;
  readonly unproven?: readonly { offsets: Range[]; kept: boolean }[];
  readonly segments?: readonly { missing: Range[]; filled: Range[]; conflict_records: number }[];
}

const counts: Record<string, number> = {};
const note = (outcome: string): void => void (counts[outcome] = (counts[outcome] ?? 0) + 1);

afterAll(() => {
  const path = process.env['TWIN_REPORT'];
  if (path !== undefined) writeFileSync(path, JSON.stringify(counts, null, 2));
});

const has = (ranges: readonly Range[], offset: number): boolean =>
  ranges.some(({ first, last }) => first <= offset && offset <= last);
const listed = ({ unproven = [] }: Result, isKept: boolean): Range[] =>
  unproven.flatMap(({ kept, offsets }) => (kept === isKept ? offsets : []));

async function checkSegment(segment: TwinCase, random: Random): Promise<void> {
  const { copies, format, intact, isSealed, produced } = segment;
  const cluster = setUp(copies, [isSealed ? sealed(produced) : ACTIVE]);
  const directories = copies.map((_, n) => join(cluster.directory, `${NODES[n]}`, SEGMENT));
  const [surviving, seamless] = [survivingOffsets(segment), seamlessForeignOffsets(segment)];
  const files = () =>
    directories.map((directory) => logPaths(directory).map((path) => readFileSync(path)));
  const foreignIn = (directory: string): number[] =>
    readableFrames(directory).flatMap((frame) =>
      frame.includes('foreign') ? Number(frame.readBigUInt64BE(10)) : [],
    );

  const outcomes = new Set<string>();
  const repair = async (...options: string[]): Promise<Result> => {
    const [before, foreignBefore] = [files(), directories.map(foreignIn)];
    const result: Result = await cluster.repair('--segment', SEGMENT, ...options);
    const { missing = [], filled = [] } = result.segments?.[0] ?? {};
    const where = `repair ${options.join(' ')}`;
    const lost = [...surviving].filter((offset) => has([...missing, ...filled], offset));
    expect(
      lost.filter((offset) => !has(listed(result, false), offset) && !options.includes('--prefer')),
      `${where}: intact records are called lost`,
    ).toEqual([]);
    for (const [n, directory] of directories.entries()) {
      const gained = foreignIn(directory).filter((offset) => !foreignBefore[n]?.includes(offset));
      const unlisted = gained.filter((offset) => !has(listed(result, true), offset));
      if (unlisted.length > 0 && !options.includes('--prefer'))
        outcomes.add(
          `wrote seamless foreign records ${options.length > 0 ? 'with --fill-lost' : 'without options'}`,
        );
      expect(
        unlisted.filter((offset) => !seamless.has(offset)),
        `${where}: unlisted foreign records`,
      ).toEqual([]);
      if (options.length === 0 && intact.includes(n))
        expect(
          gained.filter((offset) => !seamless.has(offset)),
          'an intact replica gained foreign records',
        ).toEqual([]);
      // Without an intact frame, nothing shows the format.
      if (surviving.size === 0) continue;
      const written = (files()[n] ?? []).filter(
        (file) => file.length > 0 && !before[n]?.some((old) => old.equals(file)),
      );
      expect(
        written.filter(
          (file) => file.toString('latin1', 0, 2) !== (format === 'batch' ? 'MB' : 'MQ'),
        ),
        `${where}: the format changed`,
      ).toEqual([]);
    }
    return result;
  };

  const [first] = (await repair()).segments ?? [];
  if (!first) throw new Error('repair printed no result');
  const isLost = first.missing.length > 0;
  outcomes.add(
    first.conflict_records > 0
      ? 'asked for a choice'
      : isLost
        ? 'reported lost records'
        : 'asked nothing',
  );
  if (first.conflict_records > 0)
    await repair('--fill-lost', '--prefer', `${NODES[random(copies.length)]}`);
  else if (isLost) await repair('--fill-lost');
  const damage = segment.faults.some((fault) => fault.includes('block'))
    ? 'foreign blocks'
    : 'ordinary damage';
  for (const outcome of outcomes) note(`${damage}: ${outcome}`);
}

test.each([...SEEDS, ...REGRESSIONS])(
  'never confuses a segment with its twin in silence: seed %i',
  async (seed) => {
    const random = randomFrom(seed);
    const segment = twinCase(random);
    const { format, isSealed, copies, faults } = segment;
    await checkSegment(segment, random).catch((error: Error) => {
      error.message = `${format}, ${isSealed ? 'sealed' : 'active'}, ${copies.length} replicas [${faults.join('; ')}]: ${error.message}`;
      throw error;
    });
  },
);
