import { protocolError } from './frames.js';
import type { Transfer } from './host.js';

interface Offer {
  readonly bytes: Uint8Array;
  readonly release: (outcome?: Promise<never>) => void;
}

/**
 * Yields the blocks of a response, so that they can be sent on to another host. A block is valid until
 * the next one is requested. Closing the generator ends the request.
 */
export async function* relay(
  request: (transfer: Transfer) => Promise<unknown>,
): AsyncGenerator<Uint8Array> {
  let deliver: (offer: Offer | null) => void;
  const nextOffer = () => new Promise<Offer | null>((resolve) => (deliver = resolve));
  let waiting = nextOffer();
  const response = request({
    receive: (bytes) => new Promise((release) => deliver({ bytes, release })),
  });
  const ended = Promise.allSettled([response]).then(() => deliver(null));
  for (let offer; (offer = await waiting);) {
    waiting = nextOffer();
    let wantsMore = false;
    try {
      yield offer.bytes;
      wantsMore = true;
    } finally {
      offer.release(wantsMore ? undefined : Promise.reject(protocolError('the receiver has gone')));
      if (!wantsMore) await ended;
    }
  }
  await response;
}
