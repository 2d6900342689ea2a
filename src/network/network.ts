/**
 * The one door to the network, as `Disk` is to the file system: whoever asks a node is handed one, so that a test can
 * make any answer late, wrong or the last.
 */
export interface Network {
  /**
   * Sends one request over a connection of its own, and takes the whole answer, whatever its status. A redirect is an
   * answer like others.
   *
   * @throws StorageError where none comes: the errno name as its code, or one of `LOST_CODES`.
   */
  ask(request: HttpRequest): Promise<HttpAnswer>;
}

export interface HttpRequest {
  /** With `http:` or `https:`, and without a user or a password. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Sent with POST; a request without one is a GET. */
  readonly body?: string;
  /** Where to connect to, if not to any address that the host's name stands for. */
  readonly address?: string;
  /** Of a longer answer than this nothing is taken (`EFBIG`). */
  readonly mostBytes: number;
}

export interface HttpAnswer {
  readonly status: number;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Uint8Array;
  /** Which address has answered, if the system tells. */
  readonly address: string | undefined;
}

/** A node that was reached closed the connection without an answer, or let it stay silent: it may answer the next time. */
export const LOST_CODES: readonly string[] = ['ECONNRESET', 'ESILENT'];
