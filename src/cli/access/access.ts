import { InvalidInputError, MalachiError } from '../../errors.js';
import type { Credentials } from '../../operations/metadata/access.js';
import { askLine, canAsk } from '../confirm.js';
import type { Context } from '../context.js';
import { parsedOption, textOption, type ValuesOf } from '../options/kinds.js';
import { readSecret } from './secrets.js';

/** Who asks a node. */
export const ACCESS_OPTIONS = {
  user: textOption('--user <name>', 'who logs in'),
  passwordFile: textOption(
    '--password-file <file>',
    'the password, on one line; - for stdin',
  ).conflicts('tokenFile'),
  tokenFile: textOption('--token-file <file>', 'the token of a login, instead of one').conflicts(
    'user',
  ),
  // Only so that nothing repeats what was given by mistake.
  password: parsedOption('--password [text]', '', refuseSecret).hideHelp(),
  token: parsedOption('--token [text]', '', refuseSecret).hideHelp(),
};

function refuseSecret(): never {
  throw new InvalidInputError(
    'expected no secret on the command line, where everybody on this host can read it: give --password-file FILE or --token-file FILE',
  );
}

/** What it says is never repeated where it could hold a password. */
export function checkedUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null;
  const quotation = text.includes('@') ? 'something else' : JSON.stringify(text);
  if (url === null || !['http:', 'https:'].includes(url.protocol)) {
    throw new InvalidInputError(`--url: expected a URL like http://n1:4041, found ${quotation}`);
  }
  if (url.username !== '' || url.password !== '') {
    const message = '--url: expected no name or password in it: give --user and --password-file';
    throw new InvalidInputError(message);
  }
  if (url.search !== '' || url.hash !== '') {
    throw new InvalidInputError(`--url: expected nothing behind the path, found ${quotation}`);
  }
  return url.href.replace(/\/+$/, '');
}

export async function accessOf(
  context: Context,
  options: ValuesOf<typeof ACCESS_OPTIONS>,
): Promise<Credentials> {
  const { user, passwordFile, tokenFile } = options;
  if (tokenFile !== null) {
    return { kind: 'token', token: await readSecret(context, '--token-file', tokenFile) };
  }
  if (user === null) {
    if (passwordFile === null) return { kind: 'none' };
    throw new InvalidInputError('--password-file: expected --user beside it, found none');
  }
  if (passwordFile === null && !canAsk()) {
    throw new InvalidInputError('--user: expected --password-file beside it, found none');
  }
  const password = await readSecret(context, '--password-file', passwordFile ?? '-');
  return { kind: 'login', user, password };
}

/** Asks a person who logs in, where the node has just said that it wants to know. @returns `null` if nobody is there. */
export async function askForLogin(context: Context): Promise<Credentials | null> {
  if (!canAsk()) return null;
  const user = await askLine('The node wants a login. User: ');
  if (user === '') return null;
  return { kind: 'login', user, password: await readSecret(context, '--password-file', '-') };
}

export function wantsLogin(error: unknown, access: Credentials): boolean {
  return error instanceof MalachiError && error.code === 'ELOGIN' && access.kind === 'none';
}
