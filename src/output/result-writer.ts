/** Takes the parts of a result. */
export interface ResultSink {
  /** Nobody reads what comes. */
  readonly readerGone: boolean;
  result(text: string | Uint8Array): Promise<void>;
}

/** Keeps a result until it is known whether, and where, it is to be shown: as bytes, which take the least memory. */
export class HeldResult implements ResultSink {
  readonly readerGone = false;
  readonly #parts: Buffer[] = [];

  result(text: string | Uint8Array): Promise<void> {
    this.#parts.push(Buffer.from(text as string));
    return Promise.resolve();
  }

  async tell(sink: Pick<ResultSink, 'result'>): Promise<void> {
    for (const part of this.#parts) await sink.result(part);
  }
}

const BATCH_CHARACTERS = 64 * 1024;

/** Writes a long result in larger parts, at the pace of its reader. */
export class ResultWriter {
  readonly #output: ResultSink;
  #batch = '';

  constructor(output: ResultSink) {
    this.#output = output;
  }

  /** Takes a part of the result. @returns whether it is time to flush. */
  add(text: string): boolean {
    this.#batch += text;
    return this.#batch.length >= BATCH_CHARACTERS;
  }

  async write(text: string): Promise<void> {
    if (this.add(text)) await this.flush();
  }

  /** Hands over what is left. */
  async flush(): Promise<void> {
    const batch = this.#batch;
    this.#batch = '';
    await this.#output.result(batch);
  }
}

export async function writePieces(sink: ResultSink, pieces: Iterable<string>): Promise<void> {
  const writer = new ResultWriter(sink);
  for (const piece of pieces) {
    if (sink.readerGone) return;
    if (writer.add(piece)) await writer.flush();
  }
  await writer.flush();
}
