import { request as requestPlain, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as requestSecure } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { isError } from '../basics/realms.js';
import { startTimer } from '../basics/timer.js';
import { StorageError } from '../errors.js';
import { networkError, timeoutError, type ClientError, type Stage } from './network-error.js';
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
  stage: Stage;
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
  const isSecure = url.startsWith('https:');
  const send = isSecure ? requestSecure : requestPlain;
  const options = {
    method: body === undefined ? 'GET' : 'POST',
    // Before 0.30.0, a node silently closes the connection after each response, so it cannot be reused.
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
  const state: RequestState = { stage: 'connecting', address: undefined, timeoutError: null };
  call.once('socket', (socket) => {
    socket.once('connect', () => {
      state.stage = isSecure ? 'handshake' : 'open';
      state.address = socket.remoteAddress;
    });
    socket.once('secureConnect', () => (state.stage = 'open'));
  });
  const onTimeout = (): void => {
    state.timeoutError ??= timeoutError(url, state.stage);
    call.destroy(state.timeoutError);
  };
  const silence = startTimer(onTimeout, timeouts.idleMs);
  const end = startTimer(onTimeout, request.isComplete ? timeouts.idleMs : timeouts.totalMs);
  try {
    const response = await awaitResponse(call, body);
    const bytes = await bodyOf(response, request, () => silence.restart());
    const { statusCode: status = 0, headers: responseHeaders } = response;
    return { status, headers: responseHeaders, body: bytes, address: state.address };
  } catch (error) {
    // A timeout during the body surfaces as a connection reset, so report the timeout instead.
    if (state.timeoutError) throw state.timeoutError;
    if (error instanceof StorageError || !isClientError(error)) throw error;
    throw networkError(url, error, state.stage);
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
  { url, maxBytes, isComplete }: HttpRequest,
  onBytes: () => void,
): Promise<Uint8Array> {
  const isStream = isComplete !== undefined && response.statusCode === 200;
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
    // An event ends with a line, and the first one can have megabytes.
    if (isStream && chunk.includes('\n')) {
      const body = Buffer.concat(chunks, length);
      if (isComplete(body)) return body;
    }
  }
  if (isStream) throw new StorageError('ECONNRESET', url, `${url}: the event stream ended early`);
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

function isClientError(error: unknown): error is ClientError {
  return isError(error) && 'code' in error && typeof error.code === 'string';
}
