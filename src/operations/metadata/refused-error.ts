import type { Refusal } from '../../control-plane/node-api/refusal.js';
import { InvalidInputError, StorageError, type MalachiError } from '../../errors.js';
import type { Credentials } from './access.js';

/** Builds the error for a final rejection. Never includes a password, token or response body. */
export function refusedError(url: string, refusal: Refusal, access: Credentials): MalachiError {
  switch (refusal.kind) {
    case 'login':
      return new InvalidInputError(
        `${url}: the login was refused and was not retried. Check the user name and password; repeated failures lock the account for several minutes`,
        'ELOGIN',
      );
    case 'token':
      return new InvalidInputError(`${url}: ${TOKEN_TEXTS[access.kind]}`, 'ELOGIN');
    case 'role': {
      const has = refusal.role === null ? '' : `, but has ${refusal.role}`;
      return new InvalidInputError(`${url}: the user needs the role viewer${has}`, 'EROLE');
    }
    case 'busy':
      return new StorageError(
        'EBUSY',
        url,
        `${url}: too many requests, even after several retries. Try again later`,
      );
    case 'unavailable':
      return new StorageError(
        'EBUSY',
        url,
        `${url}: the node is not ready, so its topic list may be incomplete. Retry later or use another node`,
      );
    case 'not_found':
    case 'other':
      return notNodeError(url, refusal.kind === 'other' ? refusal.status : 404);
  }
}

const TOKEN_TEXTS: Readonly<Record<Credentials['kind'], string>> = {
  none: 'the node requires a login: add --user NAME',
  token:
    'the token was refused: a token is valid for one hour, only on the node that issued it and only from the host that logged in',
  login: 'the node refused a newly issued token: use the URL of a single node, not a load balancer',
};

/** The server responded, but is not a Malachi dashboard. */
export function notNodeError(url: string, status: number | null = null): InvalidInputError {
  const response = status === null ? 'an unrecognized response' : `status ${status}`;
  return new InvalidInputError(
    `${url}: expected a node's dashboard, found ${response}: its port is 4041 by default`,
    'ENOTNODE',
  );
}
