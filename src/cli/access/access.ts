import { isStdinPath } from '../../basics/paths.js';
import { documentText } from '../../json/document-text.js';
import { InvalidInputError, MalachiError, isExpected } from '../../errors.js';
import type { Credentials } from '../../operations/metadata/access.js';
import { askLine, canPrompt } from '../confirm.js';
import type { Context } from '../context.js';
import { parsedOption, textOption, type ValuesOf } from '../options/kinds.js';
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { readPipe } from '../../disk/spooled-pipe.js';
import { readSmallFile } from '../../disk/file-source.js';
import { withNamedFile } from '../../engine/cluster/metadata.js';

/** Credentials for a node's dashboard. */
export const ACCESS_OPTIONS = {
  tokenFile: textOption(
    '--token-file <file>',
    'file containing an API token or a session token, or - for stdin',
  ).conflicts('user'),
  user: textOption('--user <name>', 'user name to log in with, instead of a token'),
  passwordFile: textOption(
    '--password-file <file>',
    'file containing the password on one line, or - for stdin',
  ).conflicts('tokenFile'),
  // Declared only so that a secret passed by mistake is not echoed in an error message.
  password: parsedOption('--password [text]', '', refuseSecret).hideHelp(),
  token: parsedOption('--token [text]', '', refuseSecret).hideHelp(),
};

function refuseSecret(): never {
  throw new InvalidInputError(
    'secrets on the command line are visible to all users of this host: use --password-file ' +
      'FILE or --token-file FILE',
  );
}

/** Validates and normalizes `--url`. Errors never quote a URL that could contain a password or a token. */
export function checkedUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null;
  const quotation = /[@?#]/.test(text) ? 'something else' : JSON.stringify(text);
  if (url === null || !['http:', 'https:'].includes(url.protocol)) {
    throw new InvalidInputError(`--url: expected a URL like https://n1:4041, found ${quotation}`);
  }
  if (url.username !== '' || url.password !== '') {
    const message =
      '--url: must not contain credentials: use --token-file, or --user and --password-file';
    throw new InvalidInputError(message);
  }
  if (url.search !== '' || url.hash !== '') {
    throw new InvalidInputError('--url: must not contain a query string or a fragment');
  }
  return url.href.replace(/\/+$/, '');
}

/** A token is sent in an HTTP header. */
const NOT_IN_HEADER = /[^\t -~]/;

export async function readCredentials(
  context: Context,
  options: ValuesOf<typeof ACCESS_OPTIONS>,
): Promise<Credentials> {
  const { user, passwordFile, tokenFile } = options;
  if (tokenFile !== null) return tokenOf(await readSecret(context, '--token-file', tokenFile));
  if (user === null) {
    if (passwordFile === null) return { kind: 'none' };
    throw new InvalidInputError('--password-file: requires --user');
  }
  if (passwordFile === null && !canPrompt()) {
    throw new InvalidInputError('--user: requires --password-file');
  }
  const password = await readSecret(context, '--password-file', passwordFile ?? '-');
  return { kind: 'login', user, password };
}

/** What gets copied with a token, as in `"mlc_…"`, `Bearer mlc_…` or `TOKEN=mlc_…`. Only padding follows the `=` of a token. */
const AROUND_TOKEN = /["'\s]|=[^=]/;

function tokenOf(text: string): Credentials {
  const token = text.trim();
  if (NOT_IN_HEADER.test(token))
    throw new InvalidInputError('--token-file: expected printable ASCII, found other characters');
  if (token === '' || AROUND_TOKEN.test(token))
    throw new InvalidInputError(
      '--token-file: expected only the token, found quotes, spaces or a prefix',
    );
  return { kind: 'token', token };
}

/** Prompts for credentials. Returns `null` if there is no terminal or the operator enters none. */
export async function promptForLogin(context: Context): Promise<Credentials | null> {
  if (!canPrompt()) return null;
  const token = await askSecret(
    'Enter an API token, or leave this empty to log in with a password: ',
  );
  if (token !== '') return tokenOf(token);
  const user = await askLine('User: ');
  if (user === '') return null;
  return { kind: 'login', user, password: await readSecret(context, '--password-file', '-') };
}

export function isLoginRequired(error: unknown, access: Credentials): error is MalachiError {
  return error instanceof MalachiError && error.code === 'ELOGIN' && access.kind === 'none';
}

/** Size limit for a password or token. */
const MAX_SECRET_BYTES = 4096;

/**
 * Reads a password or token from a file, a pipe or stdin (`-`). Prompts if stdin is a terminal.
 *
 * @param flag the option to name in error messages, which never include the secret.
 */
async function readSecret({ disk, output }: Context, flag: string, path: string): Promise<string> {
  const isStdin = path === '-' || isStdinPath(path);
  const prompt = flag === '--token-file' ? 'Token: ' : 'Password: ';
  if (isStdin && canPrompt()) return requireSecret(flag, await askSecret(prompt));
  const bytes = path === '-' ? await readStdin(flag) : await readSecretFile(disk, flag, path);
  if (!isStdin && isWorldReadable(disk.stat(path))) {
    output.note(`${path}: readable by all users of this host. Run:`, `chmod go= ${path}`);
  }
  return requireSecret(flag, documentText(flag, bytes));
}

/** A path that names no file is not quoted, because it may be the secret itself, as in `--token-file $TOKEN`. */
async function readSecretFile(
  disk: Context['disk'],
  flag: string,
  path: string,
): Promise<Uint8Array> {
  try {
    return (
      (await readPipe(disk, path, MAX_SECRET_BYTES)) ??
      withNamedFile(path, () => readSmallFile(disk, path, MAX_SECRET_BYTES))
    );
  } catch (error) {
    if (!isExpected(error) || !['ENOENT', 'ENAMETOOLONG'].includes(error.code)) throw error;
    throw new InvalidInputError(
      `${flag}: no such file. Give the path of a file, and not the secret itself`,
      'ENOENT',
    );
  }
}

const READABLE_BY_OTHERS = 0o004;

function isWorldReadable({ kind, permissions }: { kind: string; permissions: number }): boolean {
  return kind === 'file' && (permissions & READABLE_BY_OTHERS) !== 0;
}

/** Requires exactly one line, and strips the trailing newlines that editors and `echo` add. */
function requireSecret(flag: string, text: string): string {
  const secret = text.replace(/(?:\r?\n)+$/, '');
  if (secret !== '' && !/[\r\n]/.test(secret)) return secret;
  const content = secret === '' ? 'nothing' : 'several lines';
  throw new InvalidInputError(`${flag}: expected one line, found ${content}`);
}

async function readStdin(flag: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > MAX_SECRET_BYTES)
      throw new InvalidInputError(`${flag}: expected one line, found more`);
  }
  return Buffer.concat(chunks);
}

/** Prompts without echoing the input. */
async function askSecret(question: string): Promise<string> {
  const silent = new Writable({ write: (_, __, onDone) => onDone() });
  // Terminal mode also turns off the terminal driver's own echo.
  const lines = createInterface({ input: process.stdin, output: silent, terminal: true });
  lines.on('SIGINT', () => process.kill(process.pid, 'SIGINT'));
  process.stderr.write(question);
  try {
    return await new Promise<string>((resolve) => {
      lines.once('line', resolve);
      lines.once('close', () => resolve(''));
    });
  } finally {
    lines.close();
    process.stderr.write('\n');
  }
}
