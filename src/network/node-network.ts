import { request as requestPlain, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as requestSecure } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { StorageError } from '../errors.js';
import type { HttpAnswer, HttpRequest, Network } from './network.js';

export interface Patience {
  /** Maximum time without receiving data. */
  readonly silenceMs: number;
  /** Maximum total time per request, even if data keeps arriving. */
  readonly answerMs: number;
}

/** Connect timeout per address if a host name has several. Node's default is only 250 ms. */
const ADDRESS_MS = 2500;

interface RequestState {
  isConnected: boolean;
  /** Saved on connect, because the peer address is unavailable after a connection reset. */
  address: string | undefined;
  /** Set when the request times out. */
  gaveUp: StorageError | null;
}

/** Implements `Network` with Node's HTTP client. */
export function nodeNetwork(patience: Patience): Network {
  return { ask: (request) => ask(request, patience) };
}

async function ask(request: HttpRequest, patience: Patience): Promise<HttpAnswer> {
  const { url, headers, body, address } = request;
  const send = url.startsWith('https:') ? requestSecure : requestPlain;
  const options = {
    method: body === undefined ? 'GET' : 'POST',
    // The dashboard silently closes the connection after each response, so it cannot be reused.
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
    // A timeout during the body surfaces as a connection reset, so report the timeout instead.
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
    // Keep listening after the response starts: a later error would otherwise be unhandled.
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

/** Pins DNS lookups to one address, because the name's other addresses may be other nodes. */
function always(address: string): LookupFunction {
  const family = isIP(address);
  return (_, options, callback) => {
    if (options.all === true) callback(null, [{ address, family }]);
    else callback(null, address, family);
  };
}

function silent(url: string, isConnected: boolean): StorageError {
  return isConnected
    ? new StorageError('ESILENT', url, `${url}: connected, but timed out waiting for a response`)
    : new StorageError('ETIMEDOUT', url, `${url}: connection timed out: check that the host is up`);
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused: check that the node is running and this is its dashboard port',
  ECONNRESET: 'the connection was closed before the response was complete',
  EPIPE: 'the connection was closed without a response',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS failure',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
};

/** Describes a network failure without quoting the request, which may contain credentials. */
function networkError(url: string, error: unknown): StorageError {
  const code = codeOf(error);
  if (code === null) throw error;
  const isCertificate = /CERT|SIGNATURE|ISSUER/.test(code);
  const reason = isCertificate
    ? 'the TLS certificate is not trusted: set NODE_EXTRA_CA_CERTS to the CA certificate file'
    : code.startsWith('HPE_') || code.includes('SSL') || code === 'EPROTO'
      ? 'protocol error: check whether the URL should use http or https'
      : REASONS[code];
  const text = reason === undefined ? code : `${reason} (${code})`;
  return new StorageError(code === 'EPIPE' ? 'ECONNRESET' : code, url, `${url}: ${text}`);
}

function codeOf(error: unknown): string | null {
  return error instanceof Error && 'code' in error && typeof error.code === 'string'
    ? error.code
    : null;
}
