import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { defaultJobs } from '../../src/basics/default-jobs.js';
import { Context } from '../../src/cli/context.js';
import { buildProgram } from '../../src/cli/program.js';
import type { FileKind } from '../../src/disk/disk.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { StorageError } from '../../src/errors.js';
import type { Progress } from '../../src/engine/runtime/progress.js';
import { Output } from '../../src/output/output.js';
import { malachi } from '../helpers/cli/cli.js';
import { clusterRoot } from '../helpers/clusters/cluster.js';
import { fixtures, goldenRoot } from '../helpers/clusters/golden.js';
import { metadata, nodesOf } from '../helpers/cli/plan.js';
import { progressRecorder } from '../helpers/operations/progress.js';
import { LOG } from '../helpers/operations/inspecting.js';
import { blankFile } from '../helpers/disk/blank-file.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { onTerminal } from '../helpers/cli/terminal.js';

/** Three rate-limited cases per job take over half a second on any machine but use little CPU. */
const CASES = 3 * defaultJobs();
const BYTES = 8192;
const RATE = '64KiB';

/** Creates a directory of passing cases. */
function manyCases(): string {
  const directory = tempDirectory();
  const one = JSON.stringify({ args: ['recover', 'copy', '--max-rate', RATE], exit: 0 });
  for (let n = 0; n < CASES; n++) {
    blankFile(join(directory, String(n), 'copy', LOG), BYTES);
    writeFileSync(join(directory, String(n), 'case.json'), one);
  }
  return directory;
}

// util-linux script(1) provides the terminal.
describe.runIf(process.platform === 'linux')('a run longer than half a second', () => {
  const summary = `${CASES} cases: ${CASES} passed.\n`;
  const line = new RegExp(`\\d+% {2}\\d+ of ${CASES} cases {2}\\d+/s {2}\\d+ s left`);

  test('shows progress on a terminal and then clears the line', () => {
    const cases = manyCases();
    const { status, stdout, terminal } = onTerminal(['check', cases], '', cases);
    expect([status, stdout]).toEqual([0, summary]);
    expect(terminal).toMatch(line);
    expect(terminal.endsWith('\u001b[2K')).toBe(true);
  });

  test.each(['--no-progress', '--quiet'])('shows no progress with %s', (flag) => {
    const cases = manyCases();
    const { status, stdout, terminal } = onTerminal(['check', cases, flag], '', cases);
    expect([status, stdout, terminal]).toEqual([0, summary, '']);
  });

  test('shows no progress without a terminal', () => {
    const { status, stdout, stderr } = malachi(['check', manyCases()]);
    expect([status, stdout, stderr]).toEqual([0, summary, '']);
  });
});

/** Records progress events and fakes the file type of stdout. */
class RecordingContext extends Context {
  readonly heard: ReturnType<typeof progressRecorder>['heard'];
  readonly #progress: Progress;

  constructor(stdout: () => FileKind) {
    const stream = () => new PassThrough().resume() as unknown as NodeJS.WriteStream;
    const fstat = (fd: number) => ({
      ...nodeDisk.fstat(fd),
      ...(fd === 1 && { kind: stdout() }),
    });
    super({ ...nodeDisk, fstat }, new Output(stream(), stream()));
    ({ progress: this.#progress, heard: this.heard } = progressRecorder());
  }

  override progress(): Progress {
    return this.#progress;
  }
}

async function recordProgress(
  argv: readonly string[],
  stdout: () => FileKind = () => 'file',
): Promise<RecordingContext['heard']> {
  const context = new RecordingContext(stdout);
  const program = await buildProgram(context, argv);
  await program.parseAsync(argv, { from: 'user' });
  return context.heard;
}

const nodes = nodesOf(clusterRoot);
const golden = join(goldenRoot, 'rot-middle-frame', '00000000000000000000.log');
const toStdout = ['--out', '-', '--format', 'ndjson'];

/** Settles the incident fixture and returns the resulting quarantine entries. */
function quarantineEntries(): string[] {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const node = ['n1', 'n2', 'n3'].flatMap((name) => ['--node', `malachi@${name}=${name}`]);
  const settling = ['settle', '--metadata', 'metadata.json', ...node, '--apply', '--yes'];
  malachi(settling, { cwd });
  const quarantine = join(cwd, 'malachi-quarantine');
  return readdirSync(quarantine).map((name) => join(quarantine, name));
}

test.each<[string, () => string[], string[]]>([
  ['inspect', () => [goldenRoot], ['bytes']],
  ['recover', () => [join(clusterRoot, 'n1')], ['bytes']],
  ['dump', () => [golden], ['bytes']],
  ['salvage', () => [golden, '--out', join(tempDirectory(), 'new.log')], ['bytes']],
  ['salvage', () => [golden, ...toStdout], ['bytes']],
  ['reindex', () => [goldenRoot], ['bytes']],
  ['compare', () => [...nodes, ...metadata], ['copies', 'bytes']],
  ['inventory', () => nodes, ['copies']],
  ['plan-overrun', () => [...nodes, ...metadata], ['copies']],
  ['settle', () => [...nodes, ...metadata], ['copies', 'bytes']],
  ['restore', quarantineEntries, ['bytes']],
  ['check', () => [join(fixtures, 'cases'), '--filter', 'torn'], ['cases']],
])('%s reports progress', async (command, args, units) => {
  const heard = await recordProgress([command, ...args()]);
  expect([...new Set(heard.map(({ unit }) => unit))]).toEqual(units);
  expect(heard.every(({ ended, steps }) => ended && steps > 0)).toBe(true);
});

describe.each([
  ['dump', [golden]],
  ['salvage', [golden, ...toStdout]],
])('%s streaming records to stdout', (command, args) => {
  test('shows no progress for a pipe, which may print to the same terminal', async () => {
    expect(await recordProgress([command, ...args], () => 'other')).toEqual([]);
  });

  test('shows no progress if stdout is closed', async () => {
    const closed = (): never => {
      throw new StorageError('EBADF', 'stdout', 'bad file descriptor');
    };
    expect(await recordProgress([command, ...args], closed)).toEqual([]);
  });
});
