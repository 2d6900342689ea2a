/* Raft directories that are not the only, the current or the node's own state. */
import { cpSync, mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import {
  N1,
  N2,
  N3,
  actionsOf,
  pathsBelow,
  realVolumes,
  remove,
  startsOf,
  type ShownDiagnosis,
} from '../../helpers/raft/real-volumes.js';
import { goldenCase, nodeName } from '../../helpers/raft/volumes.js';

describe('several histories', () => {
  test('replaced members are reported with what they list', () => {
    const { run, page } = realVolumes('boot/three-after-race');
    expect(page().match(/lists 5 segments, but was replaced/g)).toHaveLength(2);
    const { status, stderr } = run(
      'metadata --ra-dir v/n1 --ra-dir v/n2 --ra-dir v/n3 --out m.json',
    );
    expect(stderr).toContain('was replaced');
    expect(status).toBe(1);
  });

  test('giving up the replaced members does not allow a start that deletes their segments', () => {
    const { diagnose, follow } = realVolumes('raft-replaced');
    follow(diagnose().steps.flatMap(({ choices = [] }) => choices));
    expect(actionsOf(diagnose())).toEqual(['metadata', 'diagnose']);
  });

  test("another cluster's Raft directory blocks a start until it is moved aside", () => {
    const { root, run, diagnose, follow } = realVolumes('boot/three');
    remove(join(root, 'n3/ra'));
    cpSync(goldenCase('killed/n3/ra'), join(root, 'n3/ra'), { recursive: true });
    expect(run('metadata --ra-dir v/n1 --ra-dir v/n2 --ra-dir v/n3 --out m.json').status).toBe(1);
    const diagnosis = diagnose();
    expect(diagnosis.start_order).toBe('forbidden');
    const choices = diagnosis.steps.flatMap((step) => step.choices ?? []);
    follow(choices.filter(({ when }) => when.includes(nodeName('n3'))));
    expect(startsOf(diagnose())).toEqual([['n1', 'n2'].map(nodeName), [nodeName('n3')]]);
  });

  test('a majority that was restored from an older backup must not outvote the newest member', () => {
    const { root, diagnose } = realVolumes('short');
    // Without the WAL and the applied indexes, the segment files are a consistent older state.
    pathsBelow(root, /^n[23].*(\.wal|meta\.dets|_marker)$/).forEach(remove);
    const diagnosis = diagnose();
    expect(diagnosis.start_order).toBe('forbidden');
    expect(diagnosis.errors[0]?.message).toContain(`is missing on ${N2} and ${N3}`);
  });
});

describe('other entries of ra/', () => {
  test('a copy of a node directory is mentioned and ignored', () => {
    const { find, page } = realVolumes('boot/three');
    const directory = find(/ra\/n1@[^/]+$/);
    cpSync(directory, `${directory}.bak`, { recursive: true });
    expect(page()).toMatch(/^Healthy.*Ignored copies of Raft directories: \S+\.bak/);
  });

  test('a volume that was started under two names gets its name back', () => {
    const { root, diagnose, follow, page } = realVolumes('boot/single');
    mkdirSync(join(root, 'ra/malachi@3f9a1c'));
    writeFileSync(join(root, 'ra/malachi@3f9a1c/0000000000000001.wal'), 'RAWA\x01');
    expect(page()).toMatch(/node name back to nonode@nohost.*Do not set MALACHI_ADOPT/);
    follow(diagnose().steps);
    expect(diagnose().steps).toEqual([]);
  });

  test('a node directory with the state of another node is damaged', () => {
    const { root, diagnose } = realVolumes('short');
    remove(join(root, 'n3/ra', N3));
    renameSync(join(root, 'n2/ra', N2), join(root, 'n3/ra', N3));
    expect(diagnose().raft_nodes.map(({ state }) => state)).toEqual([
      'intact',
      'missing',
      'damaged',
    ]);
  });

  test('macOS companion files are skipped when reading, and removed before a start', () => {
    const { root, run, diagnose, follow } = realVolumes('boot/single-restarted');
    const files = readdirSync(root, { recursive: true }).length;
    for (const path of pathsBelow(root, /\.(wal|segment)$/))
      writeFileSync(path.replace(/[^/]+$/, '._$&'), '\0\x05\x16\x07\0\x02\0\0');
    expect(run('metadata --ra-dir v --out m.json').status).toBe(0);
    const diagnosis = diagnose();
    expect(actionsOf(diagnosis)).toEqual(['backup', 'remove_stray_files', 'start', 'check']);
    follow(diagnosis.steps);
    expect(readdirSync(root, { recursive: true })).toHaveLength(files);
    expect(diagnose().steps).toEqual([]);
  });
});

describe("a peer's files", () => {
  test.each(['', 'names.dets'])('leave the metadata of the majority usable: ra/NODE/%s', (file) => {
    const { root, run, diagnose } = realVolumes('group-allshort');
    remove(join(root, 'n3/ra', N3, file));
    cpSync(join(root, 'n2/ra', N2, file), join(root, 'n3/ra', N3, file), { recursive: true });
    run('diagnose v --plan-out plan.json --fill-lost orders-r0-s5');
    run('apply plan.json --apply');
    const diagnosis = diagnose();
    expect(diagnosis).toMatchObject({ segments: [], consumer_groups: [] });
    expect(startsOf(diagnosis)).toEqual([[N1, N2], [N3]]);
  });

  test('are an error if two volumes then name the same node', () => {
    const { root, run } = realVolumes('short');
    remove(join(root, 'n3/ra'));
    cpSync(join(root, 'n2/ra'), join(root, 'n3/ra'), { recursive: true });
    const { status, stderr } = run('diagnose v');
    expect(stderr).toContain('found its Raft directory on n2 and n3');
    expect(status).toBe(2);
  });

  test('are an error if the volumes are named the other way round', () => {
    const { root, run } = realVolumes('short');
    for (const [from, to] of [
      ['n2', '.'],
      ['n3', 'n2'],
      ['.', 'n3'],
    ])
      renameSync(join(root, `${from}/ra`), join(root, `${to}/ra`));
    const { status, stderr } = run('diagnose v');
    expect(stderr).toContain(`v/n2 is named after ${N2}, but has the Raft directory of ${N3}`);
    expect(status).toBe(2);
  });
});

test('a member directory can be a symbolic link', () => {
  const { cwd, find, page } = realVolumes('boot/single-restarted');
  const member = find(/MALACH\w+$/);
  renameSync(member, join(cwd, 'moved'));
  symlinkSync(join(cwd, 'moved'), member);
  expect(page()).toMatch(/^Healthy/);
});

test.each([/n3\/ra$|n3\/ra\//, /n3\/ra\/./, /n3\/.*\.wal$/])(
  'no node starts while %s cannot be read, but running nodes are still checked',
  async (denied) => {
    const { root, run, cwd } = realVolumes('boot/three');
    run('metadata --ra-dir v/n1 --ra-dir v/n2 --out saved.json');
    const allowed = (path: string): string => {
      if (denied.test(path)) throw new StorageError('EACCES', path, `${path}: denied`);
      return path;
    };
    const disk = overlay(nodeDisk, {
      open: (path, mode) => nodeDisk.open(allowed(path), mode),
      readDirectory: (path) => nodeDisk.readDirectory(allowed(path)),
      someNames: (path, limit) => nodeDisk.someNames(allowed(path), limit),
    });
    const diagnose = async (...flags: string[]) => {
      const args = ['diagnose', root, '--metadata', join(cwd, 'saved.json'), '--json', ...flags];
      return JSON.parse((await runInProcess(args, disk)).stdout) as ShownDiagnosis;
    };
    const stopped = await diagnose();
    expect(stopped.raft_nodes.map(({ state }) => state)).toEqual(['intact', 'intact', 'unchecked']);
    expect(stopped.errors[0]?.message).toContain('denied');
    expect(actionsOf(stopped)).toEqual(['grant_access', 'diagnose']);
    expect((await diagnose('--running')).steps).toEqual([]);
  },
);
