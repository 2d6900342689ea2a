import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { readPipe } from '../../disk/spooled-pipe.js';
import { readSmallFile } from '../../disk/file-source.js';
import { InvalidInputError } from '../../errors.js';
import { withNamedFile } from '../../engine/cluster/metadata.js';
import { canPrompt } from '../confirm.js';
import type { Context } from '../context.js';

/** Size limit for a password or token. */
const MAX_SECRET_BYTES = 4096;

/**
 * Reads a password or token from a file, a pipe or stdin (`-`). Prompts if stdin is a terminal.
 *
 * @param flag the option to name in error messages, which never include the secret.
 */
export async function readSecret(
  { disk, output }: Context,
  flag: string,
  path: string,
): Promise<string> {
  if (path === '-' && canPrompt()) return requireSecret(flag, await askSecret('Password: '));
  const bytes =
    path === '-'
      ? await readStdin(flag)
      : ((await readPipe(disk, path, MAX_SECRET_BYTES)) ??
        withNamedFile(path, () => readSmallFile(disk, path, MAX_SECRET_BYTES)));
  if (path !== '-' && isWorldReadable(disk.stat(path))) {
    output.note(`${path}: readable by all users of this host. Run:`, `chmod go= ${path}`);
  }
  return requireSecret(flag, bytes.toString('utf8'));
}

const READABLE_BY_OTHERS = 0o004;

function isWorldReadable({ kind, permissions }: { kind: string; permissions: number }): boolean {
  return kind === 'file' && (permissions & READABLE_BY_OTHERS) !== 0;
}

/** Requires exactly one line, and strips the trailing newline that editors and `echo` add. */
function requireSecret(flag: string, text: string): string {
  const secret = text.replace(/\r?\n$/, '');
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
