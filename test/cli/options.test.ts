import { expect, test } from 'vitest';
import { Context } from '../../src/cli/context.js';
import { buildFullProgram } from '../../src/cli/program.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { Output } from '../../src/output/output.js';
import { malachi } from '../helpers/cli/cli.js';

const context = new Context(nodeDisk, new Output(process.stdout, process.stderr));
const program = (): ReturnType<typeof buildFullProgram> => buildFullProgram(context);

test('options reject an empty value in every syntax', async () => {
  const { commands } = await program();
  const withValue = commands.flatMap((command) =>
    command.options
      .filter(({ long, required }) => required && long !== '--filter')
      .map(({ long, short }) => ({ name: command.name(), long: long ?? '', short })),
  );
  expect(withValue.length).toBeGreaterThan(25);
  for (const { name, long, short } of withValue) {
    const message = `${name}: ${long}: expected a value, found an empty one`;
    for (const given of [[long, ''], [`${long}=`], ...(short ? [[short, '']] : [])]) {
      const fresh = await program();
      const run = fresh.parseAsync([name, ...given], { from: 'user' });
      await expect(run, given.join(' ')).rejects.toThrow(message);
    }
  }
});

test('exits 2 with a one-line error for an empty value or argument', () => {
  for (const [args, message] of [
    [['settle', '--quarantine', '', '--apply'], 'settle: --quarantine'],
    [['salvage', 'x.log', '--out', ''], 'salvage: --out'],
    [['restore', ''], 'restore: argument'],
  ] as const) {
    const { status, stdout, stderr } = malachi(args);
    expect({ status, stdout, stderr }).toEqual({
      status: 2,
      stdout: '',
      stderr: `malachi: ${message}: expected a value, found an empty one\n`,
    });
  }
});

test('every command with --apply supports --dry-run, but not both together', async () => {
  const { commands } = await program();
  const writing = commands.filter(({ options }) => options.some(({ long }) => long === '--apply'));
  expect(writing.map((command) => command.name())).toEqual([
    'settle',
    'apply',
    'restore',
    'quarantine',
    'repair',
    'recover',
    'reindex',
  ]);
  for (const command of writing) {
    for (const flag of ['-n', '--dry-run']) {
      const { status, stderr } = malachi([command.name(), flag, '--apply', '/nowhere']);
      expect(status, command.name()).toBe(2);
      expect(stderr).toMatch(/^malachi: option '-n, --dry-run' cannot be used with .*--apply.*\n$/);
    }
  }
  const { status, stderr } = malachi(['reindex', '-n', '/nowhere']);
  expect([status, stderr]).toEqual([2, 'malachi: /nowhere: no such file or directory\n']);
});

test('suggests --node when log directories are passed as arguments', () => {
  const { status, stderr } = malachi(['inventory', 'n1', 'n2']);
  expect(status).toBe(2);
  expect(stderr).toMatch(/^malachi: .*too many arguments.*--node NAME=LOG_DIR.*\n$/);
});

test.each([
  ['settle --apply=secret', "option '--apply' takes no value (see: malachi help settle)"],
  ['settle --yes=1', "option '--yes' takes no value (see: malachi help settle)"],
  ['settle --help=secret', "option '--help' takes no value (see: malachi help settle)"],
  ['settle --version=secret', "option '--version' takes no value (see: malachi help settle)"],
  ['--version=secret', "option '--version' takes no value (see: malachi help)"],
  ['settle -y=secret', "the short option before '=' takes no value (see: malachi help settle)"],
  ["settle --pasword=it's=secret", "unknown option '--pasword' (see: malachi help settle)"],
  ['settle --pasword secret', "unknown option '--pasword' (see: malachi help settle)"],
  ['settle --pasword:secret', "unknown option '--pasword' (see: malachi help settle)"],
  ['--pasword secret settle', "unknown option '--pasword' (see: malachi help)"],
  ['settle -psecret', "unknown option '-p' (see: malachi help settle)"],
  ["settle -ypit's=secret", "unknown option '-p' (see: malachi help settle)"],
  ['settle -p secret', "unknown option '-p' (see: malachi help settle)"],
  ['inspect . --apply=secret', "unknown option '--apply' (see: malachi help inspect)"],
])('rejects %s without printing the value', (line, message) => {
  expect(malachi(line.split(' '))).toMatchObject({ status: 2, stderr: `malachi: ${message}\n` });
});
