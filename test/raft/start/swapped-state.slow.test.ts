/* Raft directories that were restored to each other's volumes. */
import { existsSync, renameSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { diagnose } from '../../../src/index.js';
import { unpackArchive } from '../../helpers/disk/packed-volumes.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { treeState } from '../../helpers/disk/tree-state.js';
import { runInOneProcess } from '../../helpers/gate/site.js';
import { holdOpen } from '../../helpers/operations/running-nodes.js';
import { N1, N2, N3, fixturePath, pathsBelow } from '../../helpers/raft/real-volumes.js';

const REFUSAL = 'the Raft directories seem to be on the wrong volumes';

/** A healthy cluster in `v`, whose volumes n1, n2 and n3 get other names. Four segments have no replica on n1. */
function clusterOn(...names: string[]) {
  const cwd = tempDirectory();
  const at = (path: string): string => join(cwd, path);
  const move = (from: string, to: string): void => renameSync(at(from), at(to));
  const run = (line: string) => {
    const { status, stdout, stderr } = runInOneProcess(line.split(' '), cwd);
    return { status, text: `${stderr}${stdout}`.replace(/\s+/g, ' ') };
  };

  unpackArchive(fixturePath('golden-ordinary/salvage/failover-seal'), cwd);
  run('settle v --apply --yes');
  for (const index of names.keys()) move(`v/n${index + 1}`, `volume${index}`);
  for (const [index, name] of names.entries()) move(`volume${index}`, `v/${name}`);

  return {
    at,
    run,
    /** Gives each volume the `ra/` of the next one. */
    rotate: (...volumes: string[]): void => {
      const places = ['spare', ...volumes.map((name) => `v/${name}/ra`), 'spare'];
      places.slice(1).forEach((from, index) => move(from, String(places[index])));
    },
    expectRefusal: (line: string): string => {
      const { status, text } = run(line);
      expect(text, line).toContain(REFUSAL);
      expect(status, line).toBe(2);
      return text;
    },
    expectHealthy: (inputs: string): void => {
      const { status, text } = run(`diagnose ${inputs}`);
      expect(status, text).toBe(0);
    },
    /** Makes the moves that a refusal lists. */
    follow: (text: string): void => {
      for (const [, node, volume] of text.matchAll(
        /directory of (\S+) into the ra\/ of (v\/\w+)/g,
      )) {
        const [directory] = pathsBelow(at('v'), new RegExp(`ra/${node}$`));
        renameSync(String(directory), at(`${volume}/ra/${node}`));
      }
    },
    startNode: (volume: string) =>
      holdOpen(
        { at, write: (path, text) => writeFileSync(at(path), text) },
        pathsBelow(at(`v/${volume}`), /\.wal$/),
      ),
  };
}

const nodeOptions = (...volumes: string[]): string =>
  [N1, N2, N3].map((node, index) => `--node ${node}=v/${volumes[index]}/log`).join(' ');

describe('with volumes that are named after nodes', () => {
  test('a rotation is refused until the Raft directories are moved as advised', () => {
    const cluster = clusterOn();
    cluster.rotate('n1', 'n2', 'n3');

    cluster.expectRefusal('settle v/n1 v/n2 v/n3 --apply --yes');
    cluster.follow(cluster.expectRefusal('diagnose v'));

    cluster.expectHealthy('v');
  });

  test('the names of hosts reveal a swap', () => {
    const cluster = clusterOn('a', 'b', 'c');
    cluster.rotate('b', 'c');

    expect(cluster.expectRefusal('diagnose n1:v/a n2:v/b n3:v/c')).toContain(
      `is named after ${N2}, but has the Raft directory of ${N3}`,
    );
  });

  test('misleading names are accepted with --node, or while a node runs', () => {
    const cluster = clusterOn('n2', 'n1', 'n3');

    const [, options] = /, add (--node .*\S)/.exec(cluster.expectRefusal('diagnose v')) ?? [];
    cluster.expectHealthy(`v ${options}`);
    cluster.expectHealthy(nodeOptions('n2', 'n1', 'n3'));

    cluster.startNode('n1');
    expect(cluster.run('diagnose v').text).toContain('Warning: v/n1 is named after');
    expect(cluster.run('diagnose n1:v/n1 n2:v/n2 n3:v/n3').text).not.toContain(REFUSAL);
  });

  test('a plan can rename the nodes to fit their volumes', () => {
    const cluster = clusterOn('n2', 'n1', 'n3');

    cluster.run(`diagnose v --plan-out p.json --rename-node ${N1}=${N2} --rename-node ${N2}=${N1}`);
    const { status, text } = cluster.run('apply p.json v --apply --yes');

    expect(status, text).toBe(0);
    cluster.expectHealthy('v');
  });
});

describe('with neutral names', () => {
  test.each([
    ['local', 'v', ['repair v --apply --yes']],
    ['remote', 'x:v/a y:v/b v/c', []],
  ])('the replica sets reveal a swap of %s volumes before any change', (_, targets, others) => {
    const cluster = clusterOn('a', 'b', 'c');
    cluster.rotate('a', 'b');
    const before = treeState(cluster.at('v'));

    for (const line of [
      `diagnose ${targets} --plan-out p.json`,
      `diagnose ${targets} --plan-out p.json --rebuild-raft`,
      `settle ${targets} --apply --yes`,
      ...others,
    ])
      cluster.expectRefusal(line);

    expect(treeState(cluster.at('v'))).toEqual(before);
    expect(existsSync(cluster.at('p.json'))).toBe(false);
    cluster.follow(cluster.expectRefusal('diagnose v'));
    cluster.expectHealthy(targets);
  });

  test('the library refuses the swap too', async () => {
    const cluster = clusterOn('a', 'b', 'c');
    cluster.rotate('a', 'b');

    await expect(diagnose({ targets: cluster.at('v') })).rejects.toThrow(REFUSAL);
  });

  test('--node confirms the Raft directories, and the missing copies are repaired', () => {
    const cluster = clusterOn('a', 'b', 'c');
    cluster.rotate('a', 'b');
    const [, options] = /, add (--node .*\S)/.exec(cluster.expectRefusal('repair v')) ?? [];

    expect(cluster.run(`repair v ${options} --apply --yes`).status).toBe(0);

    cluster.expectHealthy('v');
  });
});

test('named nodes get no advice to rebuild Raft state that is on a peer', () => {
  const cluster = clusterOn();
  cluster.rotate('n1', 'n2');

  const { status, text } = cluster.run(`diagnose ${nodeOptions('n1', 'n2', 'n3')}`);

  expect(text).toContain(`move that directory into the ra/ of ${N2}`);
  expect(status).toBe(2);
});

test('nodes may share the ra/ of one volume only if the operator names it', async () => {
  const cluster = clusterOn();
  renameSync(cluster.at(`v/n2/ra/${N2}`), cluster.at(`v/n1/ra/${N2}`));
  rmdirSync(cluster.at('v/n2/ra'));

  expect(cluster.run('diagnose v').status).toBe(2);
  await expect(diagnose({ targets: cluster.at('v') })).rejects.toThrow('is on the volume of');
  cluster.expectHealthy(`${nodeOptions('n1', 'n2', 'n3')} --ra-dir v/n1/ra --ra-dir v/n3/ra`);
});

test('no start is cleared while only one of two swapped directories has been moved back', () => {
  const cluster = clusterOn();
  cluster.rotate('n1', 'n2');
  renameSync(cluster.at(`v/n1/ra/${N2}`), cluster.at(`v/n2/ra/${N2}`));

  const { status, text } = cluster.run('diagnose v');
  expect(text).toContain(`move that directory into the ra/ of ${N1}`);
  expect(status).toBe(2);
  expect(cluster.run('diagnose n1:v/n1 n2:v/n2 n3:v/n3').status).not.toBe(0);

  renameSync(cluster.at(`v/n2/ra/${N1}`), cluster.at(`v/n1/ra/${N1}`));
  cluster.expectHealthy('v');
});
