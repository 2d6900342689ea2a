import { createHash, type Hash } from 'node:crypto';
import { _MD5 as PortableMd5 } from '@noble/hashes/legacy.js';

/** An MD5 digest that also works on FIPS hosts, where OpenSSL rejects the algorithm. */
export class Md5 {
  readonly #hash: Hash | PortableMd5;

  constructor(hash = createMd5()) {
    this.#hash = hash;
  }

  update(bytes: Uint8Array): void {
    this.#hash.update(bytes);
  }

  /** Returns an independent digest with the same state. */
  copy(): Md5 {
    const hash = this.#hash;
    return new Md5(hash instanceof PortableMd5 ? hash.clone() : hash.copy());
  }

  /** Finalizes the digest and returns 32 hexadecimal digits. */
  digest(): string {
    return Buffer.from(this.#hash.digest()).toString('hex');
  }
}

function createMd5(): Hash | PortableMd5 {
  try {
    return createHash('md5');
  } catch {
    // OpenSSL refuses MD5 in FIPS mode.
    return new PortableMd5();
  }
}
