import { jsonLine } from '../../json/json-output.js';
import { RefusedError } from '../../errors.js';
import { digestOf } from '../quarantine/file-pieces.js';

export interface Previewed {
  /** Set for a dry run that precedes a prompt, and for the run that follows it. */
  readonly preview?: Preview | undefined;
}

/** The changes that the operator was shown before a prompt. The confirmed run plans again, but makes no others. */
export class Preview {
  readonly #changes: Set<string>;

  constructor(changes: Iterable<string> = []) {
    this.#changes = new Set(changes);
  }

  /** One digest for each change, to send to another host. */
  get changes(): string[] {
    return [...this.#changes];
  }

  add(changes: readonly string[]): void {
    for (const change of changes) this.#changes.add(change);
  }

  /**
   * Records a change in the dry run, and checks it in the confirmed run.
   *
   * @param details plain data that differs if the change to `path` does.
   * @returns the refusal, if the confirmed run must not make the change.
   */
  review(apply: boolean, path: string, details: object = {}): RefusedError | null {
    const change = digestOf(Buffer.from(jsonLine({ path, details })));
    if (!apply) this.#changes.add(change);
    if (this.#changes.has(change)) return null;
    const reason = 'this change was not in the confirmed preview: run the command again';
    return new RefusedError('EOUTDATED', `${path}: refused, ${reason}`);
  }

  /** Like `review`. @throws RefusedError `EOUTDATED` */
  require(apply: boolean, path: string, details?: object): void {
    const refusal = this.review(apply, path, details);
    if (refusal) throw refusal;
  }
}
