/* Runs the CLI on real file systems that have no free block or inode. Each is mounted in a private namespace. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, type TestContext } from 'vitest';
import { bin } from '../helpers/cli/cli.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { NODES, outage, type Outage } from '../helpers/remote/outage.js';
import { powerCut } from '../helpers/remote/power-cut.js';
import { readTree } from '../helpers/disk/tree.js';
import { unpackVolumes } from '../helpers/raft/real-volumes.js';
import { shareOf } from '../helpers/selection.js';

const ext4 = (size: string, reservePercent: number): string =>
  `truncate -s ${size} image && mkfs.ext4 -q -b 4096 -m ${reservePercent} image && mount -o loop image v`;
const MOUNTS = { tmpfs: 'mount -t tmpfs -o size=16m tmpfs v', ext4: ext4('32M', 0) };

const INPUTS = `--metadata metadata.json ${NODES.map((node, at) => `--node ${node}=v/n${at + 1}/data`).join(' ')}`;
const QUARANTINE = '--quarantine v/backups';
const SETTLE = `settle --all ${INPUTS}`;
const REPAIR = `repair ${INPUTS}`;
const PLAN = `diagnose ${INPUTS} --plan-out plan.json`;
const APPLY = '--apply --yes';

/** Copies the cluster's volumes to a new file system at `v`. */
async function mounted({ skip }: TestContext, mount: string, cluster: Outage) {
  const cwd = tempDirectory();
  mkdirSync(join(cwd, 'v'));
  cpSync(join(cluster.directory, 'metadata.json'), join(cwd, 'metadata.json'));
  const script = `${mount} && cp -r '${cluster.directory}'/n? v && echo && read _`;
  const holder = spawn('sh', ['-c', 'exec unshare --mount sh -c "$0"', script], { cwd });
  onTestFinished(() => void holder.stdin.end());
  const [reply] = (await Promise.race([
    once(holder.stdout, 'data'),
    once(holder, 'exit'),
  ])) as unknown[];
  skip(!Buffer.isBuffer(reply), 'this user cannot mount the file system');
  const sh = (line: string) =>
    spawnSync('nsenter', ['-t', String(holder.pid), '-m', 'sh', '-c', `cd '${cwd}' && ${line}`], {
      encoding: 'utf8',
    });
  const freeBytes = () => 4096 * Number(sh('sync -f v; stat -f -c %a v').stdout);
  return {
    sh,
    freeBytes,
    malachi: (line: string) => sh(`'${process.execPath}' '${bin}' ${line}`),
    logs: () => sh('find v/n? -type f | sort | xargs sha256sum').stdout,
    fill: () => {
      sh('cat /dev/zero >> v/filler; sync -f v; dd if=/dev/zero bs=4096 >> v/filler');
      sh('for i in $(seq 20); do sync -f v; echo > v/rest.$i; done');
      expect(freeBytes()).toBe(0);
    },
    free: (bytes: number) => sh(`truncate -s -${bytes} v/filler; sync -f v`),
  };
}

const large = () => outage({ valueBytes: 100_000 });

const COMMANDS = [
  ['settle', large, [], `${SETTLE} ${QUARANTINE}`],
  ['repair', large, [], `${REPAIR} ${QUARANTINE}`],
  ['recover', powerCut, [], `recover v/n1/data/orders-r1-s0 ${QUARANTINE}`],
  ['reindex', large, [], 'reindex v/n2/data'],
  ['restore', large, [`${REPAIR} ${QUARANTINE} ${APPLY}`], 'restore v/backups'],
  ['a plan that replaces files', large, [PLAN], `apply plan.json ${QUARANTINE}`],
  ['a plan that appends', () => powerCut(100_000), [PLAN], `apply plan.json ${QUARANTINE}`],
  [
    'the undo of a plan',
    large,
    [PLAN, `apply plan.json ${QUARANTINE} ${APPLY}`],
    `restore plan.json ${QUARANTINE}`,
  ],
] as const;

describe.each(Object.entries(MOUNTS))('%s', (_, mount) => {
  test.for(shareOf(COMMANDS, mount, Object.values(MOUNTS)))(
    '%s succeeds with the bytes that it asks for',
    async ([, make, earlier, command], context) => {
      const { malachi, logs, fill, free } = await mounted(context, mount, make());
      for (const line of earlier) expect(malachi(line).status).toBeLessThan(2);
      fill();
      const before = logs();
      const [dry, refused] = [malachi(command), malachi(`${command} ${APPLY}`)];
      for (const { status, stdout, stderr } of [dry, refused]) {
        expect(stdout + stderr).toMatch(/\d+ bytes are needed[^]+quarantine\s+prune/);
        expect(status).toBe(3);
      }
      expect(logs()).toBe(before);
      free(Number(/Free (\d+) more bytes/.exec(dry.stderr)?.[1]));
      const { status, stdout, stderr } = malachi(`${command} ${APPLY}`);
      // Exit code 1 reports damage that this command does not repair.
      expect(status, stdout + stderr).toBeLessThan(2);
      expect(logs()).not.toBe(before);
    },
  );

  test('prunes the backups of a run and of a plan', async (context) => {
    const { sh, malachi, fill, freeBytes } = await mounted(context, mount, large());
    for (const line of [
      `${SETTLE} ${QUARANTINE} ${APPLY}`,
      PLAN,
      `apply plan.json ${QUARANTINE} ${APPLY}`,
    ])
      expect(malachi(line).status).toBeLessThan(2);
    fill();
    // Use up the directory blocks too, so that no new name fits.
    for (const directory of mount === MOUNTS.ext4 ? ['v/backups', 'v/n1/data'] : [])
      sh(`i=0; while true > ${directory}/.$i; do i=$((i+1)); done`);
    const { status, stderr } = malachi(`quarantine prune v/backups --topic orders ${APPLY}`);
    expect(status, stderr).toBe(0);
    expect(sh('ls v/backups').stdout).toBe('');
    expect(freeBytes()).toBeGreaterThan(500_000);
  });

  test('offers another quarantine only if the change then fits', async (context) => {
    const { malachi, fill, free } = await mounted(context, mount, large());
    fill();
    expect(malachi(`${SETTLE} ${QUARANTINE}`).stderr).not.toContain('--quarantine DIR');
    free(65536);
    expect(malachi(`${SETTLE} ${QUARANTINE}`).stderr).toContain('--quarantine DIR');
    expect(malachi(`${SETTLE} --quarantine elsewhere ${APPLY}`).stdout).toContain(
      'Truncated 1 copy',
    );
  });
});

describe('an undo whose backups do not fit', () => {
  const bytesToFree = (stderr: string) => Number(/Free (\d+) more bytes/.exec(stderr)?.[1]);

  test("counts a donor's records in the bytes that a plan's undo asks for", async (context) => {
    const { sh, malachi, fill, free } = await mounted(context, MOUNTS.tmpfs, large());
    sh('cp -r v/n2/data donor; truncate -s 200000 v/n?/data/orders-r3-s0/*.log');
    malachi(`${PLAN} --donor donor`);
    const applied = malachi(`apply plan.json ${QUARANTINE} ${APPLY}`);
    expect(applied.status, applied.stdout).toBe(0);
    fill();

    free(bytesToFree(malachi(`restore plan.json ${QUARANTINE}`).stderr));
    const { status, stdout, stderr } = malachi(`restore plan.json ${QUARANTINE} ${APPLY}`);

    expect([status, stdout], stderr).toEqual([0, expect.stringContaining('--donor')]);
  });

  test('counts every record if a read-only quarantine has room for one copy at a time', async (context) => {
    const { sh, malachi, fill, free } = await mounted(context, MOUNTS.tmpfs, large());
    sh('cp -r v/n2/data/orders-r[12]-s0 v/n1/data; rm -r v/n1/data/orders-r1-s0');
    malachi(`${REPAIR} ${QUARANTINE} ${APPLY}`);
    fill();
    free(900_000);
    sh('mount --bind -o ro v/backups v/backups');

    for (const flags of ['', APPLY]) {
      expect(malachi(`restore v/backups ${flags}`).stderr).toMatch(/back up 12 records .*EROFS/);
    }
  });

  test('offers to discard them only if the undo itself fits', async (context) => {
    const { sh, malachi, logs, fill, free } = await mounted(context, MOUNTS.tmpfs, large());
    sh('mkdir q; mount -t tmpfs -o size=8m tmpfs q');
    malachi(`${REPAIR} --quarantine q/backups ${APPLY}`);
    sh('cat /dev/zero > q/filler');
    fill();
    const before = logs();

    const full = malachi(`restore q/backups ${APPLY}`);
    free(bytesToFree(full.stderr));
    const refused = malachi(`restore q/backups ${APPLY}`);

    expect([full.status, refused.status, logs()]).toEqual([3, 4, before]);
    expect(full.stdout).toMatch(/^No copy was restored\./);
    expect(full.stderr).toContain('cannot back up');
    expect(full.stderr).not.toContain('--discard-recoverable');
    expect(refused.stderr).toContain('--discard-recoverable');
    expect(malachi(`restore q/backups --discard-recoverable ${APPLY}`).status).toBe(0);
  });
});

describe('without a free inode', () => {
  const mount = 'mount -t tmpfs -o size=32m,nr_inodes=400 tmpfs v';
  const useInodes = 'mkdir v/empty; i=0; while true > v/empty/$i; do i=$((i+1)); done';

  test.for(COMMANDS)(
    '%s asks for inodes until it succeeds',
    async ([, make, earlier, command], context) => {
      const [{ sh, malachi, logs }, roomy] = [
        await mounted(context, mount, make()),
        await mounted(context, mount, make()),
      ];
      for (const line of [...earlier, `${command} ${APPLY}`]) roomy.malachi(line);
      for (const line of earlier) malachi(line);
      sh(useInodes);
      let result = malachi(`${command} ${APPLY}`);
      expect(result.status).toBe(3);
      // An undo is refused once it gets as far as the backup of its records.
      const lacksInodes = () => result.status === 3 || /cannot\s+back\s+up/.test(result.stderr);
      for (let inodes = 1; lacksInodes() && inodes < 200; inodes *= 3) {
        expect(result.stdout + result.stderr).toMatch(/space\s+or\s+inodes/);
        sh(`ls v/empty/* | head -${inodes} | xargs rm`);
        result = malachi(`${command} ${APPLY}`);
      }
      expect(result.status, result.stdout + result.stderr).toBeLessThan(2);
      expect(logs()).toBe(roomy.logs());
    },
  );

  test('diagnose reports a full volume until the backups are pruned', async (context) => {
    const { sh, malachi } = await mounted(context, mount, outage());
    for (const line of [PLAN, `apply plan.json ${QUARANTINE} ${APPLY}`]) malachi(line);
    sh(useInodes);
    expect(malachi(`diagnose ${INPUTS}`).stdout).toContain('inodes');
    const { status, stderr } = malachi(`quarantine prune v/backups --topic orders ${APPLY}`);
    expect(status, stderr).toBe(0);
    expect(sh('ls v/backups').stdout).toBe('');
    expect(malachi(`diagnose ${INPUTS}`).stdout).not.toContain('inodes');
  });
});

/** Kills the process when it first opens a log file for writing. */
const KILL_BEFORE_APPEND = `
const fs = require('node:fs');
const { openSync } = fs;
fs.openSync = (path, flags, mode) => {
  if (/\\.log$/.test(path) && flags & 3) process.kill(process.pid, 'SIGKILL');
  return openSync(path, flags, mode);
};
require('node:module').syncBuiltinESMExports();`;

test('an interrupted append resumes with the bytes that it asks for', async (context) => {
  const { sh, malachi, logs, fill, free } = await mounted(context, MOUNTS.tmpfs, powerCut(100_000));
  const preload = join(tempDirectory(), 'kill.cjs');
  writeFileSync(preload, KILL_BEFORE_APPEND);
  // Leave one copy to repair.
  sh('cp -r v/n2/data/orders-r[123]-s0 v/n1/data');
  malachi(PLAN);
  const apply = `apply plan.json ${QUARANTINE}`;
  sh(`'${process.execPath}' --require '${preload}' '${bin}' ${apply} ${APPLY}`);
  expect(logs()).toContain('.log.malachi-new');
  fill();
  const { status, stderr } = malachi(apply);
  expect(status, stderr).toBe(3);
  free(Number(/Free (\d+) more bytes/.exec(stderr)?.[1]));
  const resumed = malachi(`${apply} ${APPLY}`);
  // Those bytes are enough for the plan, but not for a start.
  expect(resumed.status).toBe(1);
  expect(resumed.stdout).toMatch(/^Applied plan[^]*No corruption .* full\./);
});

test('lets root use the reserve of an ext4 volume that is full for the node', async (context) => {
  const { sh, malachi, freeBytes } = await mounted(context, ext4('128M', 20), large());
  sh(`fallocate -l ${freeBytes()} v/filler`);
  expect(freeBytes()).toBe(0);
  expect(malachi(`${SETTLE} ${QUARANTINE} ${APPLY}`).stdout).toContain('Truncated 1 copy');
});

test('needs write access only to the volumes that a plan changes', async (context) => {
  const { sh, malachi } = await mounted(context, MOUNTS.tmpfs, outage());
  malachi(PLAN);
  sh('mount --bind -o ro v/n1 v/n1; mount --bind -o ro v/n2 v/n2');
  for (const flags of ['', APPLY])
    expect(malachi(`apply plan.json ${flags}`).stderr).toMatch(/n1\/data: .*\(EROFS\)/);
  sh('umount v/n1');
  expect(malachi(`apply plan.json ${APPLY}`).status).toBe(0);
  expect(malachi(`restore plan.json ${APPLY}`).status).toBe(0);
});

test('adds up the Raft backups of all nodes in a quarantine on another file system', async (context) => {
  const { malachi, fill, free } = await mounted(context, MOUNTS.tmpfs, outage());
  const volumes = unpackVolumes('raft-all-corrupt', tempDirectory());
  malachi(`diagnose '${volumes}' --rebuild-raft --plan-out plan.json`);
  const before = readTree(volumes);
  fill();
  free(800_000);
  const { status, stderr } = malachi(`apply plan.json ${QUARANTINE} ${APPLY}`);
  expect(status, stderr).toBe(3);
  expect(stderr).toContain('--quarantine DIR');
  expect(readTree(volumes)).toEqual(before);
  free(Number(/Free (\d+) more bytes/.exec(stderr)?.[1]));
  expect(malachi(`apply plan.json ${QUARANTINE} ${APPLY}`).status).toBe(0);
});
