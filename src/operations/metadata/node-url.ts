/**
 * The base URL of a node. It can change from `http:` to `https:`, and never back: whoever can
 * disturb the connection could otherwise obtain the credentials. All sessions of a process must share one.
 */
export class NodeUrl {
  #base: string;

  /** @param base includes any path prefix of a proxy, and has no trailing slash. */
  constructor(base: string) {
    this.#base = base;
  }

  get base(): string {
    return this.#base;
  }

  /** Keeps the host, the port and the path. */
  switchToHttps(): void {
    const url = new URL(this.#base);
    if (url.protocol === 'https:') return;
    const port = url.port || '80';
    url.protocol = 'https:';
    url.port = port;
    this.#base = url.href.replace(/\/$/, '');
  }
}
