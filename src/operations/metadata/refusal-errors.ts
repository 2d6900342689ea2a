/* The errors for a node's final refusals. None includes a password, a token or text from a response. */
import type { ApiRefusal } from '../../control-plane/node-api/refusal.js';
import type { MetadataState } from '../../control-plane/node-api/serving.js';
import { InvalidInputError, StorageError, type MalachiError } from '../../errors.js';
import type { Credentials } from './access.js';

const API_TOKEN_PREFIX = 'mlc_';
const RETRY = 'Retry later or use another node';

export function refusalError(url: string, refusal: ApiRefusal, access: Credentials): MalachiError {
  const invalid = (code: string, text: string) => new InvalidInputError(`${url}: ${text}`, code);
  const busy = (text: string) => new StorageError('EBUSY', url, `${url}: ${text}`);

  switch (refusal.kind) {
    case 'wrong_password':
      return invalid(
        'ELOGIN',
        'the login was refused. Check the user name and password. If they are right, the node may be unable to read its user store: retry later or use another node',
      );
    case 'unauthenticated':
      return invalid('ELOGIN', unauthenticatedText(access));
    case 'invalid_session':
      return invalid('ELOGIN', invalidSessionText(access));
    case 'unknown_api_token':
      return invalid(
        'ELOGIN',
        'the node does not know this API token. Check that the token is complete, belongs to this cluster and was not revoked',
      );
    case 'expired_api_token':
      return invalid('ELOGIN', 'the API token has expired. Create a new one');
    case 'missing_role': {
      const has = refusal.role === null ? '' : `, but has ${refusal.role}`;
      return invalid(
        'EROLE',
        `the user needs the role viewer${has}. Ask an administrator for that role, or use another user`,
      );
    }
    case 'bad_request':
      return invalid(
        'EREQUEST',
        `the node rejected the form of the request (${refusal.type}). Bypass any proxy, or upgrade malachi`,
      );
    case 'rate_limited':
      return busy('too many requests, even after several retries. Try again later');
    case 'too_many_streams':
      return busy(
        'too many event streams are open to check whether the node is cut off. Close some console tabs, or use another node',
      );
    case 'unreadable_user_store':
      return busy(`the node cannot read its user store. ${RETRY}`);
    case 'busy_broker':
      return busy(`the node's broker is too busy to answer (status 500). ${RETRY}`);
    case 'not_ready':
      return busy(`the node is not ready: it is starting, or its broker is busy. ${RETRY}`);
    case 'unavailable':
      return busy(
        'the server has no answer from a node at this path. Check the path of --url, and that the node behind any proxy is running',
      );
    case 'redirect':
      return invalid(
        'ENOTNODE',
        "the server redirects, and malachi follows no redirect. Use the node's own URL, or https:// if a proxy requires it",
      );
    case 'not_found':
    case 'unknown_topic':
      return notNodeError(url, 'status 404');
    case 'other':
      return notNodeError(url, `status ${refusal.status}`);
  }
}

const LOGIN_REQUIRED = 'the node requires an API token or a login: add --token-file or --user';

function unauthenticatedText({ kind }: Credentials): string {
  if (kind === 'none') return LOGIN_REQUIRED;
  return 'the credentials did not reach the node. Check whether a proxy removes the Authorization header, or requires its own login';
}

function invalidSessionText(access: Credentials): string {
  if (access.kind === 'none') return LOGIN_REQUIRED;
  if (access.kind === 'login')
    return 'the node refused a newly issued session: use the URL of a single node, not a load balancer';
  if (access.token.startsWith(API_TOKEN_PREFIX))
    return 'the node does not accept this API token. Check that the token is complete. Before Malachi 0.30.0, log in with --user instead';
  return `the token was refused. An API token starts with ${API_TOKEN_PREFIX}. A session token is valid for one hour, only on the node that issued it and only from the host that logged in`;
}

/** The server responded, but is not a Malachi dashboard. */
export function notNodeError(url: string, found = 'an unrecognized response'): InvalidInputError {
  return new InvalidInputError(
    `${url}: expected a node's dashboard, found ${found}. Check the path and the port (4041 by default)`,
    'ENOTNODE',
  );
}

export function blockedRouteError(url: string, status: number): InvalidInputError {
  return new InvalidInputError(
    `${url}: refused with status ${status}, so it is unknown whether the node is cut off. A proxy must pass /api/v1/`,
    'EREQUEST',
  );
}

export function outdatedNodeError(
  url: string,
  state: Exclude<MetadataState, 'current'>,
): StorageError {
  if (state === 'unread') {
    const message = `${url}: the node is not ready: it has not read all metadata yet, or its broker is busy. ${RETRY}`;
    return new StorageError('EBUSY', url, message);
  }
  const message = `${url}: the node is cut off from the control plane, so its metadata may lack recent seals. Nothing was written. Ask another node. If most nodes are down, give their volumes instead of --url`;
  return new StorageError('EISOLATED', url, message);
}
