import { DurableImage } from './durable-image.js';

/** Builds an expensive fixture once. The returned function resets its files in place. */
export function resettableFixture<T extends { readonly root: string }>(make: () => T): () => T {
  const made = make();
  const image = new DurableImage(made.root);
  const files = image.leftBy({ names: 'all', keep: () => true });
  return () => {
    image.restore(files);
    return structuredClone(made);
  };
}
