import type { Refusal } from '../../control-plane/node-api/refusal.js';
import { InvalidInputError, StorageError, type MalachiError } from '../../errors.js';
import type { Credentials } from './access.js';

/** What to tell of a refusal that no repetition helps. It names neither password nor token, nor what the node wrote. */
export function refusedError(url: string, refusal: Refusal, access: Credentials): MalachiError {
  switch (refusal.kind) {
    case 'login':
      return new InvalidInputError(
        `${url}: the login was refused: a wrong name or password, or too many wrong ones before, which lock a user for minutes; it was not tried again`,
        'ELOGIN',
      );
    case 'token':
      return new InvalidInputError(`${url}: ${TOKEN_TEXTS[access.kind]}`, 'ELOGIN');
    case 'role': {
      const has = refusal.role === null ? '' : `, and has ${refusal.role}`;
      return new InvalidInputError(`${url}: the user needs the role viewer${has}`, 'EROLE');
    }
    case 'busy':
      return new StorageError('EBUSY', url, `${url}: too many requests, again and again`);
    case 'unavailable':
      return new StorageError(
        'EBUSY',
        url,
        `${url}: the node is not ready, and may not know all topics yet: ask it later, or another one`,
      );
    case 'not_found':
    case 'other':
      return notNodeError(url, refusal.kind === 'other' ? refusal.status : 404);
  }
}

const TOKEN_TEXTS: Readonly<Record<Credentials['kind'], string>> = {
  none: 'the node wants a login: add --user NAME',
  token:
    'the token was refused: it holds for an hour, on the node that gave it, and from the host that logged in',
  login:
    'the node refused the token that it had given: name one node, not a balancer in front of several',
};

/** Something answers, and it is no node, or not its dashboard. */
export function notNodeError(url: string, status: number | null = null): InvalidInputError {
  const answer = status === null ? 'something else' : `status ${status}`;
  return new InvalidInputError(
    `${url}: expected a node's dashboard, found ${answer}: its port is 4041 by default`,
    'ENOTNODE',
  );
}
