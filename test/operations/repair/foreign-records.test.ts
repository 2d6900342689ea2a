import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { frames } from '../../helpers/clusters/copies.js';
import {
  SEGMENT,
  divergeAt,
  rotIn,
  writeCopy,
  type LogSpec,
} from '../../helpers/clusters/repair-files.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { applyPlans, assessCluster, storedBytes } from '../../helpers/operations/repairing.js';

/*
 * Repair must never write a record at the wrong offset, overwrite another version of it, or
 * reconstruct it while the original may still exist elsewhere.
 */

const START = 120;
const END = 145;
const truth = frames(START, END);
const seal = {
  startOffset: BigInt(START),
  endOffset: BigInt(END),
  byteSize: BigInt(truth.length),
  lost: [],
};
const rot = (offset: number) => ({ damage: rotIn(START, offset) });

/** Creates one node per copy, each with one file of records 120 to 144 and the given faults. */
function clusterOf(copies: readonly Partial<LogSpec>[], donor?: Buffer) {
  const place = tempDirectory();
  const roots = new Map<string, string>();
  for (const [n, spec] of copies.entries()) {
    const root = join(place, `n${n + 1}`);
    writeCopy(root, [{ from: START, to: END, ...spec }]);
    roots.set(`malachi@n${n + 1}`, root);
  }
  const donors = donor ? [join(place, 'donor.log')] : [];
  for (const path of donors) writeFileSync(path, donor ?? '');
  return { segment: SEGMENT, start: BigInt(START), truth: [], roots, donors };
}

const outcomes = ({ copies }: ReturnType<typeof assessCluster>) =>
  copies.map(({ assessment, problem }) => assessment?.outcome ?? problem?.code);

/** Applies the assessment and returns the resulting contents of each copy. */
function applyAndRead(
  cluster: ReturnType<typeof clusterOf>,
  assessment: ReturnType<typeof assessCluster>,
) {
  applyPlans(assessment.copies.flatMap(({ assessment }) => assessment?.rebuild ?? []));
  return [...cluster.roots.values()].map((root) => storedBytes(join(root, SEGMENT)));
}

describe('records whose position does not match their offset', () => {
  /** Like `salvage` output: record 131 is missing, so later records are one position early. */
  const without131 = () => Buffer.concat([frames(START, 131), frames(132, END)]);

  it('are not mistaken for other records', () => {
    const cluster = clusterOf([rot(131), rot(131), { damage: without131 }]);
    const assessment = assessCluster(cluster, seal);
    expect(outcomes(assessment)).toEqual(['incomplete', 'incomplete', 'incomplete']);
    expect(assessment.missing).toMatchObject([{ first: 131n, last: 131n }]);
    expect(outcomes(assessCluster(cluster, null))).toEqual([
      'incomplete',
      'incomplete',
      'incomplete',
    ]);
  });

  it('are repositioned if the missing record is available', () => {
    const cluster = clusterOf([{}, { damage: without131 }]);
    const assessment = assessCluster(cluster, seal);
    expect(outcomes(assessment)).toEqual(['whole', 'mended']);
    expect(applyAndRead(cluster, assessment)).toEqual([truth, truth]);
  });

  it('never overwrite intact records if they come from another segment', () => {
    const cluster = clusterOf([{ damage: () => frames(20, 45) }, rot(START), rot(START)]);
    const assessment = assessCluster(cluster, seal);
    expect(outcomes(assessment)).toEqual(['incomplete', 'incomplete', 'incomplete']);
    expect(assessment.missing).toMatchObject([{ first: 120n, last: 120n }]);
  });

  it('are kept as duplicates unless the metadata or another copy shows an excess', () => {
    const twice = () => Buffer.concat([frames(START, 132), frames(131, END)]);
    expect(outcomes(assessCluster(clusterOf([{ damage: twice }]), null))).toEqual(['incomplete']);
    const sealed = clusterOf([{ damage: twice }]);
    expect(applyAndRead(sealed, assessCluster(sealed, seal))).toEqual([truth]);
    const active = clusterOf([{ damage: twice }, {}]);
    expect(applyAndRead(active, assessCluster(active, null))).toEqual([truth, truth]);
  });

  it('are not added to an active segment if they come from another segment', () => {
    const cluster = clusterOf([{}, { damage: () => frames(20, 60) }]);
    const assessment = assessCluster(cluster, null);
    expect(assessment.missing).toEqual([]);
    expect(assessment.copies[1]?.assessment?.reason).toContain('the repair removes 40 records');
    expect(applyAndRead(cluster, assessment)).toEqual([truth, Buffer.alloc(0)]);
  });
});

describe('another version of a record', () => {
  const other = divergeAt(START, 140);
  const rotted = rotIn(START, 130);

  it('is a conflict if more nodes have it intact, even after corruption', () => {
    const cluster = clusterOf([{ damage: other }, rot(130), rot(131)]);
    const assessment = assessCluster(cluster, seal);
    expect(outcomes(assessment)).toEqual(['conflict', 'conflict', 'conflict']);
    expect(assessment.conflicts).toMatchObject([
      { offset: 140n, versions: [{ in: ['malachi@n1'] }, { in: ['malachi@n2', 'malachi@n3'] }] },
    ]);
    const preferred = assessCluster(cluster, seal, 'malachi@n2');
    expect(outcomes(preferred)).toEqual(['mended', 'mended', 'mended']);
    expect(applyAndRead(cluster, preferred)).toEqual([truth, truth, truth]);
  });

  it('is a conflict in a tie, and is replaced if a majority has a readable version', () => {
    const two = clusterOf([{ damage: other }, rot(130)]);
    expect(outcomes(assessCluster(two, seal))).toEqual(['conflict', 'conflict']);
    const preferred = assessCluster(two, seal, 'malachi@n2');
    expect(applyAndRead(two, preferred)).toEqual([truth, truth]);
    const three = clusterOf([{}, { damage: (bytes) => rotted(other(bytes)) }, {}]);
    expect(applyAndRead(three, assessCluster(three, seal))).toEqual([truth, truth, truth]);
  });

  it('never overrides the nodes if only a donor has it', () => {
    const cluster = clusterOf([rot(START), rot(START)], other(Buffer.from(truth)));
    const assessment = assessCluster(cluster, seal);
    expect(outcomes(assessment)).toEqual(['conflict', 'conflict']);
    expect(assessment.conflicts).toMatchObject([{ offset: 140n }]);
  });
});

describe('a corrupt last record of an active segment', () => {
  it('is repaired from a preferred copy, and otherwise reported as available', () => {
    const cluster = clusterOf([
      rot(144),
      {},
      { damage: (bytes) => bytes.subarray(0, -5) },
      { to: 140 },
    ]);
    const assessment = assessCluster(cluster, null);
    const reasons = assessment.copies.map(({ assessment }) => assessment?.reason);
    expect(reasons[0]).toContain('--prefer malachi@n2');
    expect(reasons[2]).toContain('--prefer malachi@n2');
    // Trailing zeros are not corruption.
    const blank = (bytes: Buffer) => Buffer.concat([rotIn(START, 144)(bytes), Buffer.alloc(4096)]);
    const allocated = assessCluster(clusterOf([{ damage: blank }, {}]), null, 'malachi@n2');
    expect(allocated.copies[0]?.assessment).toMatchObject({ outcome: 'mended', reason: null });
    const preferred = assessCluster(cluster, null, 'malachi@n2');
    expect(preferred.copies.map(({ assessment }) => assessment?.reason)).toEqual([
      null,
      null,
      null,
      null,
    ]);
    expect(applyAndRead(cluster, preferred)).toEqual([truth, truth, truth, frames(START, 140)]);
  });
});

describe('an unreadable copy', () => {
  it('prevents reconstruction because it may contain the original record', () => {
    const cluster = clusterOf([rot(131), {}, rot(131)]);
    const unreadable = join(cluster.roots.get('malachi@n2') ?? '', SEGMENT);
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EACCES' },
      ({ name, path }) => name === 'open' && path.startsWith(unreadable),
    );
    const reconstructing = { healBits: true, splice: true };
    const assessment = assessCluster(cluster, seal, null, disk, reconstructing);
    expect(outcomes(assessment)).toEqual(['incomplete', 'EACCES', 'incomplete']);
    expect(assessment.copies[0]?.assessment?.reason).toContain('an unreadable copy');
    expect(assessment.healed).toEqual([]);
    // If the entire log directory is unreadable, the location of the copy is unknown too.
    const nothing = new FaultyDisk().inject({ kind: 'fail', code: 'EACCES' }, ({ path }) =>
      path.startsWith(cluster.roots.get('malachi@n2') ?? ''),
    );
    const without = assessCluster(cluster, seal, null, nothing, reconstructing);
    expect(outcomes(without)).toEqual(['incomplete', 'EACCES', 'incomplete']);
    expect(readFileSync(join(unreadable, `${'120'.padStart(20, '0')}.log`))).toEqual(truth);
  });
});
