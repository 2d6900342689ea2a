import type * as ChildProcess from 'node:child_process';
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/*
 * System calls that Node.js does not offer: leases and access control lists. Perl and Python do, and one of them is on
 * nearly every host. A child process stands by, for to start one takes longer than to ask about a thousand files.
 */

/**
 * - `0`, `1`: which of the files a writer, or anybody, has open. The answer has the places of the first that is open and of
 *   the first that nothing is known of, and its errno. Who is not the owner may ask where root may take the owner's place.
 * - `acl`: the second file is to get the access control list of the first. The answer is an errno, or 0.
 */
export type InterpreterQuestion = '0' | '1' | 'acl';

/** @returns the answer's line; `null` where neither interpreter gives one. */
export function askInterpreter(
  question: InterpreterQuestion,
  paths: readonly string[],
): string | null {
  for (let command; (command = interpreters[0]); interpreters.shift()) {
    standingBy ??= start(command);
    const answer = standingBy?.([question, ...paths, '', ''].join('\0'));
    if (answer) return answer;
    standingBy = null;
  }
  return null;
}

/** Loaded when it is needed: that takes a tenth of a run's start. */
export function childProcess(): typeof ChildProcess {
  return createRequire(import.meta.url)('node:child_process') as typeof ChildProcess;
}

/** Numbers of getxattr, lsetxattr and lremovexattr, for which Perl has no names. */
const ATTRIBUTE_CALLS: Partial<Record<NodeJS.Architecture, string[]>> = {
  x64: ['191', '189', '198'],
  arm64: ['8', '6', '15'],
};

/** Both read a question and paths up to an empty one, a zero byte behind each. */
const PERL = `
$SIG{IO} = 'IGNORE'; $| = 1; $/ = "\\0";
sub lease { fcntl($_[0], 1024, $_[1] + 0) ? 0 : $! + 0 }
sub ask {
  open(my $file, '<', $_[0]) or return $! + 0;
  my $errno = lease($file, $_[1]);
  if ($errno == 13) { $> = (stat $file)[4]; $errno = lease($file, $_[1]); $> = $<; }
  close $file;
  return $errno;
}
sub acl {
  my ($from, $to, $name, $list) = (@_[0, 1], 'system.posix_acl_access', "\\0" x 65536);
  return 95 unless @ARGV;
  my $size = syscall($ARGV[0] + 0, $from, $name, $list, 65536);
  return $! + 0 if $size < 0 && $! != 61;
  my $done = $size < 0 ? syscall($ARGV[2] + 0, $to, $name) : syscall($ARGV[1] + 0, $to, $name, $list, $size, 0);
  return $done < 0 && $! != 61 ? $! + 0 : 0;
}
while (defined(my $type = <STDIN>)) {
  chomp $type;
  if ($type eq 'acl') {
    chomp(my @paths = map { scalar <STDIN> } 1 .. 3);
    print acl(@paths) . "\\n";
    next;
  }
  my ($at, $held, $unknown, $why) = (0, -1, -1, 0);
  while (defined(my $path = <STDIN>)) {
    chomp $path;
    last if $path eq '';
    my $errno = $held < 0 ? ask($path, $type) : 0;
    if ($errno == 11) { $held = $at } elsif ($errno && $unknown < 0) { ($unknown, $why) = ($at, $errno) }
    $at++;
  }
  print "$held $unknown $why\\n";
}`;

const PYTHON = `
import fcntl, os, signal, sys
signal.signal(signal.SIGIO, signal.SIG_IGN)
def lease(file, type):
  try: fcntl.fcntl(file, 1024, type)
  except OSError as error: return error.errno
  return 0
def ask(path, type):
  try: file = os.open(path, os.O_RDONLY)
  except OSError as error: return error.errno
  errno = lease(file, type)
  if errno == 13 and os.geteuid() == 0:
    os.seteuid(os.fstat(file).st_uid)
    errno = lease(file, type)
    os.seteuid(0)
  os.close(file)
  return errno
def acl(model, path, end, name='system.posix_acl_access'):
  try:
    if name in os.listxattr(model): os.setxattr(path, name, os.getxattr(model, name), follow_symlinks=False)
    else: os.removexattr(path, name, follow_symlinks=False)
  except OSError as error: return 0 if error.errno == 61 else error.errno
  return 0
def words():
  rest = b''
  while True:
    more = os.read(0, 65536)
    if not more: return
    *whole, rest = (rest + more).split(b'\\0')
    yield from whole
given = words()
for type in given:
  if type == b'acl':
    os.write(1, b'%d\\n' % acl(next(given), next(given), next(given)))
    continue
  at, held, unknown, why = 0, -1, -1, 0
  for path in given:
    if not path: break
    errno = ask(path, int(type)) if held < 0 else 0
    if errno == 11: held = at
    elif errno and unknown < 0: unknown, why = at, errno
    at += 1
  os.write(1, b'%d %d %d\\n' % (held, unknown, why))
`;

/** Those that have not failed yet. */
const interpreters = [
  ['perl', '-e', PERL, ...(ATTRIBUTE_CALLS[process.arch] ?? [])],
  ['python3', '-I', '-S', '-c', PYTHON],
];

/** @returns nothing if there is no answer. */
type Asker = (question: string) => string;

let standingBy: Asker | null = null;

/** @returns `null` if the program cannot be started. */
function start([program = '', ...args]: readonly string[]): Asker | null {
  const pipes = openPipes();
  if (!pipes) return null;
  const { toChild, fromChild } = pipes;
  const child = childProcess().spawn(program, args, {
    stdio: [toChild.read, fromChild.write, 'ignore'],
    // Nothing that loads other code into it.
    env: { PATH: process.env['PATH'] },
  });
  // It is not there, which shows in that it has no number.
  child.on('error', () => undefined);
  // It ends with this process, for its input does.
  child.unref();
  fs.closeSync(toChild.read);
  fs.closeSync(fromChild.write);
  return (question) => {
    const answer = child.pid === undefined ? '' : exchange(question, toChild, fromChild);
    if (answer === '') for (const fd of [toChild.write, fromChild.read]) fs.closeSync(fd);
    return answer;
  };
}

function exchange(question: string, toChild: Pipe, fromChild: Pipe): string {
  const bytes = Buffer.alloc(64);
  try {
    fs.writeFileSync(toChild.write, question);
    return bytes.toString('latin1', 0, fs.readSync(fromChild.read, bytes));
  } catch {
    return '';
  }
}

interface Pipe {
  readonly read: number;
  readonly write: number;
}

/** Pipes that block, which Node.js makes none of: an answer is waited for without a turn of the event loop. */
function openPipes(): { readonly toChild: Pipe; readonly fromChild: Pipe } | null {
  let directory: string | null = null;
  try {
    directory = fs.mkdtempSync(join(tmpdir(), 'malachi-'));
    const paths = [join(directory, 'to'), join(directory, 'from')] as const;
    if (childProcess().spawnSync('mkfifo', paths).status !== 0) return null;
    return { toChild: openPipe(paths[0]), fromChild: openPipe(paths[1]) };
  } catch {
    return null;
  } finally {
    if (directory !== null) fs.rmSync(directory, { recursive: true, force: true });
  }
}

/** One end alone waits for the other to be opened; both at once do not. */
function openPipe(path: string): Pipe {
  const both = fs.openSync(path, 'r+');
  const pipe = { read: fs.openSync(path, 'r'), write: fs.openSync(path, 'w') };
  fs.closeSync(both);
  return pipe;
}
