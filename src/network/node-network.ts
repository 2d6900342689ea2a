import { request as requestPlain, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as requestSecure } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { StorageError } from '../errors.js';
import type { HttpAnswer, HttpRequest, Network } from './network.js';

export interface Patience {
  /** How long a node may send nothing. */
  readonly silenceMs: number;
  /** How long one answer may take in all, however steadily it drips. */
  readonly answerMs: number;
}

/** Of a name's several addresses each gets so long before the next is tried; by default only a quarter of a second. */
const ADDRESS_MS = 2500;

/** How far a request has come. */
interface RequestState {
  isConnected: boolean;
  /** That took the connection; the system no longer tells it of one that was reset at once. */
  address: string | undefined;
  /** Why it was not waited for any longer. */
  gaveUp: StorageError | null;
}

/** The network of this host. */
export function nodeNetwork(patience: Patience): Network {
  return { ask: (request) => ask(request, patience) };
}

async function ask(request: HttpRequest, patience: Patience): Promise<HttpAnswer> {
  const { url, headers, body, address } = request;
  const send = url.startsWith('https:') ? requestSecure : requestPlain;
  const options = {
    method: body === undefined ? 'GET' : 'POST',
    // A node's dashboard closes after every answer without a word: a connection that is kept would be a dead one.
    agent: false as const,
    headers: {
      ...headers,
      Connection: 'close',
      ...(body !== undefined && { 'Content-Length': Buffer.byteLength(body) }),
    },
    autoSelectFamilyAttemptTimeout: ADDRESS_MS,
    ...(address !== undefined && { lookup: always(address) }),
  };
  const call = send(url, options);
  const state: RequestState = { isConnected: false, address: undefined, gaveUp: null };
  call.once('socket', (socket) => {
    socket.once('connect', () => {
      state.isConnected = true;
      state.address = socket.remoteAddress;
    });
  });
  const giveUp = (): void => {
    state.gaveUp ??= silent(url, state.isConnected);
    call.destroy(state.gaveUp);
  };
  const silence = setTimeout(giveUp, patience.silenceMs);
  const end = setTimeout(giveUp, patience.answerMs);
  try {
    const answer = await answerOf(call, body);
    const bytes = await bodyOf(answer, request, () => silence.refresh());
    const { statusCode: status = 0, headers: answerHeaders } = answer;
    return { status, headers: answerHeaders, body: bytes, address: state.address };
  } catch (error) {
    // Once a part of the answer is there, a request that is given up ends like one that the node broke off.
    if (state.gaveUp) throw state.gaveUp;
    throw error instanceof StorageError ? error : networkError(url, error);
  } finally {
    clearTimeout(silence);
    clearTimeout(end);
    call.destroy();
  }
}

function answerOf(call: ClientRequest, body: string | undefined): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    call.once('response', resolve);
    // Also once the answer is there: nobody else hears of a connection that breaks then.
    call.on('error', reject);
    call.end(body);
  });
}

async function bodyOf(
  answer: IncomingMessage,
  { url, mostBytes }: HttpRequest,
  onBytes: () => void,
): Promise<Uint8Array> {
  const pieces: Buffer[] = [];
  let length = 0;
  for await (const piece of answer as AsyncIterable<Buffer>) {
    onBytes();
    length += piece.length;
    if (length > mostBytes) {
      const message = `${url}: expected an answer of at most ${mostBytes} bytes, found more`;
      throw new StorageError('EFBIG', url, message);
    }
    pieces.push(piece);
  }
  return Buffer.concat(pieces, length);
}

/** A name stands for one address: another one may be another node's. */
function always(address: string): LookupFunction {
  const family = isIP(address);
  return (_, options, callback) => {
    if (options.all === true) callback(null, [{ address, family }]);
    else callback(null, address, family);
  };
}

function silent(url: string, isConnected: boolean): StorageError {
  return isConnected
    ? new StorageError(
        'ESILENT',
        url,
        `${url}: the node took the request and did not answer in time`,
      )
    : new StorageError('ETIMEDOUT', url, `${url}: no connection in time: is this host up?`);
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nothing listens there: does the node run, and is this the port of its dashboard?',
  ECONNRESET: 'the connection was closed without a whole answer',
  EPIPE: 'the connection was closed without an answer',
  ENOTFOUND: 'no host of this name is known',
  EAI_AGAIN: 'the name of the host cannot be looked up now',
  EHOSTUNREACH: 'no way leads to this host',
  ENETUNREACH: 'no way leads to this host',
};

/** What went wrong, without anything that was sent. */
function networkError(url: string, error: unknown): StorageError {
  const code = codeOf(error);
  if (code === null) throw error;
  const isCertificate = /CERT|SIGNATURE|ISSUER/.test(code);
  const reason = isCertificate
    ? 'its certificate is not trusted: name the file of its authority in NODE_EXTRA_CA_CERTS'
    : code.startsWith('HPE_') || code.includes('SSL') || code === 'EPROTO'
      ? 'what answers does not speak HTTP as it was spoken to: http or https?'
      : REASONS[code];
  const text = reason === undefined ? code : `${reason} (${code})`;
  return new StorageError(code === 'EPIPE' ? 'ECONNRESET' : code, url, `${url}: ${text}`);
}

function codeOf(error: unknown): string | null {
  return error instanceof Error && 'code' in error && typeof error.code === 'string'
    ? error.code
    : null;
}
