import { execSync } from 'node:child_process';
import {
  appendFileSync,
  chownSync,
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { describe, expect, test } from 'vitest';
import { unregisterOmitted } from '../helpers/advice/volumes.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { metadataMembers } from '../helpers/raft-oracle/files.js';
import { cluster } from '../helpers/raft/cluster.js';
import { command, map, noop, numbered, tuple } from '../helpers/raft/encoder.js';
import {
  CREATE,
  HOLD,
  VOLUMES,
  findFile,
  flip,
  memberWal,
  nodeName,
  range,
  register,
  replicas,
  seal,
  segment,
  writeMember,
} from '../helpers/raft/volumes.js';

interface Diagnosis {
  readonly steps: readonly {
    readonly kind: string;
    readonly commands: readonly string[];
    readonly choices?: readonly { readonly when: string; readonly commands: readonly string[] }[];
  }[];
}

const TWO_SEGMENTS = [register(0, 0), seal(0, 15, 1099), register(1, 15)];
const NODES = VOLUMES.map((volume) => `--node ${nodeName(volume)}=${volume}/log`).join(' ');
const firstLog = (volume: string) => `${volume}/log/orders-r0-s0/00000000000000000000.log`;
const kinds = ({ steps }: Diagnosis) => steps.map(({ kind }) => kind);
const lastChoices = ({ steps }: Diagnosis) => steps.at(-1)?.choices ?? [];

function volumes(name: string) {
  const base = cluster(name);
  const { at, run } = base;
  const diagnose = (args = '.'): Diagnosis => {
    const { stdout } = run(`diagnose ${args} --json`);
    expect(schemaViolations(stdout)).toEqual([]);
    return JSON.parse(stdout) as Diagnosis;
  };
  return {
    ...base,
    diagnose,
    page: (options = '') => run(`diagnose . ${options}`.trim()).stdout.replace(/\s+/g, ' '),
    remove: (path: string, from = VOLUMES) =>
      from.forEach((volume) => rmSync(at(`${volume}/${path}`), { recursive: true })),
    /** Runs the commands that change files. Never contacts a node. */
    follow: (steps: readonly { readonly commands: readonly string[] }[]) => {
      for (const line of steps.flatMap(({ commands }) => commands)) {
        if (/^(mkdir|chown|cp) /.test(line)) execSync(line, { cwd: at('.') });
        else if (/^malachi (repair|settle) /.test(line))
          expect(run(line.replace('malachi ', '')).status, line).toBeLessThan(2);
      }
    },
  };
}

describe('volumes', () => {
  test.each(['.', 'disk', 'disk/log'])('diagnose %s reads the node name from ra/', (path) => {
    const { at, run } = volumes('tail');
    renameSync(at('n1'), at('disk'));
    const { stderr } = run(`diagnose ${path}`);
    const { stdout } = run(`compare ${path} --json`);
    expect(stdout).toContain('"n1@127.0.0.1": {');
    expect(stdout).not.toContain('"disk"');
    expect(stderr).not.toMatch(/inferred|Assuming/);
  });

  test('the steps rebuild an empty volume and explain its first start', () => {
    const { run, text, diagnose, follow, page, remove } = volumes('killed');
    for (const path of ['log', 'ra']) remove(path, ['n3']);
    expect(run('diagnose .').stderr).toContain('Assuming node name n3@127.0.0.1.');
    const first = diagnose();
    expect(first.steps).toMatchObject([{ layout: 'no_log_directory' }, { kind: 'diagnose' }]);
    follow(first.steps);
    follow(diagnose().steps);
    expect(text(firstLog('n3'))).toBe(text(firstLog('n1')));
    expect(page()).toMatch(
      /^1 node has no usable Raft state.*No corruption.*start n1\S+ and n2\S+ together.*Then start n3\S+ once with MALACHI_ADOPT/,
    );
  });

  test.runIf(process.getuid?.() === 0).each(['no_log_directory', 'wrong_owner'])(
    "rebuilt files belong to the volume's owner after %s",
    (layout) => {
      const { at, diagnose, follow, remove } = volumes('clean');
      for (const path of ['log', 'ra']) remove(path, ['n3']);
      chownSync(at('n3'), 1000, 1001);
      if (layout === 'wrong_owner') mkdirSync(at('n3/log'));
      const { steps } = diagnose();
      expect(steps[0]).toMatchObject({ layout });
      follow(steps);
      follow(diagnose().steps);
      expect(statSync(at(firstLog('n3')))).toMatchObject({ uid: 1000, gid: 1001 });
    },
  );

  test.runIf(process.getuid?.() === 0).each([
    ['chown 0:0 log/orders-r0-s0', true],
    ['chown 0:0 log/*/*.log', true],
    ['mkdir -p log/shard_0/other-r0-s0 && chown 1000 log/shard_0', true],
    ['chown -R 0 log && chmod -R g+w log', false],
    ['mkdir log/lost+found', false],
  ])('after "%s", the steps correct the owner: %s', (line, isReported) => {
    const { at, diagnose, follow } = volumes('clean');
    execSync(`chmod -R go-w . && chown -R 1000:1001 . && ${line}`, { cwd: at('n1') });
    const { steps } = diagnose();
    expect(steps.slice(0, 1)).toMatchObject(isReported ? [{ layout: 'wrong_owner' }] : []);
    if (!isReported) return;
    follow(steps.slice(0, 1));
    expect(kinds(diagnose())).not.toContain('volume');
  });

  test('reports a corrupt Raft member and repairs from the others', () => {
    const { corrupt, diagnose } = volumes('lagging');
    corrupt(['n3']);
    const result = diagnose();
    expect(result).toMatchObject({ errors: [{ code: 'ERAFT' }] });
    expect(kinds(result)).toEqual(['repair', 'keep', 'volume', 'start', 'start', 'check']);
  });
});

describe('without current metadata', () => {
  test.each(['stale', 'none'])(
    'repairs corruption, and offers a start only if none is forbidden: %s',
    (metadata) => {
      const { at, text, diagnose, follow, remove } = volumes('killed');
      remove('ra');
      flip(at(firstLog('n1')), 100);
      const result = diagnose(metadata === 'stale' ? '. --metadata metadata-old.json' : '.');
      expect(kinds(result)).not.toContain('start');
      const choices = lastChoices(result).map(({ when }) => when);
      if (metadata === 'stale') expect(choices.join()).toMatch(/back up.*block all producers/);
      else expect([result, choices]).toMatchObject([{ start_order: 'forbidden' }, []]);
      follow(result.steps);
      expect(text(firstLog('n1'))).toBe(text(firstLog('n2')));
    },
  );

  test('reports a gap between segments', () => {
    const { diagnose, page, remove } = volumes('killed');
    remove('ra');
    remove('log/orders-r0-s1');
    expect(diagnose()).toMatchObject({
      range_gaps: [{ after: 'orders-r0-s0', before: 'orders-r0-s2', first: 15, last: 28 }],
    });
    expect(page()).toMatch(
      /Gap between .* offsets 15 to 28.*Do not start any node.*--salvage-raft $/,
    );
  });

  test('does not infer a sealed length from the next segment', () => {
    const { at, text, diagnose, follow, remove } = volumes('killed');
    remove('ra');
    appendFileSync(
      at(firstLog('n1')),
      text('n1/log/orders-r0-s1/00000000000000000015.log'),
      'latin1',
    );
    const before = text(firstLog('n1'));
    follow(diagnose().steps);
    expect(text(firstLog('n1'))).toBe(before);
  });

  test('plans no truncation to an uncommitted seal', () => {
    const { at, setLog, diagnose } = volumes('tail');
    setLog(...TWO_SEGMENTS);
    writeFileSync(
      findFile(at('n1'), '.wal'),
      memberWal(numbered([noop(12), CREATE, ...TWO_SEGMENTS, seal(1, 15, 1135)])),
    );
    const result = diagnose();
    expect(result.steps).toMatchObject([{ doubt: 'uncertain' }, { kind: 'diagnose' }]);
    expect([result, lastChoices(result)]).toMatchObject([{ start_order: 'forbidden' }, []]);
  });

  test('diagnose and settle agree that copies which fit an uncertain seal need no change', () => {
    const { run, page } = volumes('tail');
    expect(page()).toMatch(
      /^Healthy.*does not prove the metadata of orders-r0-s1.*No copy needs a change/,
    );
    for (const name of ['settle', 'plan-overrun']) {
      const { status, stderr } = run(`${name} ${NODES}`);
      expect(stderr).not.toContain('malachi diagnose');
      expect(status).toBe(0);
    }
  });

  test('does not state an overrun of an uncertain seal as fact', () => {
    const { run, text, corrupt, page } = volumes('overwritten');
    corrupt(['n2', 'n3']);
    run('report . --out report.html');
    for (const output of [page(), run('report . --format markdown --out -').stdout]) {
      expect(output).toContain('possibly overrun');
      expect(output).not.toMatch(/(?<!possibly )overrun/);
    }
    const comparison = run(`compare ${NODES}`).stdout;
    expect(comparison).toMatch(/possibly overrun +refresh metadata/);
    expect(comparison).not.toContain('malachi settle');
    expect(text('report.html')).toContain('the seal is uncertain');
    expect(run(`explain orders-r0-s1 ${NODES}`).stdout).toMatch(/possibly overrun/);
  });

  test('leaves an uncertain segment alone, and repairs it once metadata is supplied', () => {
    const { corrupt, contents, diagnose, follow } = volumes('overwritten');
    corrupt(['n2', 'n3']);
    const before = contents();
    const result = diagnose();
    expect(JSON.stringify(result.steps)).not.toMatch(/--apply|"mv |"start"/);
    expect(lastChoices(result)).toEqual([]);
    follow(result.steps);
    expect(contents()).toEqual(before);
    const steps = kinds(diagnose('. --metadata expected.json'));
    expect(steps).toEqual(['keep', 'look', 'repair', 'diagnose']);
  });
});

describe('unlisted segments', () => {
  const RETIRED = [...TWO_SEGMENTS, seal(1, 15), command('split_range', range())];
  const expire = (seq: number) => command('delete_segment', segment(seq));

  test('count as expired if their range is retired and lists no segment', () => {
    const { setLog, diagnose } = volumes('tail');
    setLog(...RETIRED, expire(0), expire(1));
    const leftovers = ['orders-r0-s0', 'orders-r0-s1'];
    expect(diagnose()).toMatchObject({ leftovers, summary: { is_healthy: true } });
  });

  test('count as expired even if the next segment has no files yet', () => {
    const { setLog, diagnose, remove } = volumes('tail');
    setLog(...TWO_SEGMENTS, expire(0));
    remove('log/orders-r0-s1');
    expect(diagnose()).toMatchObject({ leftovers: ['orders-r0-s0'], segments: [] });
  });

  test('forbid a start if their range is active, even if a later range lists segments', () => {
    const { at, setLog, diagnose } = volumes('tail');
    const later = command('register_segment', range(2), tuple(range(2), 0), replicas(), 0);
    setLog(...RETIRED, expire(0), expire(1), later);
    for (const volume of VOLUMES)
      renameSync(at(`${volume}/log/orders-r0-s0`), at(`${volume}/log/orders-r1-s0`));
    expect(diagnose()).toMatchObject({
      start_order: 'forbidden',
      next: [{ command: 'malachi diagnose . --plan-out plan.json --salvage-raft' }],
    });
  });

  test('forbid a start if only a minority stores their registration', () => {
    const { at, diagnose, run } = volumes('tail');
    for (const volume of VOLUMES) {
      const commands = TWO_SEGMENTS.slice(0, volume === 'n1' ? undefined : -1);
      const member = writeMember(volume, numbered([noop(12), CREATE, ...commands]), { applied: 2 });
      rmSync(at(`${volume}/ra`), { recursive: true });
      cpSync(member, at(`${volume}/ra/${nodeName(volume)}`), { recursive: true });
    }
    const line = 'diagnose . --plan-out plan.json --rebuild-raft';
    expect(diagnose()).toMatchObject({
      start_order: 'forbidden',
      next: [{ command: `malachi ${line}`, data_loss: false }],
    });
    run(line);
    expect(run('apply plan.json . --apply').status).toBe(0);
  });

  test('may belong to a vnode that has lost every member', () => {
    const { at, page, diagnose, remove } = volumes('sharded');
    for (const volume of VOLUMES) {
      const directory = at(`${volume}/ra/${nodeName(volume)}`);
      const isLost = (home: string) => readFileSync(`${home}/config`, 'latin1').includes('vn_2');
      for (const home of metadataMembers(directory).filter(isLost))
        rmSync(home, { recursive: true });
      unregisterOmitted(directory);
    }
    expect(diagnose().steps[0]).toMatchObject({ kind: 'metadata', may_lack_vnode: true });
    expect(page()).toContain('its group has lost every member: restore ra/ from a backup');
    for (const topic of ['audit', 'bills', 'clicks']) remove(`log/${topic}-r0-s0`);
    expect(diagnose().steps).toEqual([]);
  });

  test('are not attributed to a vnode if the cluster only has data shards', () => {
    const { at, setLog, diagnose, page } = volumes('tail');
    setLog(...TWO_SEGMENTS);
    for (const volume of VOLUMES)
      cpSync(at(`${volume}/log/orders-r0-s0`), at(`${volume}/log/shard_1/bills-r0-s0`), {
        recursive: true,
      });
    expect(diagnose().steps).toContainEqual(
      expect.objectContaining({ kind: 'metadata', segments: ['bills-r0-s0'] }),
    );
    expect(page()).not.toContain('vnode');
  });

  test('need no salvage if they may have expired and only a minority is damaged', () => {
    const { setLog, diagnose, corrupt } = volumes('tail');
    setLog(...TWO_SEGMENTS, expire(0));
    corrupt(['n3']);
    expect(diagnose()).toMatchObject({
      next: [{ command: 'malachi diagnose . --plan-out plan.json --rebuild-raft' }],
    });
  });

  test('stay in place if a saved file has uncertain segments', () => {
    const { run, diagnose } = volumes('overwritten');
    run('metadata --ra-dir n1/ra --out saved.json');
    const result = diagnose('. --metadata saved.json');
    expect(kinds(result)).toEqual(['retake', 'diagnose']);
    expect(JSON.stringify(result)).not.toContain('"mv ');
  });

  test.each([
    ['segment', command('delete_segment', segment(0)), '"leftovers"'],
    ['topic', command('delete_topic', 'orders'), '"mv '],
  ])('are disposable only once the deletion of the %s is committed', (_, deletion, advice) => {
    const { run, at, setLog, diagnose } = volumes('tail');
    setLog(...TWO_SEGMENTS, deletion);
    expect(JSON.stringify(diagnose())).toContain(advice);
    setLog(...TWO_SEGMENTS);
    writeFileSync(
      findFile(at('n1'), '.wal'),
      memberWal(numbered([noop(12), CREATE, ...TWO_SEGMENTS, deletion])),
    );
    const result = JSON.stringify(diagnose());
    expect(result).not.toMatch(/"leftovers"|"mv /);
    expect(result).toMatch(/"cp [^"]*orders-r0-s0/);
    run('metadata --ra-dir n1/ra --ra-dir n2/ra --ra-dir n3/ra --out saved.json');
    expect(JSON.stringify(diagnose('. --metadata saved.json'))).not.toMatch(/"leftovers"|"mv /);
  });

  test('do not forbid a start while their deletion is not committed', () => {
    const { at, setLog, diagnose } = volumes('tail');
    setLog(...TWO_SEGMENTS);
    const entries = [noop(12), CREATE, ...TWO_SEGMENTS, command('delete_segment', segment(0))];
    writeFileSync(findFile(at('n1'), '.wal'), memberWal(numbered(entries)));
    expect(diagnose()).toMatchObject({ start_order: 'together', next: [] });
  });

  test.each([
    ['OTHER/config', ['metadata', 'diagnose']],
    ['OTHER/0000000000000001.segment', ['keep', 'look', 'diagnose']],
  ])('stay in place if %s of another group is corrupt', (file, steps) => {
    const { at, setLog, diagnose } = volumes('tail');
    setLog(...TWO_SEGMENTS);
    for (const volume of VOLUMES) {
      const raft = at(`${volume}/ra/${nodeName(volume)}`);
      cpSync(`${writeMember(volume, [], { group: 'other' })}/UID`, `${raft}/OTHER`, {
        recursive: true,
      });
      writeFileSync(`${raft}/${file}`, 'corrupt contents');
      cpSync(at(`${volume}/log/orders-r0-s0`), at(`${volume}/log/audit-r0-s0`), {
        recursive: true,
      });
    }
    const result = diagnose();
    expect(kinds(result)).toEqual(steps);
    expect(JSON.stringify(result)).not.toContain('"mv ');
  });
});

test.each([
  [1, 1],
  [2, 0],
  [15, 0],
])('after a purge below offset %i, corrupt offset 1 counts as %i lost', (offset, lost) => {
  const { at, setLog, diagnose, follow, page } = volumes('tail');
  setLog(...TWO_SEGMENTS, command('set_range_starts', 'orders', map([range(), offset])));
  for (const volume of VOLUMES) flip(at(firstLog(volume)), 100);
  const result = diagnose();
  expect(result).toMatchObject({ summary: { lost_records: lost } });
  expect(page('--steps').includes('DATA LOSS')).toBe(lost > 0);
  follow(result.steps);
  expect(page()).toMatch(/^Healthy/);
});

test('warns about a legal hold before the steps that change the topic', () => {
  const { at, setLog, diagnose, page } = volumes('tail');
  setLog(...TWO_SEGMENTS, HOLD);
  expect(diagnose()).not.toHaveProperty('legal_holds');
  flip(at(firstLog('n1')), 100);
  expect(diagnose()).toMatchObject({ legal_holds: ['orders'] });
  expect(page()).toMatch(/orders is under legal hold.*Plan the repair/);
});
