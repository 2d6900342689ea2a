import { cpSync, truncateSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { contentState } from '../helpers/disk/tree-state.js';
import { cluster } from '../helpers/raft/cluster.js';
import { findFile, flip, nodeName } from '../helpers/raft/volumes.js';

const SEGMENT = 'log/orders-r0-s0';
const REPAIR = `repair --node ${nodeName('n1')}=n1/log --apply --yes`;

/** A node whose own Raft state lists no segment, with a corrupt record and a backup. */
function damagedNode() {
  const base = cluster('two-folders');
  const { at } = base;
  cpSync(at('n1/log'), at('backup/log'), { recursive: true });
  execFileSync('tar', ['-cf', 'backup.tar', 'backup'], { cwd: at('.') });
  flip(findFile(at(`n1/${SEGMENT}`), '.log'), 200);
  const logOf = (volume: string) => base.text(`${volume}/${SEGMENT}/00000000000000000000.log`);
  return { ...base, logOf };
}

test.each(['backup', 'backup.tar'])(
  'Raft state that nobody named allows a repair from %s',
  (donor) => {
    const { run, logOf } = damagedNode();
    expect(run(`${REPAIR} --donor ${donor}`)).toMatchObject({ status: 0 });
    expect(logOf('n1')).toBe(logOf('backup'));
  },
);

test('Raft state that the operator named still decides', () => {
  const { run, at } = damagedNode();
  const before = contentState(at('n1'));
  const { status, stderr } = run(`${REPAIR} --donor backup --ra-dir n1/ra`);
  expect(stderr).toContain('orders-r0-s0 is not in the metadata');
  expect(status).toBe(1);
  expect(contentState(at('n1'))).toEqual(before);
});

test('a repair that leaves copies of different lengths waits for metadata', () => {
  const { run, at } = damagedNode();
  truncateSync(findFile(at(`backup/${SEGMENT}`), '.log'), 0);
  const before = contentState(at('n1'));
  const { status, stderr } = run(
    `${REPAIR} --node ${nodeName('n2')}=backup/log --donor backup.tar`,
  );
  expect(stderr).toContain('orders-r0-s0 is not in the metadata');
  expect(status).toBe(1);
  expect(contentState(at('n1'))).toEqual(before);
});
