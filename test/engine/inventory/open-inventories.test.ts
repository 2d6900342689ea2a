import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'lossless-json';
import { expect, test } from 'vitest';
import { InventoryScan } from '../../../src/documents/inventory-scan.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { InvalidInputError } from '../../../src/errors.js';
import { openInventories } from '../../../src/engine/inventory/open-inventories.js';
import { readEntries } from '../../../src/engine/inventory/inventory-entry.js';
import { EntryTexts } from '../../../src/engine/inventory/entry-texts.js';
import { malachi } from '../../helpers/cli/cli.js';
import { writeRecordInventory } from '../../helpers/clusters/inventories.js';
import { framesOf, writeLog } from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const SEGMENT = 'events-r0-s1';

/** Creates one inventory for each of two replicas of a segment. */
async function inventories() {
  const directory = tempDirectory();
  for (const node of ['a', 'b']) writeLog(join(directory, node, SEGMENT), 0, framesOf(0, 9));
  const path = (node: string): string => join(directory, `${node}.json`);
  const write = (node: string, rule?: { rangeRecords: number; rangeBytes: number }) =>
    writeRecordInventory(path(node), [[node, join(directory, node)]], rule);
  return { directory, write, a: await write('a'), b: await write('b') };
}

/** Recomputes the document's last key so that an edited document is valid. */
function withFreshChecksum(text: string): string {
  const front = text.slice(0, text.lastIndexOf(',"sha256"'));
  const scan = new InventoryScan();
  scan.push(Buffer.from(front));
  return `${front},"sha256":"${scan.digest()}"}`;
}

test('rejects an inventory that is truncated or modified at any byte', async () => {
  const { a, directory } = await inventories();
  const whole = readFileSync(a);
  const path = join(directory, 'damaged.json');
  const refuses = (bytes: Uint8Array, what: string): void => {
    writeFileSync(path, bytes);
    expect(() => openInventories(nodeDisk, [path]), what).toThrow(InvalidInputError);
    expect(() => openInventories(nodeDisk, [path]), what).toThrow(path);
  };
  // The final newline is optional.
  for (let end = 0; end < whole.length - 1; end++) refuses(whole.subarray(0, end), `cut at ${end}`);
  for (let at = 0; at < whole.length - 1; at++) {
    const changed = Buffer.from(whole);
    changed[at] = (changed[at] ?? 0) ^ 1;
    // Replacing a newline with other whitespace does not change the content.
    if (whole[at] !== 0x0a) refuses(changed, `changed at ${at}`);
  }
});

test('accepts changed whitespace between values', async () => {
  const { a } = await inventories();
  const read = () => {
    const { nodes, rule } = openInventories(nodeDisk, [a]);
    const places = [nodes[0]?.copies.get(SEGMENT) ?? null];
    const [copy] = readEntries(nodeDisk, new EntryTexts(), places, null);
    return { rule, copy };
  };
  const before = read();
  expect(before.copy?.reading.holding.records).toBe(9);
  writeFileSync(a, stringify(parse(readFileSync(a, 'utf8')), null, 2) ?? '');
  expect(read()).toEqual(before);
});

test('finds every copy regardless of lookup order', async () => {
  const directory = tempDirectory();
  const lengths = Array.from({ length: 60 }, (_, n) => n + 1);
  for (const n of lengths) writeLog(join(directory, 'a', `events-r0-s${n}`), 0, framesOf(0, n));
  const path = await writeRecordInventory(join(directory, 'a.json'), [['a', join(directory, 'a')]]);
  const [node] = openInventories(nodeDisk, [path]).nodes;
  const texts = new EntryTexts();
  const lengthOf = (n: number) => {
    const place = node?.copies.get(`events-r0-s${n}`) ?? null;
    return readEntries(nodeDisk, texts, [place], null)[0]?.reading.holding.records;
  };
  expect(lengths.map(lengthOf)).toEqual(lengths);
  expect(lengths.toReversed().map(lengthOf)).toEqual(lengths.toReversed());
});

test('rejects incompatible inventories and names them', async () => {
  const { a, b, write } = await inventories();
  expect(openInventories(nodeDisk, [a, b]).nodes.map(({ node }) => node)).toEqual(['a', 'b']);
  await write('b', { rangeRecords: 64, rangeBytes: 2 ** 22 });
  expect(() => openInventories(nodeDisk, [a, b])).toThrow(
    `${b}: expected ranges of 4096 records, as in ${a}, found 64`,
  );
  writeFileSync(b, withFreshChecksum(readFileSync(b, 'utf8').replace('"sha256"', '"blake3"')));
  expect(() => openInventories(nodeDisk, [b])).toThrow(`${b}: /algorithm: expected "sha256"`);
});

test('accepts an inventory without records for plans only, and rejects duplicate nodes', async () => {
  const { a, directory } = await inventories();
  const sizes = join(directory, 'sizes.json');
  const node = `b=${join(directory, 'b')}`;
  writeFileSync(sizes, malachi(['inventory', '--node', node]).stdout);
  const refused = malachi(['compare', '--inventory', a, '--inventory', sizes]);
  expect(refused).toMatchObject({ status: 2, stdout: '' });
  expect(refused.stderr).toContain(`${sizes}: expected malachi.inventory/2`);
  expect(refused.stderr).toContain('--records');
  const twice = malachi(['compare', '--inventory', a, '--node', `a=${join(directory, 'a')}`]);
  expect(twice).toMatchObject({ status: 2, stdout: '' });
  expect(twice.stderr).toContain('expected each node once, found "a" again');
});
