/** Receives a command's output in chunks. */
export interface ResultSink {
  /** Whether the consumer has stopped reading. */
  readonly readerGone: boolean;
  result(text: string | Uint8Array): Promise<void>;
}

/** Buffers output until its destination is known. Stores bytes, which use less memory. */
export class BufferedResult implements ResultSink {
  readonly readerGone = false;
  readonly #parts: Buffer[] = [];

  result(text: string | Uint8Array): Promise<void> {
    this.#parts.push(Buffer.from(text as string));
    return Promise.resolve();
  }

  async writeTo(sink: Pick<ResultSink, 'result'>): Promise<void> {
    for (const part of this.#parts) await sink.result(part);
  }
}

const BATCH_CHARACTERS = 64 * 1024;

/** Batches small writes into larger chunks and respects backpressure. */
export class ResultWriter {
  readonly #output: ResultSink;
  #batch = '';

  constructor(output: ResultSink) {
    this.#output = output;
  }

  /** Buffers text. @returns whether the caller should flush. */
  add(text: string): boolean {
    this.#batch += text;
    return this.#batch.length >= BATCH_CHARACTERS;
  }

  async write(text: string): Promise<void> {
    if (this.add(text)) await this.flush();
  }

  async flush(): Promise<void> {
    const batch = this.#batch;
    this.#batch = '';
    await this.#output.result(batch);
  }
}

export async function writeChunks(sink: ResultSink, pieces: Iterable<string>): Promise<void> {
  const writer = new ResultWriter(sink);
  for (const piece of pieces) {
    if (sink.readerGone) return;
    if (writer.add(piece)) await writer.flush();
  }
  await writer.flush();
}
