import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { frames } from '../../helpers/clusters/copies.js';
import { rotIn } from '../../helpers/clusters/repair-files.js';
import { contentState } from '../../helpers/disk/tree-state.js';
import { activeCluster } from '../../helpers/operations/active-cluster.js';
import { storedBytes } from '../../helpers/operations/repairing.js';

const whole = frames(0, 9);

describe('an unavailable copy', () => {
  const ends = () =>
    activeCluster([{ from: 0, to: 7 }], [{ from: 0, to: 9 }], [{ from: 0, to: 9 }]);

  test('blocks a resync until it is excluded, because it may be the longest', () => {
    const { place, directory, run } = ends();
    const before = contentState(place);
    const left = run(['--apply'], ['n1', 'n2']);
    expect([left.status, left.outcomes]).toEqual([1, ['short', 'whole']]);
    expect(left.segment?.absent).toEqual(['malachi@n3']);
    expect(contentState(place)).toEqual(before);
    const done = run(['--apply', '--without', 'malachi@n3'], ['n1', 'n2']);
    expect([done.status, done.outcomes]).toEqual([0, ['mended', 'whole']]);
    expect(storedBytes(directory('n1')).equals(whole)).toBe(true);
  });

  test('may complete the majority for a corrupt record that only one other copy has', () => {
    const destroyLastTwo = (bytes: Buffer) => bytes.fill('?', frames(0, 7).length);
    const shorter = [{ from: 0, to: 8 }];
    const { run } = activeCluster([{ from: 0, to: 9, damage: destroyLastTwo }], shorter, shorter);
    // Two of three replicas end before offset 8, so that record was never acknowledged.
    expect(run([]).segment?.copies[0]).toMatchObject({ outcome: 'mended', reason: null });
    const withoutN3 = run(['--without', 'malachi@n3'], ['n1', 'n2']);
    expect(withoutN3.segment?.copies[0]?.reason).toContain('from offset 8 onward');
  });

  test('is reported with instructions for supplying or excluding it', () => {
    const { place } = ends();
    const nodes = ['n1', 'n2'].flatMap((name) => [
      '--node',
      `malachi@${name}=${join(place, name)}`,
    ]);
    const { stdout } = malachi(['repair', ...nodes, '--metadata', join(place, 'topics.json')]);
    const text = stdout.replace(/\s+/g, ' ');
    expect(text).toContain('Not available: the copies of 1 active segment on malachi@n3.');
    expect(text).toContain('--node malachi@n3=LOG_DIR');
    expect(text).toContain('--without malachi@n3.');
  });

  test('leaves the repair incomplete if the repaired copies are still out of sync', () => {
    const { run, directory } = activeCluster(
      [{ from: 0, to: 7, damage: rotIn(0, 3) }],
      [{ from: 0, to: 9 }],
      [{ from: 0, to: 9 }],
    );
    const { status, outcomes } = run(['--apply'], ['n1', 'n2']);
    expect([status, outcomes]).toEqual([1, ['mended', 'whole']]);
    expect(storedBytes(directory('n1')).equals(frames(0, 7))).toBe(true);
  });

  test('blocks the creation of a missing copy until it is excluded', () => {
    const { run, directory } = ends();
    rmSync(directory('n1'), { recursive: true });
    expect(run([], ['n1', 'n2']).outcomes).toEqual(['short', 'whole']);
    expect(run(['--without', 'malachi@n3'], ['n1', 'n2']).outcomes).toEqual(['mended', 'whole']);
  });

  test('can be replaced by donors that continue from the end of a copy', () => {
    const { place, run, directory } = ends();
    const donor = join(place, 'piece.log');
    writeFileSync(donor, frames(6, 9));
    const { status, outcomes } = run(['--apply', '--donor', donor], ['n1']);
    expect([status, outcomes]).toEqual([0, ['mended']]);
    expect(storedBytes(directory('n1')).equals(whole)).toBe(true);
  });

  test('can be excluded only if its node is in a replica set', () => {
    const { place } = ends();
    const nodes = ['n1', 'n2'].flatMap((name) => [
      '--node',
      `malachi@${name}=${join(place, name)}`,
    ]);
    const args = ['repair', ...nodes, '--without', 'malachi@n9'];
    expect(malachi(args).status).toBe(2);
    expect(malachi([...args, '--metadata', join(place, 'topics.json')]).status).toBe(2);
  });
});
