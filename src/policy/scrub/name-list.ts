import { itemAt } from '../../basics/lists.js';

const PAGE_BYTES = 1 << 20;
const LENGTH_BYTES = 2;

/** Stores many names with two bytes of overhead each. A name must be shorter than 64 KiB. */
export class NameList {
  readonly #pages: Buffer[] = [];
  #end = PAGE_BYTES;

  /** @returns a handle for `get`. */
  add(name: string): number {
    const length = Buffer.byteLength(name);
    if (this.#end + LENGTH_BYTES + length > PAGE_BYTES) {
      this.#pages.push(Buffer.alloc(PAGE_BYTES));
      this.#end = 0;
    }
    const page = itemAt(this.#pages, this.#pages.length - 1);
    const at = this.#end;
    page.writeUInt16LE(length, at);
    page.write(name, at + LENGTH_BYTES);
    this.#end = at + LENGTH_BYTES + length;
    return (this.#pages.length - 1) * PAGE_BYTES + at;
  }

  get(number: number): string {
    const page = itemAt(this.#pages, Math.floor(number / PAGE_BYTES));
    const at = number % PAGE_BYTES;
    const from = at + LENGTH_BYTES;
    return page.toString('utf8', from, from + page.readUInt16LE(at));
  }
}
