/* The remarks of the commands that read files about offsets that a seal declares lost. */
import { lostStretchText, type DeclaredLoss } from '../policy/segment/findings/declared-loss.js';
import { shortenedLines } from './long-lists.js';

/** One sentence for each path. A long list is shortened. The sentences are not escaped. */
export function declaredLossRemarks(losses: readonly DeclaredLoss[]): string[] {
  const sentences = [...Map.groupBy(losses, ({ path }) => path)].map(
    ([path, stretches]) =>
      `${path}: the seal declares ${stretches.map(lostStretchText).join(', ')} lost. Consumers skip lost offsets, so this loss needs no repair.`,
  );
  return shortenedLines(sentences, 'paths with lost offsets');
}
