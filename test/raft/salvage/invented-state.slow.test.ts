/* A salvage forms no smaller cluster, and creates no topic, that its input contradicts. */
import { cpSync, mkdirSync, readFileSync, readdirSync, renameSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { Console } from '../../helpers/advice/console.js';
import { unpackCurrent } from '../../helpers/advice/current-volumes.js';
import { framesOf, logName, writeLog } from '../../helpers/clusters/log-files.js';
import { CurrentCluster } from '../../helpers/raft/current-cluster.js';
import { pathsBelow, remove } from '../../helpers/raft/real-volumes.js';
import { flip } from '../../helpers/raft/volumes.js';

const shell = new Console();
afterAll(() => shell.close());

const SALVAGE = '--plan-out plan.json --salvage-raft';

interface Advice {
  readonly next: readonly { readonly command: string; readonly data_loss: boolean }[];
}

function advice(cwd: string, line: string) {
  const { status, stdout } = shell.run(`malachi diagnose ${line} --json`, cwd);
  return { status, next: (JSON.parse(stdout) as Advice).next };
}

describe('without any config file', () => {
  test.each([
    ['the surviving entries', /\/config$/, '', 0],
    ['the snapshot', /\/ra\/[^/]+\/[^/]+$/, ' --metadata metadata.json', 1],
  ])('the advice keeps a node that %s name', (_, lost, options, choice) => {
    const cluster = new CurrentCluster('raft/records');
    const { cwd } = cluster;
    cluster.saveMetadata();
    pathsBelow(join(cwd, 'v'), lost).forEach(remove);
    renameSync(join(cwd, 'v/n3'), join(cwd, 'n3'));

    const { status, next } = advice(cwd, `v${options} ${SALVAGE}`);
    expect([status, ...next.map(({ data_loss }) => data_loss)]).toEqual([4, false, true]);

    const targets = choice === 0 ? 'v n3:n3' : 'v';
    shell.run(String(next[choice]?.command).replace(/n3:\S+/, 'n3:n3'), cwd);
    expect(shell.run(`malachi apply plan.json ${targets} --apply --yes`, cwd).status).toBe(0);
    const { raft_groups } = cluster.json<{ raft_groups: { voters: string[] }[] }>('plan.json');
    for (const { voters } of raft_groups) expect(voters).toContain('malachi@n3');
  });
});

describe('on a single node', () => {
  const COPY = 'old-t-r0-s0';
  const firstLog = (log: string): string => join(log, COPY, logName(0));

  /** The original `t-r0-s0` has 12 records of 106 bytes. */
  function withCopy(change: (log: string) => void) {
    const cwd = unpackCurrent('boot/single');
    const log = join(cwd, 'v/n1/log');
    mkdirSync(join(log, COPY));
    cpSync(join(log, 't-r0-s0', logName(0)), firstLog(log));
    change(log);
    return { cwd, hasCopy: () => readdirSync(log).includes(COPY) };
  }

  const copyActive = (log: string): void =>
    cpSync(join(log, 't-r0-s1'), join(log, 'old-t-r0-s1'), { recursive: true });

  /** Changes only the second record, and keeps its offset, its size and its timestamp. */
  function changeValue(log: string): void {
    const bytes = readFileSync(firstLog(log));
    const endOf = (start: number): number => start + 10 + bytes.readUInt32BE(start + 2);
    const frame = bytes.subarray(endOf(0), endOf(endOf(0)));
    frame.write('x', 70);
    frame.writeUInt32BE(crc32(frame.subarray(10)), 6);
    writeLog(join(log, COPY), 0, bytes);
  }

  function addOwnSegment(log: string): void {
    writeLog(join(log, 'old-t-r0-s1'), 12, framesOf(12, 14));
  }

  test.each(['v', 'n1:v/n1'])('the move of manual copies comes first, given %s', (targets) => {
    const { cwd, hasCopy } = withCopy(copyActive);
    const [move] = advice(cwd, targets).next;
    expect(shell.run(String(move?.command), cwd).status).toBe(0);
    expect(hasCopy()).toBe(false);
  });

  test('the salvage comes first for a topic with records of its own', () => {
    expect(advice(withCopy(addOwnSegment).cwd, 'v').next[0]?.command).toContain(SALVAGE);
  });

  test.each<[string, (log: string) => void, string, boolean]>([
    ['copies', copyActive, 'n1:v/n1', false],
    ['a short copy', (log) => truncateSync(firstLog(log), 5 * 106), 'v', false],
    ['a copy with rot', (log) => flip(firstLog(log), 100), 'v', false],
    ['one other value of the same size', changeValue, 'v', true],
    ['a segment of its own', addOwnSegment, 'v', true],
  ])('a salvage decides by the records of a topic with %s', (_, change, targets, isTopic) => {
    const { cwd, hasCopy } = withCopy(change);
    shell.run(`malachi diagnose ${targets} ${SALVAGE}`, cwd);
    expect(shell.run(`malachi apply plan.json ${targets} --apply --yes`, cwd).status).toBe(0);
    expect([hasCopy(), advice(cwd, 'v').status]).toEqual([isTopic, 0]);
  });
});
