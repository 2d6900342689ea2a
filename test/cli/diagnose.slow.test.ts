import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { threeNodes as inputs, type Diagnosis } from '../helpers/cli/diagnosing.js';

type JsonResult = Diagnosis & { summary: { segments: bigint; healthy: bigint } };

test('reports the action each copy needs and the recovery steps', () => {
  const args = ['diagnose', '--json', ...inputs, '--metadata', 'metadata.json'];
  const { status, stdout } = malachi(args, { cwd: join(fixtures, 'incident') });
  expect(status).toBe(1);
  const { segments, steps, summary } = parseResult<JsonResult>(stdout);
  const needs = segments.flatMap(({ segment, copies }) =>
    copies
      .filter(({ need }) => need !== 'nothing')
      .map(({ node, state, need }) => `${segment} ${node} ${state} ${need}`),
  );
  expect(needs).toEqual([
    'orders-r0-s4 malachi@n2 damaged repair',
    'orders-r0-s5 malachi@n3 damaged repair',
    'orders-r0-s6 malachi@n2 missing repair',
    'orders-r0-s2 malachi@n2 short repair',
    'orders-r0-s1 malachi@n3 good_after_settle settle',
    'orders-r0-s3 malachi@n1 good_after_settle settle',
    'orders-r0-s7 malachi@n1 orphaned_fence seal',
  ]);
  expect(steps.map(({ kind }) => kind)).toEqual(['repair', 'settle', 'start', 'seal', 'check']);
  expect(Number(summary.segments)).toBe(8);
  expect(Number(summary.healthy)).toBe(1);
  expect(summary.is_healthy).toBe(false);
});

test('finds the same copy states from inventories and assigns steps to hosts', () => {
  const cwd = join(fixtures, 'incident');
  const directory = tempDirectory();
  const inventories = ['n1', 'n2', 'n3'].flatMap((node) => {
    const path = join(directory, `${node}.json`);
    const taken = malachi(['inventory', '--records', '--node', `malachi@${node}=${node}`], { cwd });
    writeFileSync(path, taken.stdout);
    return ['--inventory', path];
  });
  const metadata = ['--metadata', 'metadata.json'];
  const run = (args: string[]): JsonResult & { status: number | null } => {
    const { status, stdout } = malachi(['diagnose', '--json', ...args, ...metadata], { cwd });
    return { ...parseResult<JsonResult>(stdout), status };
  };
  const statesOf = ({ segments }: JsonResult): string[] =>
    segments
      .flatMap(({ segment, copies }) =>
        copies.map(({ node, state }) => `${segment} ${node} ${state}`),
      )
      .sort();
  const inventorySteps = ['n1', 'n2', 'n3'].map((node) => `inventory malachi@${node}`);
  const remote = run(inventories);
  expect(remote.status).toBe(1);
  expect(statesOf(remote)).toEqual(statesOf(run(inputs)));
  expect(remote.steps.map(({ kind, host }) => `${kind} ${host}`)).toEqual([
    'salvage malachi@n1',
    'copy malachi@n2',
    'copy malachi@n3',
    'copy malachi@n1',
    'repair malachi@n2',
    'repair malachi@n3',
    'settle malachi@n3',
    'settle malachi@n1',
    ...inventorySteps,
    'diagnose null',
    'start null',
    'seal null',
    ...inventorySteps,
    'check null',
  ]);
});

test('reports an unlisted copy and suggests --drop-rot only for rot after the sealed end', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  cpSync(join(cwd, 'n1', 'orders-r0-s0'), join(cwd, 'n1', 'extra-r0-s0'), { recursive: true });
  const settling = (): string[] => {
    const args = ['diagnose', '--json', ...inputs, '--metadata', 'metadata.json'];
    const { steps } = parseResult<JsonResult>(malachi(args, { cwd }).stdout);
    expect(steps[0]).toMatchObject({ kind: 'metadata', nodes: ['malachi@n1'] });
    return steps.flatMap(({ kind, commands }) => (kind === 'settle' ? commands : []));
  };
  // One of these copies has a torn tail, which settle truncates without --drop-rot.
  expect(settling()).toEqual([expect.not.stringContaining('--drop-rot')]);
  const log = join(cwd, 'n1', 'orders-r0-s0', '00000000000000000000.log');
  appendFileSync(log, 'no record starts like this, and it is no torn one either');
  expect(settling()).toEqual([
    expect.stringContaining('.json --segment orders-r0-s0 --all --drop-rot --apply'),
    expect.not.stringContaining('--drop-rot'),
  ]);
});

test('backs up unrecoverable segments outside log directories and tries healing before a start', () => {
  const cwd = tempCopy(join(fixtures, 'three-nodes'));
  for (const node of ['n2', 'n3']) {
    const log = join(cwd, node, 'bills-r0-s0', '00000000000000000000.log');
    const bytes = readFileSync(log);
    bytes.writeUInt8(bytes.readUInt8(300) ^ 1, 300);
    writeFileSync(log, bytes);
  }
  const roots = ['malachi@n1=.', 'malachi@n2=../n2', 'malachi@n3=../n3'];
  const nodes = roots.flatMap((root) => ['--node', root]);
  const args = ['diagnose', '--json', ...nodes, '--metadata', '../metadata.json'];
  const { steps } = parseResult<JsonResult>(malachi(args, { cwd: join(cwd, 'n1') }).stdout);
  expect(steps.map(({ kind }) => kind)).toEqual([
    'keep',
    'heal',
    'repair',
    'fill',
    'diagnose',
    'start',
    'check',
  ]);
  const [keep, heal, repair] = steps;
  expect(keep?.commands[0]).toMatch(
    /^mkdir -p \.\.\/malachi-kept\/\d{8}T\d{6}\.\d{3}Z\/malachi@n1 /,
  );
  expect(heal?.commands[0]).toMatch(/ --heal-bits --splice$/);
  expect(repair?.commands[0]).toMatch(/ --quarantine \.\.\/malachi-quarantine .* --apply$/);
  const alone = malachi(['diagnose', '--node', 'malachi@n1=n1', '--metadata', 'metadata.json'], {
    cwd,
  });
  expect(alone.stdout.replaceAll('\n', ' ')).toContain(
    '21 records are not intact on any replica checked.',
  );
});

test('prevents loss on restart with a placeholder and offers earlier backups as donors', () => {
  const cwd = tempCopy(join(fixtures, 'three-nodes'));
  const directories = ['n1', 'n2', 'n3'].map((node) => join(cwd, node, 'bills-r0-s2'));
  for (const directory of directories) {
    const stem = join(directory, '00000000000000000050');
    for (const marker of [join(directory, 'SEALED'), `${stem}.sealed`, `${stem}.idx`])
      rmSync(marker);
    const bytes = readFileSync(`${stem}.log`);
    // Corrupt the length of record 53, which hides the intact records after it from the node.
    bytes.writeUInt8(bytes.readUInt8(218) ^ 16, 218);
    writeFileSync(`${stem}.log`, bytes);
  }
  const args = ['diagnose', ...inputs, '--metadata', 'metadata.json'];
  const steps = (): JsonResult['steps'] =>
    parseResult<JsonResult>(malachi([...args, '--json'], { cwd }).stdout).steps;
  const start = steps().find(({ kind }) => kind === 'start');
  expect(start?.loses).toEqual([]);
  expect(malachi([...args, '--steps'], { cwd }).stdout.replaceAll(/\s+/g, ' ')).toContain(
    'DATA LOSS: after steps 1 to 3, replace 1 unrecoverable record of bills-r0-s2 with an empty placeholder so that 11 later records become readable.',
  );

  const keep = (): string[] => steps().find(({ kind }) => kind === 'keep')?.commands ?? [];
  const first = keep();
  const run = (lines: string[]): void => {
    for (const line of lines) execFileSync('sh', ['-c', line], { cwd });
  };
  run(first);
  for (const directory of directories) {
    malachi(['recover', directory, '--apply', '--discard-recoverable', '--no-quarantine', '--yes']);
  }
  run(keep());
  const heal = steps().find(({ kind }) => kind === 'heal');
  const kept = first[0]?.split(' ').slice(2) ?? [];
  for (const place of kept) {
    expect(heal?.commands[0]).toContain(` --donor ${place}/bills-r0-s2 `);
    const log = join(cwd, place, 'bills-r0-s2', '00000000000000000050.log');
    expect(readFileSync(log)).toHaveLength(1080);
  }
});

test('repairs the corrupt last record of an active segment from an intact replica', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const [segment, log] = ['orders-r0-s7', '00000000000000000180.log'];
  const intact = readFileSync(join(cwd, 'n1', segment, log));
  writeFileSync(join(cwd, 'n3', segment, log), intact);
  for (const node of ['n1', 'n2']) {
    const bytes = Buffer.from(intact);
    bytes.writeUInt8(bytes.readUInt8(750) ^ 1, 750);
    writeFileSync(join(cwd, node, segment, log), bytes);
  }
  const inventories = ['n1', 'n2', 'n3'].flatMap((node) => {
    const taken = ['inventory', '--records', '--node', `malachi@${node}=${node}`];
    writeFileSync(join(cwd, `${node}.json`), malachi(taken, { cwd }).stdout);
    return ['--inventory', `${node}.json`];
  });
  const remote = ['diagnose', '--json', ...inventories, '--metadata', 'metadata.json'];
  const remoteSteps = parseResult<JsonResult>(malachi(remote, { cwd }).stdout).steps;
  const exportedRange = /orders-r0-s7\.180-189\.malachi@n3\.\w+\.\w+\.log/;
  const salvaging = remoteSteps
    .filter(({ kind }) => kind === 'salvage')
    .flatMap((step) => step.commands);
  expect(salvaging.join()).toMatch(exportedRange);
  for (const { kind, commands, host } of remoteSteps) {
    if (kind !== 'repair' || host === 'malachi@n3') continue;
    const line = commands.find((one) => one.includes(segment));
    expect(line).toMatch(/ --donor \S+( --without \S+){2} --apply$/);
    expect(line).toMatch(exportedRange);
  }
  expect(remoteSteps.find(({ kind }) => kind === 'start')?.loses).toEqual([]);

  const args = ['diagnose', '--json', ...inputs, '--metadata', 'metadata.json'];
  const { steps } = parseResult<JsonResult>(malachi(args, { cwd }).stdout);
  expect(steps.map(({ kind }) => kind)).toEqual(['repair', 'settle', 'start', 'seal', 'check']);
  const commands = steps[0]?.commands ?? [];
  // The resync needs no preferred node, whichever copy is longest.
  expect(commands.join()).not.toContain(' --prefer ');
  for (const line of commands) {
    malachi([...line.split(' ').slice(1), '--yes'], { cwd });
  }
  expect(readFileSync(join(cwd, 'n1', segment, log)).equals(intact)).toBe(true);
});

test('suggests neither a placeholder nor a start while a copy is unreadable', () => {
  const cwd = tempCopy(join(fixtures, 'three-nodes'));
  const log = '00000000000000000050.log';
  for (const node of ['n1', 'n3']) {
    const path = join(cwd, node, 'bills-r0-s2', log);
    const bytes = readFileSync(path);
    bytes.writeUInt8(bytes.readUInt8(256) ^ 1, 256);
    writeFileSync(path, bytes);
  }
  // A symlink loop is unreadable even for root.
  rmSync(join(cwd, 'n2', 'bills-r0-s2', log));
  symlinkSync(log, join(cwd, 'n2', 'bills-r0-s2', log));
  const args = ['diagnose', ...inputs, '--metadata', 'metadata.json'];
  const { steps } = parseResult<JsonResult>(malachi([...args, '--json'], { cwd }).stdout);
  const kinds = steps.map(({ kind }) => kind);
  expect(kinds).toEqual(['look', 'keep', 'repair', 'diagnose']);
  const { stdout } = malachi(args, { cwd });
  expect(stdout.replaceAll('\n', ' ')).toContain(
    '1 record is not intact on any replica that could be read.',
  );
  expect(stdout).toContain(
    'bills-r0-s2: offset 53 is not intact on any replica that could be read',
  );
  expect(stdout).not.toMatch(/lost|data loss|unrecoverable/i);
});

test('restricts settle to named segments so that divergent replicas are not truncated', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  // n1 has a different valid version of record 45, and n3 has an overrun in the same segment.
  const log = join(cwd, 'n1', 'orders-r0-s1', '00000000000000000040.log');
  const bytes = readFileSync(log);
  let at = 0;
  for (let record = 0; record < 5; record++) at += 10 + bytes.readUInt32BE(at + 2);
  const payload = bytes.subarray(at + 10, at + 10 + bytes.readUInt32BE(at + 2));
  payload.writeUInt8(payload.readUInt8(15) ^ 1, 15);
  bytes.writeUInt32BE(crc32(payload), at + 6);
  writeFileSync(log, bytes);
  const args = ['diagnose', '--json', ...inputs, '--metadata', 'metadata.json'];
  const { steps } = parseResult<JsonResult>(malachi(args, { cwd }).stdout);
  const settling = steps.find(({ kind }) => kind === 'settle')?.commands ?? [];
  expect(settling).toEqual([expect.stringMatching(/ --segment orders-r0-s3 --all --apply$/)]);
  const undecided = join(cwd, 'n3', 'orders-r0-s1', '00000000000000000040.log');
  const before = readFileSync(undecided);
  for (const line of settling) malachi([...line.split(' ').slice(1), '--yes'], { cwd });
  expect(readFileSync(undecided).equals(before)).toBe(true);
  expect(readFileSync(join(cwd, 'n1', 'orders-r0-s3', '00000000000000000100.log')).length).toBe(
    1520,
  );
  const unknown = malachi(
    ['settle', ...inputs, '--metadata', 'metadata.json', '--segment', 'x-r0-s0'],
    { cwd },
  );
  expect([unknown.status, unknown.stderr]).toEqual([
    2,
    expect.stringContaining('--segment x-r0-s0: expected'),
  ]);
});

test('suggests a metadata refresh, not --prefer, if identical copies contradict the metadata', () => {
  const cwd = tempCopy(join(fixtures, 'three-nodes'));
  const text = readFileSync(join(cwd, 'metadata.json'), 'utf8');
  writeFileSync(join(cwd, 'metadata.json'), text.replace(/("byte_size": ?)1080/, '$11081'));
  const args = [...inputs, '--metadata', 'metadata.json'];
  const answer = parseResult<JsonResult>(malachi(['diagnose', '--json', ...args], { cwd }).stdout);
  const segment = answer.segments.find((one) => one.segment === 'bills-r0-s2');
  expect(segment?.copies.map(({ need }) => need)).toEqual(['retake', 'retake', 'retake']);
  expect(answer.steps.map(({ kind }) => kind)).toEqual(['retake', 'repair', 'start', 'check']);
  const { stdout } = malachi(['repair', ...args, '--segment', 'bills-r0-s2'], { cwd });
  expect(stdout).toContain('1081');
  expect(stdout).not.toContain('--prefer');
});
