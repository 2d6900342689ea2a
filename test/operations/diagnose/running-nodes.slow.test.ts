import { describe, expect, test } from 'vitest';
import { fileStem } from '../../../src/format/layout/names.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { remarkTexts } from '../../helpers/advice/remarks.js';
import { RECORD_BYTES, recordsOf } from '../../helpers/cli/small-cluster.js';
import { ChangingCluster } from '../../helpers/operations/changing-cluster.js';
import { command } from '../../helpers/raft/encoder.js';
import { VOLUMES, nodeName, register, seal, segment } from '../../helpers/raft/volumes.js';
import { commandArgv } from '../../../src/policy/commands/command-call.js';

const HEALTHY = { segments: [], steps: [], errors: [], summary: { isHealthy: true } };
const [S1, S2] = ['orders-r0-s1', 'orders-r0-s2'];
const ROLL = [seal(1, 10, 10 * RECORD_BYTES), register(2, 20)];

function expectFindings(diagnosis: Diagnosis, ...segments: string[]): void {
  expect(diagnosis.segments.map((one) => one.segment).sort()).toEqual(segments);
  expect(diagnosis.summary.isHealthy).toBe(false);
  expect(diagnosis.steps).not.toEqual([]);
}

const offersMove = ({ steps }: Diagnosis): boolean =>
  steps.some(({ choices = [] }) =>
    choices.some(({ commands }) => commands.flatMap(commandArgv).includes('mv')),
  );

describe.each(['log directories', 'agents'] as const)('with %s', (access) => {
  test('reports a primary that is still shorter, and that no node is known to run', async () => {
    const cluster = new ChangingCluster(access);
    cluster.write('r0-s1', 10, [15, 20, 20]);
    const diagnosis = await cluster.diagnose();
    expectFindings(diagnosis, S1);
    expect(diagnosis.segments[0]?.atRisk).toEqual([{ first: 15n, last: 19n }]);
    expect(diagnosis.running).toEqual(VOLUMES.map(nodeName));
    expect(diagnosis.assumedRunning).toEqual(diagnosis.running);
    expect(remarkTexts(diagnosis)).toEqual([expect.stringMatching(/^Assumed to be running: n1@/)]);
  });

  test('accepts a primary that was read first, and counts growth as evidence', async () => {
    const cluster = new ChangingCluster(access);
    cluster.write('r0-s1', 10, [15, 18, 20]);
    const diagnosis = await cluster.diagnose(() => cluster.write('r0-s1', 10, [20, 19, 20]));
    expect(diagnosis).toMatchObject({
      ...HEALTHY,
      lagging: [S1],
      assumedRunning: [nodeName('n3')],
    });
    expect(diagnosis.notKnown).toBeUndefined();
    expect(remarkTexts(diagnosis)).toContain('Running: n1@127.0.0.1 and n2@127.0.0.1.');
  });

  test('accepts copies that are created during the run', async () => {
    for (const ends of [
      [12, null, null],
      [null, null, null],
    ]) {
      const cluster = new ChangingCluster(access);
      cluster.write('r0-s1', 10, ends);
      const diagnosis = await cluster.diagnose(() => cluster.write('r0-s1', 10, [14, 12, 12]));
      expect(diagnosis).toMatchObject(HEALTHY);
      expect(diagnosis.activeWithoutFiles).toBeUndefined();
    }
  });

  test('accepts a file that was being rolled', async () => {
    const cluster = new ChangingCluster(access);
    cluster.writeFile('n2', 'r0-s1', `${fileStem(20n)}.sealed`);
    cluster.writeFile('n2', 'r0-s1', `${fileStem(10n)}.idx`, 'partial');
    expectFindings(await cluster.diagnose(), S1);
    const finish = () => cluster.write('r0-s1', 10, [20, 20, 20]);
    expect(await cluster.diagnose(finish)).toMatchObject(HEALTHY);
  });

  test.each([
    ['is missing', [20, null, 20], [20, null, 20]],
    ['is far behind', [5000, 20, 5000], [5000, 20, 5000]],
    ['stands still while the primary writes', [20, 18, 20], [30, 18, 30]],
  ])('reports a follower that %s', async (_, before, after) => {
    const cluster = new ChangingCluster(access);
    cluster.write('r0-s1', 10, before);
    expectFindings(await cluster.diagnose(() => cluster.write('r0-s1', 10, after)), S1);
  });

  describe.each(['a metadata file', 'the Raft state'] as const)('and %s', (source) => {
    /** Seals s1 at offset 20 and writes s2. The metadata learns of it only during the run. */
    function rolled(ends: readonly (number | null)[]) {
      const cluster = new ChangingCluster(access, source);
      cluster.writeFile('n1', 'r0-s1', 'SEALED');
      cluster.write('r0-s2', 20, ends);
      const diagnose = (change = (): void => undefined) =>
        cluster.diagnose(() => {
          cluster.commit(...ROLL);
          change();
        });
      return { cluster, diagnose };
    }

    test('accepts a roll after the metadata was read', async () => {
      const { cluster, diagnose } = rolled([23, 21, null]);
      const diagnosis = await diagnose(() => cluster.write('r0-s2', 20, [26, 25, 24]));
      expect(diagnosis).toMatchObject({ ...HEALTHY, newerThanMetadata: [S1, S2], lagging: [] });
    });

    test('accepts a fence if the next segment appears during the run', async () => {
      const { cluster, diagnose } = rolled([null, null, null]);
      const diagnosis = await diagnose(() => cluster.write('r0-s2', 20, [21, null, null]));
      expect(diagnosis).toMatchObject({ ...HEALTHY, newerThanMetadata: [S1] });
    });

    test('reports a fenced primary if no roll follows', async () => {
      expectFindings(await rolled([null, null, null]).cluster.diagnose(), S1);
    });

    test('reports a follower that lacks the end of a segment that was sealed', async () => {
      const { cluster, diagnose } = rolled([25, 25, 25]);
      cluster.writeLog('n2', 'r0-s1', 10, recordsOf(10, 18));
      expectFindings(await diagnose(), S1);
    });

    test.each([
      ['corruption', recordsOf(20, 25).fill(1, 100, 110)],
      ['a divergent copy', recordsOf(20, 25, 'new')],
      ['a shorter primary', recordsOf(20, 23)],
    ])('reports %s in a new segment, and does not offer to move it', async (_, bytes) => {
      const { cluster, diagnose } = rolled([25, 25, 25]);
      cluster.writeLog('n1', 'r0-s2', 20, bytes);
      const diagnosis = await diagnose();
      expectFindings(diagnosis, S2);
      expect(offersMove(diagnosis)).toBe(false);
    });

    test('reports a new segment that has too few replicas', async () => {
      expectFindings(await rolled([25, 25, null]).diagnose(), S2);
    });

    test.each([
      ['leaves a gap', 'r0-s2', 30],
      ['overlaps its predecessor', 'r0-s2', 15],
      ['starts a range without a split', 'r1-s0', 0],
    ])('reports a stray segment that %s', async (_, name, start) => {
      const cluster = new ChangingCluster(access, source);
      cluster.write(name, start, [35, 35, 35]);
      const diagnosis = await cluster.diagnose();
      expectFindings(diagnosis, `orders-${name}`);
      // A file that lacks a segment of every replica may be old. Only the Raft state shows that it is a stray.
      expect(offersMove(diagnosis)).toBe(source === 'the Raft state');
    });
  });

  test('accepts several rolls and a split since a metadata file was saved', async () => {
    const cluster = new ChangingCluster(access);
    cluster.writeFile('n1', 'r0-s1', 'SEALED');
    cluster.write('r1-s0', 0, [5, 5, 5]);
    cluster.write('r1-s1', 5, [8, 8, 8]);
    cluster.write('r2-s0', 0, [3, 3, 3]);
    const diagnosis = await cluster.diagnose();
    expect(diagnosis).toMatchObject(HEALTHY);
    expect(diagnosis.newerThanMetadata).toHaveLength(4);
  });

  test('reports a segment that the Raft state still does not list', async () => {
    const cluster = new ChangingCluster(access, 'the Raft state');
    cluster.write('r0-s2', 20, [25, 25, 25]);
    expectFindings(await cluster.diagnose(), S2);
  });

  test('accepts a missing segment only if the Raft state has since deleted it', async () => {
    const cluster = new ChangingCluster(access, 'the Raft state');
    cluster.write('r0-s0', 0, [null, null, null]);
    expectFindings(await cluster.diagnose(), 'orders-r0-s0');
    const expire = () => cluster.commit(command('delete_segment', segment(0)));
    expect(await cluster.diagnose(expire)).toMatchObject(HEALTHY);
  });
});
