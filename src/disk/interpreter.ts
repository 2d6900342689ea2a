import type * as ChildProcess from 'node:child_process';
import * as fs from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HeldBy } from './disk.js';

/*
 * Node.js has no API for file leases or ACLs, so a Perl or Python helper makes these system calls.
 * Nearly every host has one of the two. The helper keeps running, because starting it costs more
 * than checking a thousand files.
 *
 * Each lease is released at once. Otherwise a node could block on it during a change, and then
 * open the obsolete file.
 */

/**
 * - `writers`, `anybody`: finds a file that is open for writing, or open at all. The response has
 *   the index of the first open file, the index of the first file that could not be checked (-1 for
 *   none), and the errno of that check. Only the owner of a file and root can check it.
 * - `acl`: copies the access control list of the first file to the second. The response is an errno, or 0.
 */
type InterpreterRequest = HeldBy | 'acl';

interface Unavailable {
  readonly kind: 'unavailable';
  readonly reason: string;
}

/** Sends a request to the helper process, which is started on first use. */
export function askInterpreter(
  request: InterpreterRequest,
  paths: readonly string[],
): { readonly kind: 'response'; readonly line: string } | Unavailable {
  for (;;) {
    const isNew = helper === null;
    helper ??= startNext();
    if (typeof helper !== 'function') return helper;
    const line = helper([request, ...paths, '', ''].join('\0'));
    if (line) return { kind: 'response', line };
    helper = null;
    // A helper that has responded before shows that its interpreter works, so it is restarted.
    // For example, Ctrl-C kills the helper of a program that handles SIGINT and continues.
    if (!isNew && restarts < MAX_RESTARTS) restarts++;
    else failedInterpreters++;
  }
}

/**
 * Lets the next request start a helper again. Call this when an operation begins.
 *
 * A failure is remembered within an operation, which can send a request for each of thousands of files.
 * It must not outlast the operation: if TMPDIR was full once, a long-lived program would never find
 * a hidden node again, and `assumeStopped` would let it change that node's files.
 */
export function forgetInterpreterFailures(): void {
  failedInterpreters = 0;
  restarts = 0;
  if (typeof helper !== 'function') helper = null;
}

/** Loaded lazily, because worker threads and library calls rarely start a process. */
export function childProcess(): typeof ChildProcess {
  return process.getBuiltinModule('node:child_process');
}

/** Numbers of getxattr, lsetxattr and lremovexattr, for which Perl has no names. */
const ATTRIBUTE_CALLS: Partial<Record<NodeJS.Architecture, string[]>> = {
  x64: ['191', '189', '198'],
  arm64: ['8', '6', '15'],
};

const { EACCES, EAGAIN, ENODATA, ENOSYS } = constants.errno;
/** From the Linux headers. A writer prevents a read lease; any open descriptor prevents a write lease. */
const F_SETLEASE = 1024;
const F_RDLCK = 0;
const F_WRLCK = 1;
const XATTR_SIZE_MAX = 65536;
const ACL_ATTRIBUTE = 'system.posix_acl_access';
const PIPE_READ_BYTES = 65536;

/**
 * The Perl and Python helpers read NUL-terminated fields: a request, its paths, and an empty field.
 * They ignore SIGHUP because the parent can outlive its terminal.
 */
const PERL = `
$SIG{IO} = $SIG{HUP} = 'IGNORE'; $| = 1; $/ = "\\0";
my %lease_type = (writers => ${F_RDLCK}, anybody => ${F_WRLCK});
my ($getxattr, $lsetxattr, $lremovexattr) = map { $_ + 0 } @ARGV;
sub lease { fcntl($_[0], ${F_SETLEASE}, $_[1] + 0) ? 0 : $! + 0 }
sub ask {
  open(my $file, '<', $_[0]) or return $! + 0;
  my $errno = lease($file, $_[1]);
  if ($errno == ${EACCES}) { $> = (stat $file)[4]; $errno = lease($file, $_[1]); $> = $<; }
  close $file;
  return $errno;
}
sub acl {
  my ($from, $to, $name, $list) = (@_[0, 1], '${ACL_ATTRIBUTE}', "\\0" x ${XATTR_SIZE_MAX});
  return ${ENOSYS} unless @ARGV;
  my $size = syscall($getxattr, $from, $name, $list, ${XATTR_SIZE_MAX});
  return $! + 0 if $size < 0 && $! != ${ENODATA};
  my $done = $size < 0 ? syscall($lremovexattr, $to, $name) : syscall($lsetxattr, $to, $name, $list, $size, 0);
  return $done < 0 && $! != ${ENODATA} ? $! + 0 : 0;
}
while (defined(my $request = <STDIN>)) {
  chomp $request;
  if ($request eq 'acl') {
    chomp(my @paths = map { scalar <STDIN> } 1 .. 3);
    print acl(@paths) . "\\n";
    next;
  }
  my ($at, $held, $unknown, $why) = (0, -1, -1, 0);
  while (defined(my $path = <STDIN>)) {
    chomp $path;
    last if $path eq '';
    my $errno = $held < 0 ? ask($path, $lease_type{$request}) : 0;
    if ($errno == ${EAGAIN}) { $held = $at } elsif ($errno && $unknown < 0) { ($unknown, $why) = ($at, $errno) }
    $at++;
  }
  print "$held $unknown $why\\n";
}`;

const PYTHON = `
import fcntl, os, signal, sys
signal.signal(signal.SIGIO, signal.SIG_IGN)
signal.signal(signal.SIGHUP, signal.SIG_IGN)
lease_type = {b'writers': ${F_RDLCK}, b'anybody': ${F_WRLCK}}
def lease(file, type):
  try: fcntl.fcntl(file, ${F_SETLEASE}, type)
  except OSError as error: return error.errno
  return 0
def ask(path, type):
  try: file = os.open(path, os.O_RDONLY)
  except OSError as error: return error.errno
  errno = lease(file, type)
  if errno == ${EACCES} and os.geteuid() == 0:
    os.seteuid(os.fstat(file).st_uid)
    errno = lease(file, type)
    os.seteuid(0)
  os.close(file)
  return errno
def acl(model, path, end, name='${ACL_ATTRIBUTE}'):
  try:
    if name in os.listxattr(model): os.setxattr(path, name, os.getxattr(model, name), follow_symlinks=False)
    else: os.removexattr(path, name, follow_symlinks=False)
  except OSError as error: return 0 if error.errno == ${ENODATA} else error.errno
  return 0
def words():
  rest = b''
  while True:
    more = os.read(0, ${PIPE_READ_BYTES})
    if not more: return
    *whole, rest = (rest + more).split(b'\\0')
    yield from whole
given = words()
for request in given:
  if request == b'acl':
    os.write(1, b'%d\\n' % acl(next(given), next(given), next(given)))
    continue
  at, held, unknown, why = 0, -1, -1, 0
  for path in given:
    if not path: break
    errno = ask(path, lease_type[request]) if held < 0 else 0
    if errno == ${EAGAIN}: held = at
    elif errno and unknown < 0: unknown, why = at, errno
    at += 1
  os.write(1, b'%d %d %d\\n' % (held, unknown, why))
`;

/** In order of preference. */
const INTERPRETERS = [
  ['perl', '-e', PERL, ...(ATTRIBUTE_CALLS[process.arch] ?? [])],
  ['python3', '-I', '-S', '-c', PYTHON],
];

/** @returns an empty string if the helper does not respond. */
type SendRequest = (request: string) => string;

/** How often one operation restarts a helper that has died. */
const MAX_RESTARTS = 8;

let helper: SendRequest | Unavailable | null = null;
let failedInterpreters = 0;
let restarts = 0;

function startNext(): SendRequest | Unavailable {
  const command = INTERPRETERS[failedInterpreters];
  if (command) return start(command);
  return { kind: 'unavailable', reason: 'neither perl nor python3 can be run' };
}

function start([program = '', ...args]: readonly string[]): SendRequest | Unavailable {
  const pipes = openPipes();
  if ('reason' in pipes) return pipes;
  const { toChild, fromChild } = pipes;
  const child = childProcess().spawn(program, args, {
    stdio: [toChild.read, fromChild.write, 'ignore'],
    // Drop variables such as PERL5OPT that could load other code.
    env: { PATH: process.env['PATH'] },
  });
  // A failed spawn is detected below by the missing PID.
  child.on('error', () => undefined);
  // The helper exits when this process does, because its stdin closes.
  child.unref();
  fs.closeSync(toChild.read);
  fs.closeSync(fromChild.write);
  return (request) => {
    const response = child.pid === undefined ? '' : exchange(request, toChild, fromChild);
    if (response === '') for (const fd of [toChild.write, fromChild.read]) fs.closeSync(fd);
    return response;
  };
}

function exchange(request: string, toChild: Pipe, fromChild: Pipe): string {
  const bytes = Buffer.alloc(64);
  try {
    fs.writeFileSync(toChild.write, request);
    return bytes.toString('latin1', 0, fs.readSync(fromChild.read, bytes));
  } catch {
    // The helper has exited. The caller starts another.
    return '';
  }
}

interface Pipe {
  readonly read: number;
  readonly write: number;
}

/** Creates blocking FIFOs for synchronous requests. Node.js's own pipes are asynchronous. */
function openPipes(): { readonly toChild: Pipe; readonly fromChild: Pipe } | Unavailable {
  let directory: string | null = null;
  try {
    directory = fs.mkdtempSync(join(tmpdir(), 'malachi-'));
    const paths = [join(directory, 'to'), join(directory, 'from')] as const;
    const { error, status } = childProcess().spawnSync('mkfifo', paths);
    if (error) return { kind: 'unavailable', reason: 'mkfifo cannot be run' };
    if (status !== 0) return unusableTmpdir('mkfifo failed');
    return { toChild: openPipe(paths[0]), fromChild: openPipe(paths[1]) };
  } catch (error) {
    return unusableTmpdir((error as NodeJS.ErrnoException).code ?? String(error));
  } finally {
    if (directory !== null) fs.rmSync(directory, { recursive: true, force: true });
  }
}

function unusableTmpdir(cause: string): Unavailable {
  const reason = `${tmpdir()} is unusable (${cause}; set TMPDIR to a writable directory)`;
  return { kind: 'unavailable', reason };
}

/** Opening one end of a FIFO blocks until the other is open, so open it read-write first. */
function openPipe(path: string): Pipe {
  const both = fs.openSync(path, 'r+');
  const pipe = { read: fs.openSync(path, 'r'), write: fs.openSync(path, 'w') };
  fs.closeSync(both);
  return pipe;
}
