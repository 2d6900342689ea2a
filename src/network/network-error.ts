/* Describes a network failure without quoting the request, which may contain credentials. */
import { StorageError } from '../errors.js';
import { TLS_REQUIRED_CODE } from './network.js';

/** An error of Node's HTTP client. */
export interface ClientError {
  readonly code: string;
  readonly message: string;
  /** The bytes that the HTTP parser rejected. */
  readonly rawPacket?: Uint8Array;
  readonly cert?: { readonly subjectaltname?: string };
}

/** How far a connection got. Only HTTPS has a handshake. */
export type Stage = 'connecting' | 'handshake' | 'open';

const USE_HTTP = 'If the node has no TLS, as before Malachi 0.30.0, use an http:// URL';

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused: check that the node is running and this is its dashboard port',
  ECONNRESET: 'the connection was closed before the response was complete: the node may be busy',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS failure',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  CERT_HAS_EXPIRED: "the TLS certificate has expired: renew it, or correct this host's clock",
  CERT_NOT_YET_VALID: "the TLS certificate is not valid yet: check this host's clock",
};

export function networkError(url: string, error: ClientError, stage: Stage): StorageError {
  if (url.startsWith('http:') && isTlsAlert(error.rawPacket))
    return new StorageError(TLS_REQUIRED_CODE, url, `${url}: the port requires TLS: use https://`);

  const code = error.code === 'EPIPE' ? 'ECONNRESET' : error.code;
  const reason = reasonFor({ ...error, code, message: error.message }, stage);
  const text = reason === undefined ? code : `${reason} (${code})`;
  return new StorageError(code, url, `${url}: ${text}`);
}

export function timeoutError(url: string, stage: Stage): StorageError {
  switch (stage) {
    case 'connecting':
      return new StorageError(
        'ETIMEDOUT',
        url,
        `${url}: connection timed out: check that the host is up`,
      );
    case 'handshake':
      return new StorageError('ESILENT', url, `${url}: the TLS handshake timed out. ${USE_HTTP}`);
    case 'open':
      return new StorageError(
        'ESILENT',
        url,
        `${url}: connected, but timed out waiting for a response`,
      );
  }
}

/** A TLS record starts with its type, which is 21 for an alert, and with the major version 3. */
function isTlsAlert(packet: Uint8Array | undefined): boolean {
  return packet?.[0] === 21 && packet[1] === 3;
}

/** How OpenSSL reports a reply that is not TLS. With the code `EPROTO`, only the message has the cause. */
const NOT_TLS = /wrong version number|packet length too long/;

function reasonFor({ code, message, cert }: ClientError, stage: Stage): string | undefined {
  // A node without TLS closes the connection without a reply.
  if (stage === 'handshake' && code === 'ECONNRESET')
    return `the server closed the TLS handshake, so it probably speaks plain HTTP. ${USE_HTTP}`;
  if (NOT_TLS.test(message)) return `the server speaks plain HTTP, not TLS. ${USE_HTTP}`;
  if (Object.hasOwn(REASONS, code)) return REASONS[code];

  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = cert?.subjectaltname === undefined ? '' : `: ${cert.subjectaltname}`;
    return `the TLS certificate does not name this host. Use a host name from the certificate in --url${names}`;
  }
  // Node reports several certificate errors as UNSPECIFIED, such as a weak key or a SHA-1 signature.
  // Only the message identifies the cause.
  if (code === 'UNSPECIFIED') return `the TLS certificate must be replaced: ${message}`;
  if (code.includes('SSL') || code === 'EPROTO')
    return 'the TLS connection failed: check that this is the dashboard port, and that no proxy requires a client certificate';
  if (/CERT|SIGNATURE|ISSUER/.test(code))
    return 'the TLS certificate is not trusted: set NODE_EXTRA_CA_CERTS to the CA certificate file';
  if (code.startsWith('HPE_'))
    return 'the server does not speak HTTP: check that this is the dashboard port';
  return undefined;
}
