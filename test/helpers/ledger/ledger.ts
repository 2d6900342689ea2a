import { cpSync, readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { FaultyCluster, FaultySegment } from '../clusters/faulty-cluster.js';
import { tempCopy } from '../disk/temp.js';
import { plainRecords } from '../records/plain-records.js';
import { isPlaceholder, logPaths } from './frames.js';

/** Compares replicas with the records that were produced. Construct it before any repair. */
export class Ledger {
  readonly #cluster: FaultyCluster;
  readonly #original: ReadonlySet<string>;

  constructor(cluster: FaultyCluster) {
    this.#cluster = cluster;
    this.#original = new Set(this.#readable().map(({ key }) => key));
  }

  /** Lists newly readable records that were not produced, requested as placeholders or listed as unproven. */
  invented(mayFill: (segment: string) => boolean, output = ''): string[] {
    return this.#readable().flatMap(({ segment, node, offset, bytes, key }) => {
      const { name, start, truth, overrun = [], rival = [], isExpired } = segment;
      const isValid =
        [[...truth, ...overrun], rival].some((history) =>
          history[Number(offset - start)]?.equals(bytes),
        ) ||
        (isPlaceholder(bytes) && mayFill(name)) ||
        isListed(output, 'keeps', name, offset);
      return this.#original.has(key) || (isValid && !isExpired)
        ? []
        : `${node} ${name} ${offset}${isExpired ? ' (expired)' : ''}`;
    });
  }

  #readable() {
    const { segments, roots } = this.#cluster;
    return segments.flatMap((segment) =>
      [...roots].flatMap(([node, root]) =>
        logPaths(join(root, segment.name))
          .flatMap(plainRecords)
          .filter(({ chain }) => chain)
          .map(({ offset, bytes }) => ({
            segment,
            node,
            offset,
            bytes,
            key: `${node} ${segment.name} ${bytes.toString('hex')}`,
          })),
      ),
    );
  }
}

/** Whether the text output of a command lists a record as unproven. */
export function isListed(
  output: string,
  verb: 'keeps' | 'drops',
  segment: string,
  offset: bigint | number,
): boolean {
  const entry =
    /(\S+): [\d,]+ unproven records? on [^(]*\(offsets? (\d+)(?: to (\d+))?\)\. A repair (\w+)/g;
  return [...output.replace(/\s+/g, ' ').matchAll(entry)].some(
    ([, name, first = '', last = first, action]) =>
      action === verb && name === segment && BigInt(first) <= offset && offset <= BigInt(last),
  );
}

/** Returns the offsets of produced records that are intact at their original byte position. */
export function offsetsInPlace(
  { start, truth }: Pick<FaultySegment, 'start' | 'truth'>,
  paths: readonly string[],
): Set<bigint> {
  const offsets = new Set<bigint>();
  for (const path of paths.filter((one) => /\d{20}\.log$/.test(one))) {
    const file = readFileSync(path);
    const base = BigInt(basename(path, '.log'));
    let position = 0;
    for (const [n, frame] of truth.slice(Number(base - start)).entries()) {
      if (file.subarray(position, position + frame.length).equals(frame))
        offsets.add(base + BigInt(n));
      position += frame.length;
    }
  }
  return offsets;
}

export interface Unverified {
  readonly unverified?: readonly { first: bigint | number; last: bigint | number }[];
}

export function isUnverified(result: Unverified | undefined, offset: bigint): boolean {
  return result?.unverified?.some(({ first, last }) => first <= offset && offset <= last) === true;
}

/** Whether a quarantine below `directory` contains these bytes. Its files omit trailing zeros. */
export function isQuarantined(directory: string, bytes: Buffer): boolean {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.parentPath.includes('quarantine'))
    .some(({ parentPath, name }) =>
      Buffer.concat([readFileSync(join(parentPath, name)), Buffer.alloc(bytes.length)]).includes(
        bytes,
      ),
    );
}

/** Adds the seed and faults to a failure. KEEP_FAILED=DIR saves the original files in DIR/LABEL. */
export async function checkSeed(
  label: string,
  directory: string,
  faults: readonly string[],
  check: () => unknown,
): Promise<void> {
  const target = process.env['KEEP_FAILED'];
  const original = target && tempCopy(directory);
  try {
    await check();
  } catch (error) {
    if (target && original) cpSync(original, join(target, label), { recursive: true });
    if (error instanceof Error)
      error.message = `${label} [${faults.join('; ').replaceAll(`${directory}/`, '')}]: ${error.message}`;
    throw error;
  }
}
