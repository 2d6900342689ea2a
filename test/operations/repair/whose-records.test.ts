import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { frames } from '../../helpers/clusters/copies.js';
import {
  SEGMENT,
  otherIn,
  rotIn,
  writeCopy,
  type LogSpec,
} from '../../helpers/clusters/repair-files.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { carryOut, judgeCluster, storedBytes } from '../../helpers/operations/repairing.js';

/*
 * A repair writes records into copies. It must never write one to an offset that it does not carry, nor over another
 * version of it, nor one that was made up while the true one may be somewhere.
 */

const START = 120;
const END = 145;
const truth = frames(START, END);
const seal = {
  startOffset: BigInt(START),
  endOffset: BigInt(END),
  byteSize: BigInt(truth.length),
};
const rot = (offset: number) => ({ damage: rotIn(START, offset) });

/** A node for each copy, of one file that has the records 120 to 144 and its damage. */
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

const outcomes = ({ copies }: ReturnType<typeof judgeCluster>) =>
  copies.map(({ judgement, problem }) => judgement?.outcome ?? problem?.code);

/** Carries the judgement out. @returns what each copy holds then. */
function mended(cluster: ReturnType<typeof clusterOf>, judged: ReturnType<typeof judgeCluster>) {
  carryOut(judged.copies.flatMap(({ judgement }) => judgement?.mend ?? []));
  return [...cluster.roots.values()].map((root) => storedBytes(join(root, SEGMENT)));
}

describe('records at other places than their offsets', () => {
  /** As `salvage` leaves them: record 131 is gone, and those behind it stand one place too early. */
  const without131 = () => Buffer.concat([frames(START, 131), frames(132, END)]);

  it('are taken for no other record', () => {
    const cluster = clusterOf([rot(131), rot(131), { damage: without131 }]);
    const judged = judgeCluster(cluster, seal);
    expect(outcomes(judged)).toEqual(['incomplete', 'incomplete', 'incomplete']);
    expect(judged.missing).toMatchObject([{ first: 131n, last: 131n }]);
    expect(outcomes(judgeCluster(cluster, null))).toEqual([
      'incomplete',
      'incomplete',
      'incomplete',
    ]);
  });

  it('are put right where the missing one is known', () => {
    const cluster = clusterOf([{}, { damage: without131 }]);
    const judged = judgeCluster(cluster, seal);
    expect(outcomes(judged)).toEqual(['whole', 'mended']);
    expect(mended(cluster, judged)).toEqual([truth, truth]);
  });

  it('of another segment are not written over whole ones', () => {
    const cluster = clusterOf([{ damage: () => frames(20, 45) }, rot(START), rot(START)]);
    const judged = judgeCluster(cluster, seal);
    expect(outcomes(judged)).toEqual(['incomplete', 'incomplete', 'incomplete']);
    expect(judged.missing).toMatchObject([{ first: 120n, last: 120n }]);
  });

  it('that are there twice stay, unless the metadata or another copy tells that one is too many', () => {
    const twice = () => Buffer.concat([frames(START, 132), frames(131, END)]);
    expect(outcomes(judgeCluster(clusterOf([{ damage: twice }]), null))).toEqual(['incomplete']);
    const sealed = clusterOf([{ damage: twice }]);
    expect(mended(sealed, judgeCluster(sealed, seal))).toEqual([truth]);
    const active = clusterOf([{ damage: twice }, {}]);
    expect(mended(active, judgeCluster(active, null))).toEqual([truth, truth]);
  });

  it('of another segment make no record of a log that goes on', () => {
    const cluster = clusterOf([{}, { damage: () => frames(20, 60) }]);
    const judged = judgeCluster(cluster, null);
    expect(judged.missing).toEqual([]);
    expect(judged.copies[1]?.judgement?.reason).toContain('the repair removes 40 records');
    expect(mended(cluster, judged)).toEqual([truth, Buffer.alloc(0)]);
  });
});

describe('another version of a record', () => {
  const other = otherIn(START, 140);
  const rotted = rotIn(START, 130);

  it('is a conflict where more nodes have it whole, though behind a damage', () => {
    const cluster = clusterOf([{ damage: other }, rot(130), rot(131)]);
    const judged = judgeCluster(cluster, seal);
    expect(outcomes(judged)).toEqual(['conflict', 'conflict', 'conflict']);
    expect(judged.conflicts).toMatchObject([
      { offset: 140n, versions: [{ in: ['malachi@n1'] }, { in: ['malachi@n2', 'malachi@n3'] }] },
    ]);
    const preferred = judgeCluster(cluster, seal, 'malachi@n2');
    expect(outcomes(preferred)).toEqual(['mended', 'mended', 'mended']);
    expect(mended(cluster, preferred)).toEqual([truth, truth, truth]);
  });

  it('is a conflict of one against one, and replaced where more nodes have the one in their chain', () => {
    const two = clusterOf([{ damage: other }, rot(130)]);
    expect(outcomes(judgeCluster(two, seal))).toEqual(['conflict', 'conflict']);
    const preferred = judgeCluster(two, seal, 'malachi@n2');
    expect(mended(two, preferred)).toEqual([truth, truth]);
    const three = clusterOf([{}, { damage: (bytes) => rotted(other(bytes)) }, {}]);
    expect(mended(three, judgeCluster(three, seal))).toEqual([truth, truth, truth]);
  });

  it('of a donor alone never outweighs what nodes have', () => {
    const cluster = clusterOf([rot(START), rot(START)], other(Buffer.from(truth)));
    const judged = judgeCluster(cluster, seal);
    expect(outcomes(judged)).toEqual(['conflict', 'conflict']);
    expect(judged.conflicts).toMatchObject([{ offset: 140n }]);
  });
});

describe('a damaged last record of a log that goes on', () => {
  it('is taken from another copy where that is preferred, and else said to be there', () => {
    const cluster = clusterOf([
      rot(144),
      {},
      { damage: (bytes) => bytes.subarray(0, -5) },
      { to: 140 },
    ]);
    const judged = judgeCluster(cluster, null);
    const reasons = judged.copies.map(({ judgement }) => judgement?.reason);
    expect(reasons[0]).toContain('--prefer malachi@n2');
    expect(reasons[2]).toContain('--prefer malachi@n2');
    // Blank bytes behind it are no damage.
    const blank = (bytes: Buffer) => Buffer.concat([rotIn(START, 144)(bytes), Buffer.alloc(4096)]);
    const allocated = judgeCluster(clusterOf([{ damage: blank }, {}]), null, 'malachi@n2');
    expect(allocated.copies[0]?.judgement).toMatchObject({ outcome: 'mended', reason: null });
    const preferred = judgeCluster(cluster, null, 'malachi@n2');
    expect(preferred.copies.map(({ judgement }) => judgement?.reason)).toEqual([
      null,
      null,
      null,
      null,
    ]);
    expect(mended(cluster, preferred)).toEqual([truth, truth, truth, frames(START, 140)]);
  });
});

describe('a copy that cannot be read', () => {
  it('may have what is damaged elsewhere: nothing is made up', () => {
    const cluster = clusterOf([rot(131), {}, rot(131)]);
    const unreadable = join(cluster.roots.get('malachi@n2') ?? '', SEGMENT);
    const disk = new FaultyDisk().inject(
      { kind: 'fail', code: 'EACCES' },
      ({ name, path }) => name === 'open' && path.startsWith(unreadable),
    );
    const remaking = { healBits: true, splice: true };
    const judged = judgeCluster(cluster, seal, null, disk, remaking);
    expect(outcomes(judged)).toEqual(['incomplete', 'EACCES', 'incomplete']);
    expect(judged.copies[0]?.judgement?.reason).toContain('an unreadable copy');
    expect(judged.healed).toEqual([]);
    // Nor is its place known where nothing of its log directory can be read.
    const nothing = new FaultyDisk().inject({ kind: 'fail', code: 'EACCES' }, ({ path }) =>
      path.startsWith(cluster.roots.get('malachi@n2') ?? ''),
    );
    const without = judgeCluster(cluster, seal, null, nothing, remaking);
    expect(outcomes(without)).toEqual(['incomplete', 'EACCES', 'incomplete']);
    expect(readFileSync(join(unreadable, `${'120'.padStart(20, '0')}.log`))).toEqual(truth);
  });
});
