/** A streamed result: yields items without retaining them, then returns a summary. */
export type AnswerStream<Item, Rest> = AsyncGenerator<Item, Rest, undefined>;

/** Calls `use` for each item and returns the summary. */
export async function readAnswer<Item, Rest>(
  stream: AnswerStream<Item, Rest>,
  use: (item: Item) => void | Promise<void>,
): Promise<Rest> {
  for (;;) {
    const { done, value } = await stream.next();
    if (done === true) return value;
    await use(value);
  }
}

/** Maps a stream's items. Closing the returned stream also closes the source. */
export async function* mapStream<Item, Other, End>(
  stream: AnswerStream<Item, End>,
  map: (item: Item) => Other,
): AnswerStream<Other, End> {
  try {
    let step = await stream.next();
    for (; step.done !== true; step = await stream.next()) yield map(step.value);
    return step.value;
  } finally {
    await stream.return(undefined as never);
  }
}

/** Collects all items and the summary. */
export async function collectStream<Item, End>(
  stream: AnswerStream<Item, End>,
): Promise<[Item[], End]> {
  const items: Item[] = [];
  return [items, await readAnswer(stream, (item) => void items.push(item))];
}
