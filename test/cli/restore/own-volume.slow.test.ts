/* Disks are attached in turn at one path, with one quarantine. In `fast-producer`, n1 has an overrun. */
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { bin } from '../../helpers/cli/cli.js';
import { validateDocument } from '../../helpers/cli/schema.js';
import { readTree } from '../../helpers/disk/tree.js';
import {
  backupRecords,
  copyVolume,
  removeMarks,
  replaceWithCopy,
} from '../../helpers/disk/volumes.js';
import { realVolumes } from '../../helpers/raft/real-volumes.js';

const RENAMES = ['n1', 'n2', 'n3']
  .map((host) => `--rename-node malachi@${host}=malachi@new-${host}`)
  .join(' ');

const advisedOption = (refusal: string, logDirectory: string): string =>
  `${/--node \S+=(?=LOG_DIR)/.exec(refusal)?.[0]}${logDirectory}`;

function cluster(name = 'fast-producer') {
  const { cwd, run } = realVolumes(name);
  const at = (path: string): string => join(cwd, path);
  const succeed = (line: string) => {
    const result = run(line);
    expect(result.status, `${line}: ${result.stdout}${result.stderr}`).toBe(0);
    return result;
  };
  const exchange = (first: string, second: string): void => {
    renameSync(at(first), at('unmounted'));
    renameSync(at(second), at(first));
    renameSync(at('unmounted'), at(second));
  };
  const backups = (): string[] => backupRecords(at('malachi-quarantine'));
  /** Returns the ID of the run. */
  const settle = (): string =>
    (JSON.parse(succeed('settle v --apply --json').stdout) as { run: { id: string } }).run.id;
  const rename = (quarantine = 'elsewhere'): void => {
    run(`diagnose v --plan-out plan.json ${RENAMES}`);
    succeed(`apply plan.json v --quarantine ${quarantine} --apply`);
  };
  return {
    at,
    run,
    succeed,
    exchange,
    backups,
    settle,
    rename,
    original: readTree(at('v/n1/log')),
  };
}

test.each([
  'restore malachi-quarantine --apply',
  'restore malachi-quarantine',
  'restore malachi-quarantine --node malachi@n1=v/n1/log --apply',
  'restore v --run ID --apply',
  'quarantine prune --run ID --apply',
])("%s names both volumes and changes nothing while a peer's disk is attached", (line) => {
  const { at, run, succeed, exchange, settle } = cluster();
  const command = line.replace('ID', settle());
  exchange('v/n1', 'v/n2');
  const before = readTree(at('.'));
  const { status, stderr } = run(command);
  expect(stderr).toMatch(
    /volume of malachi@n1, but \S+ belongs to malachi@n2: attach the backup's volume/,
  );
  expect(status).toBe(4);
  expect(readTree(at('.'))).toEqual(before);
  exchange('v/n1', 'v/n2');
  succeed(`${command.replace(' --apply', '')} --apply`);
});

test('advises the option that finds the volume at another path', () => {
  const { at, run, succeed, exchange, settle, original } = cluster();
  settle();
  exchange('v/n1', 'v/n2');
  const { stderr } = run('restore malachi-quarantine --apply');
  succeed(`restore malachi-quarantine --apply ${advisedOption(stderr, 'v/n2/log')}`);
  expect(readTree(at('v/n2/log'))).toEqual(original);
});

test('refuses the disk of a peer after a rename, and restores its own', () => {
  const { at, run, succeed, exchange, settle, rename, original } = cluster();
  settle();
  rename();
  const mistyped = run('restore malachi-quarantine --node malachi@n1=v/n2/log --apply');
  expect(mistyped.stderr).toContain('found the Raft directory of malachi@new-n2');
  exchange('v/n1', 'v/n2');
  expect(run('restore malachi-quarantine --apply').stderr).toContain('belongs to malachi@new-n2');
  exchange('v/n1', 'v/n2');
  succeed('restore malachi-quarantine --apply');
  expect(readTree(at('v/n1/log'))).toEqual(original);
});

test.each(['restore malachi-quarantine', 'restore v', 'quarantine prune malachi-quarantine'])(
  '%s advises the option that accepts a volume that was copied, and renamed without a record',
  (command) => {
    const { at, run, succeed, settle, rename, backups, original } = cluster();
    const line = `${command} --run ${settle()} --apply`;
    replaceWithCopy(at('v/n1'));
    rename();
    const { status, stderr } = run(line);
    expect(status).toBe(4);
    succeed(`${line} ${advisedOption(stderr, 'v/n1/log')}`);
    if (command.startsWith('restore')) expect(readTree(at('v/n1/log'))).toEqual(original);
    else expect(backups()).toEqual([]);
  },
);

test('follows a rename that the quarantine records, although the volumes were copied', () => {
  const { at, run, succeed, exchange, settle, rename, backups, original } = cluster();
  const undo = `restore v --run ${settle()} --apply`;
  replaceWithCopy(at('v'));
  rename('malachi-quarantine');
  for (const path of backups().filter((one) => basename(one) === 'backup.json'))
    expect(validateDocument('raft-backup', JSON.parse(readFileSync(path, 'utf8')))).toEqual([]);
  exchange('v/n1', 'v/n2');
  for (const line of [undo, `${undo} --node malachi@n1=v/n1/log`])
    expect(run(line).stderr).toContain('belongs to malachi@new-n2');
  exchange('v/n1', 'v/n2');
  succeed(undo);
  expect(readTree(at('v/n1/log'))).toEqual(original);
});

test('follows a rename of an earlier release that gave the name to another node', () => {
  const { at, run, succeed, settle, original } = cluster();
  const undo = `restore v --run ${settle()} --apply`;
  const renames = '--rename-node malachi@n1=malachi@n0 --rename-node malachi@n2=malachi@n1';
  run(`diagnose v --plan-out plan.json ${renames}`);
  succeed('apply plan.json v --apply');
  removeMarks(at('malachi-quarantine'));
  succeed(undo);
  expect(readTree(at('v/n1/log'))).toEqual(original);
});

test('restores a copied volume without --ra-dir, although its ra/ is a leftover', () => {
  const { at, succeed, original } = cluster();
  renameSync(at('v/n1/ra'), at('raft'));
  mkdirSync(at('v/n1/ra/malachi@old'), { recursive: true });
  const nodes = {
    'malachi@n1': at('v/n1/log'),
    'malachi@n2': at('v/n2/log'),
    'malachi@n3': at('v/n3/log'),
  };
  const hosts = { 'malachi@n1': { exec: ['env'], program: bin, ra_dir: at('raft') } };
  writeFileSync(at('cluster.json'), JSON.stringify({ nodes, hosts }));
  succeed('settle --cluster cluster.json --apply');
  replaceWithCopy(at('v/n1'));
  succeed('restore v/n1/malachi-quarantine --apply');
  expect(readTree(at('v/n1/log'))).toEqual(original);
});

test('prunes a backup after a rename and the expiry of its copy', () => {
  const { at, succeed, settle, rename, backups } = cluster();
  const id = settle();
  rename();
  rmSync(at('v/n1/log/orders-r0-s3'), { recursive: true });
  succeed(`quarantine prune --run ${id} --apply`);
  expect(backups()).toEqual([]);
});

test('finds the names beside the link to a log directory', () => {
  const { at, run, succeed, exchange, settle, original } = cluster();
  for (const host of ['n1', 'n2']) renameSync(at(`v/${host}/log`), at(`data-${host}`));
  for (const host of ['n1', 'n2']) symlinkSync(at(`data-${host}`), at(`v/${host}/log`));
  settle();
  const exchangeHosts = (): void => {
    exchange('data-n1', 'data-n2');
    exchange('v/n1/ra', 'v/n2/ra');
  };
  exchangeHosts();
  expect(run('restore malachi-quarantine --apply').stderr).toContain('belongs to malachi@n2');
  exchangeHosts();
  replaceWithCopy(at('data-n1'));
  succeed('restore malachi-quarantine --apply');
  expect(readTree(at('data-n1'))).toEqual(original);
});

describe.each([
  ['settles a copy', 'fast-producer', ''],
  ['rebuilds the Raft state', 'raft-all-corrupt', ' --rebuild-raft'],
])('a plan that %s, rehearsed on a copy at the same path', (_, name, option) => {
  const UNDO = 'restore plan.json v --apply';

  function planned() {
    const volumes = cluster(name);
    volumes.run(`diagnose v --plan-out plan.json${option}`);
    return { ...volumes, before: readTree(volumes.at('v')) };
  }

  test('has backups for each, and an undo deletes none', () => {
    const { at, succeed, exchange, backups, before } = planned();
    copyVolume(at('v'), at('other'));
    succeed('apply plan.json v --apply');
    const ofOriginal = backups();
    for (const path of ofOriginal) {
      const schema = basename(path) === 'manifest.json' ? 'quarantine' : 'raft-backup';
      expect(validateDocument(schema, JSON.parse(readFileSync(path, 'utf8')))).toEqual([]);
    }
    exchange('v', 'other');
    succeed('apply plan.json v --apply');
    const ofBoth = backups();
    expect(ofBoth).toHaveLength(2 * ofOriginal.length);
    for (let times = 0; times < 2; times++) succeed(UNDO);
    expect([readTree(at('v')), backups()]).toEqual([before, ofBoth]);
    exchange('v', 'other');
    succeed(UNDO);
    expect([readTree(at('v')), backups()]).toEqual([before, ofBoth]);
  });

  test('reads the backups of the original on a later copy, and keeps them', () => {
    const { at, succeed, exchange, backups, before } = planned();
    succeed('apply plan.json v --apply');
    const ofOriginal = backups();
    copyVolume(at('v'), at('other'));
    exchange('v', 'other');
    expect(succeed(UNDO).stderr).toContain('backups remain until you prune them');
    expect([readTree(at('v')), backups()]).toEqual([before, ofOriginal]);
    exchange('v', 'other');
    succeed(UNDO);
    expect([readTree(at('v')), backups()]).toEqual([before, ofOriginal]);
  });

  test('can be undone on the original after a clone with its stamps, and then applied again', () => {
    const { at, succeed, backups, before } = planned();
    succeed('apply plan.json v --apply');
    const ofOriginal = backups();
    copyVolume(at('v'), at('original'));
    succeed(UNDO);

    // The files return to the log directories of the clone, which keep their stamps.
    for (const host of readdirSync(at('v'))) {
      const log = at(`v/${host}/log`);
      for (const name of readdirSync(log)) rmSync(join(log, name), { recursive: true });
      rmSync(at(`v/${host}/ra`), { recursive: true, force: true });
    }
    copyVolume(`${at('original')}/.`, at('v'));
    succeed(UNDO);
    expect([readTree(at('v')), backups()]).toEqual([before, ofOriginal]);
    expect(succeed('restore malachi-quarantine').stderr).toBe('');

    for (const line of ['apply plan.json v --apply', UNDO]) succeed(line);
    expect([readTree(at('v')), backups().length]).toEqual([before, 2 * ofOriginal.length]);
    const { runs } = JSON.parse(succeed('quarantine list --json').stdout) as {
      runs: { id: string }[];
    };
    succeed(`quarantine prune v ${runs.map(({ id }) => `--run ${id}`).join(' ')} --apply`);
    expect(readdirSync(at('malachi-quarantine'))).toEqual([]);
  });
});

test('the backups of an undone refill are no error, although their log directory is gone', () => {
  const { at, run, succeed, backups } = cluster();
  rmSync(at('v/n3/log'), { recursive: true });
  run('diagnose v --plan-out plan.json --rebuild-raft --trust-metadata orders-r0-s3');
  succeed('apply plan.json v --confirm-volume malachi@n3 --apply');
  succeed('restore plan.json v --apply');
  expect(readdirSync(at('v/n3'))).toEqual(['ra']);

  succeed('restore malachi-quarantine --apply');
  succeed('quarantine prune v --topic orders --apply');
  expect(backups().filter((path) => path.includes('.orders-'))).toEqual([]);
});

test('the backups of an undone plan are no error once their copies are gone', () => {
  const { at, run, succeed } = cluster();
  run('diagnose v --plan-out plan.json');
  succeed('apply plan.json v --apply');
  succeed('restore plan.json v --apply');
  rmSync(at('v/n1/log/orders-r0-s3'), { recursive: true });
  succeed('restore malachi-quarantine --apply');
});

test('refuses the undo of a plan on a disk whose two Raft directories are both of other nodes', () => {
  const { at, run, succeed } = cluster();
  run('diagnose v --plan-out plan.json');
  succeed('apply plan.json v --apply');
  replaceWithCopy(at('v/n1'));
  rmSync(at('v/n1/ra/malachi@n1'), { recursive: true });
  for (const host of ['n2', 'n3']) copyVolume(at(`v/${host}/ra/malachi@${host}`), at('v/n1/ra'));
  const before = readTree(at('v'));
  const { status, stderr } = run('restore plan.json --apply');
  expect(stderr).toContain('belongs to malachi@n2 and malachi@n3');
  expect(status).toBe(4);
  expect(readTree(at('v'))).toEqual(before);
});

describe('prune after a rename', () => {
  function renamed() {
    const volumes = cluster();
    volumes.rename();
    const { stdout } = volumes.succeed('quarantine list elsewhere --json');
    const { runs } = JSON.parse(stdout) as { runs: { id: string }[] };
    return { ...volumes, prune: `quarantine prune elsewhere --run ${runs[0]?.id} --apply` };
  }

  test('deletes the Raft backups under the old names', () => {
    const { at, succeed, prune } = renamed();

    succeed(prune);

    expect(backupRecords(at('elsewhere'))).toEqual([]);
  });

  test('keeps the only Raft state of a node, also beside the directory of a failed start', () => {
    const { at, run, prune } = renamed();
    rmSync(at('v/n1/ra/malachi@new-n1'), { recursive: true });
    mkdirSync(at('v/n1/ra/malachi@n1.example'));

    expect(run(prune).status).toBe(4);
    expect(backupRecords(at('elsewhere'))).toContainEqual(
      expect.stringContaining('raft.malachi@n1/'),
    );
  });
});
