import { hash } from 'node:crypto';
import { itemAt } from '../../basics/lists.js';
import { QUOTE } from '../../json/json-bytes.js';
import { parseCopy, segmentOf } from '../../documents/inventory.js';
import type { TextSpan, CopyText } from '../../documents/inventory-scan.js';

/** The location of a copy's JSON entry in an inventory file. */
export interface EntryLocation extends TextSpan {
  readonly inventory: string;
  readonly segment: string;
  /** A prefix of the entry's SHA-256, so that identical entries are parsed only once. */
  readonly fingerprint: number;
}

/** The prefix of every entry that `malachi inventory` writes. */
const ENTRY_PREFIX = Buffer.from('{"segment":"');
const NONE = -1;

/** Entries per block. A single growing array would need twice the memory while it is resized. */
const BLOCK_COPIES = 4096;

interface PlaceBlock {
  /** Position, bytes and fingerprint of each copy. */
  readonly places: Float64Array;
  /** For each copy: its node, and the index of the previous copy of the same segment. */
  readonly links: Int32Array;
}

/** A compact index of the entries in inventory files, which can list millions of copies. */
export class EntryIndex {
  /** The inventory path for each node. */
  readonly #inventories: string[] = [];
  /** For each segment, the head of its linked list of copies. */
  readonly #last = new Map<string, number>();
  #copies = 0;
  readonly #blocks: PlaceBlock[] = [];

  /**
   * @param node the node's index across all inventories.
   * @throws InvalidInputError if the node already has a copy of this segment.
   */
  add(inventory: string, node: number, copy: CopyText): void {
    this.#inventories[node] = inventory;
    const plainName = plainSegment(copy.text);
    const segment =
      plainName !== null && !this.has(node, plainName) ? plainName : this.#parse(node, copy);
    const { position, bytes } = copy.place;
    const number = this.#copies++;
    const at = number % BLOCK_COPIES;
    if (at === 0) {
      const places = new Float64Array(3 * BLOCK_COPIES);
      this.#blocks.push({ places, links: new Int32Array(2 * BLOCK_COPIES) });
    }
    const block = this.#blocks.at(-1);
    block?.places.set([position, bytes, fingerprintOf(copy.text)], 3 * at);
    block?.links.set([node, this.#last.get(segment) ?? NONE], 2 * at);
    this.#last.set(segment, number);
  }

  /** Every segment that some node has a copy of. */
  segments(): Iterable<string> {
    return this.#last.keys();
  }

  /** The nodes that have a copy of a segment. */
  *holders(segment: string): Generator<number> {
    let copy = this.#last.get(segment) ?? NONE;
    for (; copy !== NONE; copy = this.#before(copy)) yield this.#nodeOf(copy);
  }

  has(node: number, segment: string): boolean {
    return this.#find(node, segment) !== NONE;
  }

  get(node: number, segment: string): EntryLocation | undefined {
    const copy = this.#find(node, segment);
    const places = this.#blocks[Math.floor(copy / BLOCK_COPIES)]?.places;
    if (!places) return undefined;
    const at = 3 * (copy % BLOCK_COPIES);
    return {
      inventory: itemAt(this.#inventories, node),
      segment,
      position: itemAt(places, at),
      bytes: itemAt(places, at + 1),
      fingerprint: itemAt(places, at + 2),
    };
  }

  #find(node: number, segment: string): number {
    let copy = this.#last.get(segment) ?? NONE;
    while (copy !== NONE && this.#nodeOf(copy) !== node) copy = this.#before(copy);
    return copy;
  }

  #nodeOf(copy: number): number {
    return this.#link(copy, 0);
  }

  #before(copy: number): number {
    return this.#link(copy, 1);
  }

  #link(copy: number, which: 0 | 1): number {
    const block = this.#blocks[Math.floor(copy / BLOCK_COPIES)];
    return block?.links[2 * (copy % BLOCK_COPIES) + which] ?? NONE;
  }

  #parse(node: number, copy: CopyText): string {
    const others = { has: (segment: string) => this.has(node, segment) };
    return segmentOf(parseCopy(itemAt(this.#inventories, node), copy), others);
  }
}

function fingerprintOf(text: Uint8Array): number {
  return Number(`0x${hash('sha256', text).slice(0, 13)}`);
}

/** Extracts the segment name without parsing the JSON; `null` if parsing is required. */
function plainSegment(text: Uint8Array): string | null {
  const end = text.indexOf(QUOTE, ENTRY_PREFIX.length);
  if (end < 0 || ENTRY_PREFIX.compare(text, 0, ENTRY_PREFIX.length) !== 0) return null;
  // Decode only the name: a substring would keep the entire entry in memory.
  const name = Buffer.from(text.subarray(ENTRY_PREFIX.length, end)).toString('latin1');
  return /^[ !#-[\]-~]+$/.test(name) ? name : null;
}
