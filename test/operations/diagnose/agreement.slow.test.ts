import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseLossless, runInProcess } from '../../helpers/cli/in-process.js';
import { makeFaultyCluster } from '../../helpers/clusters/faulty-cluster.js';
import { randomFrom } from '../../helpers/records/random.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { FIRST_SEED, seedCount } from '../../helpers/seeds.js';

const CLUSTERS = seedCount(12);

interface Copy {
  readonly state: string;
  readonly need: string;
  readonly orphaned_fence: boolean;
}

interface RepairedSegment {
  readonly segment: string;
  readonly copies: readonly { readonly replica: string; readonly outcome: string }[];
}

const GOOD: Copy = { state: 'good', need: 'nothing', orphaned_fence: false };

/** Maps the result of another command to the states that diagnose may report for the copy. */
const STATES: Readonly<Record<string, readonly string[]>> = {
  // Results of compare.
  good: ['good', 'bad_index', 'good_after_settle'],
  good_after_settle: ['good_after_settle'],
  short: ['short'],
  damaged: ['damaged'],
  missing: ['missing'],
  // Results of settle.
  trimmed: ['good_after_settle'],
  fenced: ['good', 'bad_index', 'good_after_settle'],
  confirmed: ['good_after_settle'],
};
/** Maps a repair outcome to the needs that diagnose may report for the copy. */
const NEEDS: Readonly<Record<string, readonly string[]>> = {
  mended: ['repair'],
  healed: ['repair'],
  incomplete: ['keep'],
  conflict: ['decide', 'retake'],
  unsettled: ['settle'],
  whole: ['nothing', 'settle', 'seal', 'backfill', 'repair'],
};

test('agrees with compare, plan-overrun, settle and repair about every copy', async () => {
  const directory = tempDirectory();
  for (let seed = FIRST_SEED; seed < FIRST_SEED + CLUSTERS; seed++) {
    const own = join(directory, `${seed}`);
    mkdirSync(own);
    makeFaultyCluster(randomFrom(seed), own);
    const runJson = async <T>(command: string, ...options: string[]): Promise<T> => {
      const file = join(own, 'cluster.json');
      const { stdout } = await runInProcess([command, '--json', '--cluster', file, ...options]);
      return parseLossless<T>(stdout);
    };
    const { segments, exceeded_seals: exceededSeals = [] } = await runJson<{
      segments: { segment: string; copies: (Copy & { node: string })[] }[];
      exceeded_seals?: string[];
    }>('diagnose');
    const confirmations = exceededSeals.flatMap((segment) => ['--trust-metadata', segment]);
    const diagnosed = new Map(
      segments.flatMap(({ segment, copies }) =>
        copies.map((copy) => [`${segment}/${copy.node}`, copy] as const),
      ),
    );
    const diagnosisOf = (segment: string, node: string): Copy =>
      diagnosed.get(`${segment}/${node}`) ?? GOOD;

    const compared = await runJson<{
      segments: {
        segment: string;
        seal: { copies: Record<string, { standing: string }> } | null;
      }[];
    }>('compare');
    for (const { segment, seal } of compared.segments) {
      for (const [node, { standing }] of Object.entries(seal?.copies ?? {})) {
        const what = `seed ${seed}: compare calls ${segment}/${node} ${standing}`;
        expect(STATES[standing], what).toContain(diagnosisOf(segment, node).state);
      }
    }

    const settled = await runJson<{
      results: { replica: string; segment: string; outcome: string }[];
    }>('settle', '--all', ...confirmations);
    for (const { replica, segment, outcome } of settled.results) {
      const what = `seed ${seed}: settle calls ${segment}/${replica} ${outcome}`;
      expect(STATES[outcome], what).toContain(diagnosisOf(segment, replica).state);
    }

    const plan = await runJson<{
      actions: { replica: string; segment: string }[];
      short: { replica: string; segment: string }[];
      orphaned_fences: { replica: string; segment: string }[];
    }>('plan-overrun');
    for (const { replica, segment } of [...plan.actions, ...plan.short]) {
      const what = `seed ${seed}: plan-overrun names ${segment}/${replica}`;
      expect(diagnosisOf(segment, replica).state, what).not.toBe('good');
    }
    const orphans = plan.orphaned_fences.map(({ replica, segment }) => `${segment}/${replica}`);
    const fenced = [...diagnosed].flatMap(([copy, { orphaned_fence: is }]) => (is ? copy : []));
    expect(orphans.sort(), `seed ${seed}`).toEqual(fenced.sort());

    const repair = async (...options: string[]) =>
      (await runJson<{ segments: RepairedSegment[] }>('repair', ...options)).segments;
    const repaired: RepairedSegment[] = [];
    for (const result of await repair()) {
      // A repair refuses to truncate a record that it can reconstruct, and asks for these options.
      const reconstruction = ['--segment', result.segment, '--heal-bits', '--splice'];
      const isRefused = result.copies.some(({ outcome }) => outcome === 'refused');
      repaired.push(...(isRefused ? await repair(...reconstruction) : [result]));
    }
    for (const { segment, copies } of repaired) {
      for (const { replica, outcome } of copies) {
        const what = `seed ${seed}: repair calls ${segment}/${replica} ${outcome}`;
        if (outcome !== 'skipped')
          expect(NEEDS[outcome], what).toContain(diagnosisOf(segment, replica).need);
      }
    }
  }
});
