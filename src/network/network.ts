/**
 * All HTTP access goes through this interface, as file access goes through `Disk`, so that tests
 * can inject slow, invalid or missing responses.
 */
export interface Network {
  /**
   * Sends one request on a new connection and returns the full response, whatever its status.
   * Redirects are not followed.
   *
   * @throws StorageError if no response arrives. The code is an errno name, `TLS_REQUIRED_CODE` or
   *   one of `RETRYABLE_CODES`.
   */
  send(request: HttpRequest): Promise<HttpResponse>;
}

export interface HttpRequest {
  /** An `http:` or `https:` URL without credentials. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Sent with POST; a request without one is a GET. */
  readonly body?: string;
  /** IP address to connect to instead of resolving the host name. */
  readonly address?: string;
  /** Size limit for the response body. A larger response fails with `EFBIG`. */
  readonly maxBytes: number;
  /**
   * For an event stream, which never ends: whether the body so far is enough. That much must arrive
   * within the idle timeout. If the stream ends earlier, the request fails with `ECONNRESET`.
   */
  readonly isComplete?: (body: Uint8Array) => boolean;
}

export interface HttpResponse {
  readonly status: number;
  /** Keyed by lowercase header name. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Uint8Array;
  /** The IP address that responded, if known. */
  readonly address: string | undefined;
}

/** The node accepted the connection but closed it or timed out. A retry may succeed. */
export const RETRYABLE_CODES: readonly string[] = ['ECONNRESET', 'ESILENT'];

/** A plain HTTP request was answered with a TLS alert. */
export const TLS_REQUIRED_CODE = 'ETLSREQUIRED';
