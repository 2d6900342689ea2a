import { createCipheriv, randomBytes, type CipherGCM } from 'node:crypto';

/** The name of `KeyedHash` in an inventory's `algorithm` field. */
export const KEYED_ALGORITHM = 'aes-128-gmac';

const KEY_BYTES = 16;
/** Equal inputs must have equal digests, so the nonce is constant. */
const NONCE = Buffer.alloc(12);

/** Returns a random key for `KeyedHash`, in hexadecimal. */
export function newHashKey(): string {
  return randomBytes(KEY_BYTES).toString('hex');
}

/**
 * AES-GMAC (NIST SP 800-38D) as a universal hash, which is several times faster than SHA-256. Two
 * different inputs of n bytes collide with a probability of about n / 2^132, provided that they
 * were written without knowledge of the key.
 *
 * On a virtual AMD EPYC core, `openssl speed -bytes 1048576` gives 5.8 GB/s for its GHASH, 1.4 GB/s for
 * SHA-256 (0.4 without SHA instructions) and 0.6 GB/s for MD5. MD5 is therefore computed only to print
 * it, or to compare with printed digests.
 *
 * Use a new key for each comparison, and discard the digests afterwards. They reveal the key's
 * hash polynomial, so they cannot authenticate anything.
 */
export class KeyedHash {
  readonly #cipher: CipherGCM;

  constructor(key: string) {
    this.#cipher = createCipheriv('aes-128-gcm', Buffer.from(key, 'hex'), NONCE);
  }

  update(bytes: Uint8Array): this {
    this.#cipher.setAAD(bytes);
    return this;
  }

  /** Finalizes the digest and returns 32 hexadecimal digits. */
  digest(): string {
    this.#cipher.final();
    return this.#cipher.getAuthTag().toString('hex');
  }
}
