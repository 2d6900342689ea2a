/** A streamed result: yields items without retaining them, then returns a summary. */
export type AnswerStream<Item, Rest> = AsyncGenerator<Item, Rest, undefined>;

/** Calls `use` for each item and returns the summary. */
export async function readAnswer<Item, Rest>(
  answer: AnswerStream<Item, Rest>,
  use: (item: Item) => void | Promise<void>,
): Promise<Rest> {
  for (;;) {
    const { done, value } = await answer.next();
    if (done === true) return value;
    await use(value);
  }
}

/** Maps a stream's items. Closing the returned stream also closes the source. */
export async function* mapAnswer<Item, Other, End>(
  answer: AnswerStream<Item, End>,
  map: (item: Item) => Other,
): AnswerStream<Other, End> {
  try {
    let step = await answer.next();
    for (; step.done !== true; step = await answer.next()) yield map(step.value);
    return step.value;
  } finally {
    await answer.return(undefined as never);
  }
}

/** Collects all items and the summary. */
export async function collectAnswer<Item, End>(
  answer: AnswerStream<Item, End>,
): Promise<[Item[], End]> {
  const items: Item[] = [];
  return [items, await readAnswer(answer, (item) => void items.push(item))];
}
