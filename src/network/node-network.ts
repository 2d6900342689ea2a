import { request as requestPlain, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as requestSecure } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { isError } from '../basics/realms.js';
import { startTimer } from '../basics/timer.js';
import { StorageError } from '../errors.js';
import type { HttpResponse, HttpRequest, Network } from './network.js';

export interface Timeouts {
  /** Maximum time without receiving data. */
  readonly idleMs: number;
  /** Maximum total time per request, even if data keeps arriving. */
  readonly totalMs: number;
}

/** Connect timeout per address if a host name has several. Node's default is only 250 ms. */
const ADDRESS_MS = 2500;

interface RequestState {
  isConnected: boolean;
  /** Saved on connect, because the peer address is unavailable after a connection reset. */
  address: string | undefined;
  /** Set when the request times out. */
  timeoutError: StorageError | null;
}

/** Implements `Network` with Node's HTTP client. */
export function nodeNetwork(timeouts: Timeouts): Network {
  return { send: (request) => sendRequest(request, timeouts) };
}

async function sendRequest(request: HttpRequest, timeouts: Timeouts): Promise<HttpResponse> {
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
    ...(address !== undefined && { lookup: pinnedLookup(address) }),
  };
  const call = send(url, options);
  const state: RequestState = { isConnected: false, address: undefined, timeoutError: null };
  call.once('socket', (socket) => {
    socket.once('connect', () => {
      state.isConnected = true;
      state.address = socket.remoteAddress;
    });
  });
  const onTimeout = (): void => {
    state.timeoutError ??= createTimeoutError(url, state.isConnected);
    call.destroy(state.timeoutError);
  };
  const silence = startTimer(onTimeout, timeouts.idleMs);
  const end = startTimer(onTimeout, timeouts.totalMs);
  try {
    const response = await awaitResponse(call, body);
    const bytes = await bodyOf(response, request, () => silence.restart());
    const { statusCode: status = 0, headers: responseHeaders } = response;
    return { status, headers: responseHeaders, body: bytes, address: state.address };
  } catch (error) {
    // A timeout during the body surfaces as a connection reset, so report the timeout instead.
    if (state.timeoutError) throw state.timeoutError;
    throw error instanceof StorageError ? error : networkError(url, error);
  } finally {
    silence.cancel();
    end.cancel();
    call.destroy();
  }
}

function awaitResponse(call: ClientRequest, body: string | undefined): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    call.once('response', resolve);
    // Keep listening after the response starts: a later error would otherwise be unhandled.
    call.on('error', reject);
    call.end(body);
  });
}

async function bodyOf(
  response: IncomingMessage,
  { url, maxBytes }: HttpRequest,
  onBytes: () => void,
): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    onBytes();
    length += chunk.length;
    if (length > maxBytes) {
      const message = `${url}: expected a response of at most ${maxBytes} bytes, found more`;
      throw new StorageError('EFBIG', url, message);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, length);
}

/** Pins DNS lookups to one address, because the name's other addresses may be other nodes. */
function pinnedLookup(address: string): LookupFunction {
  const family = isIP(address);
  return (_, options, callback) => {
    if (options.all === true) callback(null, [{ address, family }]);
    else callback(null, address, family);
  };
}

function createTimeoutError(url: string, isConnected: boolean): StorageError {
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
  const reason = reasonFor(code, error as Error);
  const text = reason === undefined ? code : `${reason} (${code})`;
  return new StorageError(code === 'EPIPE' ? 'ECONNRESET' : code, url, `${url}: ${text}`);
}

function reasonFor(code: string, { message }: Error): string | undefined {
  // Node reports several certificate errors as UNSPECIFIED, such as a weak key or a SHA-1 signature.
  // Only the message identifies the cause.
  if (code === 'UNSPECIFIED') return `the TLS certificate must be replaced: ${message}`;
  if (/CERT|SIGNATURE|ISSUER/.test(code))
    return 'the TLS certificate is not trusted: set NODE_EXTRA_CA_CERTS to the CA certificate file';
  if (code.startsWith('HPE_') || code.includes('SSL') || code === 'EPROTO')
    return 'protocol error: check whether the URL should use http or https';
  return REASONS[code];
}

function codeOf(error: unknown): string | null {
  return isError(error) && 'code' in error && typeof error.code === 'string' ? error.code : null;
}
