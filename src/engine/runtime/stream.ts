/**
 * An answer that comes piece by piece: item after item, and at last the rest, which is only known then. An
 * item is not held once it is handed on.
 */
export type AnswerStream<Item, Rest> = AsyncGenerator<Item, Rest, undefined>;

/** Reads an answer to its end. @returns the rest. */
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

/** The same answer with other items. Who stops reading it stops the work behind it. */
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

/** All items of an answer, and its end. */
export async function collectAnswer<Item, End>(
  answer: AnswerStream<Item, End>,
): Promise<[Item[], End]> {
  const items: Item[] = [];
  return [items, await readAnswer(answer, (item) => void items.push(item))];
}
