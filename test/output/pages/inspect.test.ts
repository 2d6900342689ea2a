import { Chalk } from 'chalk';
import { cpSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { SIDECAR_ENTRY_BYTES } from '../../../src/format/sidecar/sidecar.js';
import { inspect } from '../../../src/operations/inspect/inspect.js';

import { goldenRoot } from '../../helpers/clusters/golden.js';
import { renderInspection } from '../../helpers/operations/inspecting.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const style = { chalk: new Chalk({ level: 0 }), columns: 80 };

async function render(paths: readonly string[], options = {}, columns = 80): Promise<string> {
  const result = await inspect(nodeDisk, paths, { preallocBytes: 0, ...options });
  return renderInspection(result, { ...style, columns });
}

/** Creates log directories n1, n2, ... containing the given golden cases. */
function rootsOf(...cases: string[][]): string[] {
  const parent = tempDirectory();
  return cases.map((names, at) => {
    const root = join(parent, `n${at + 1}`);
    for (const name of names) {
      cpSync(join(goldenRoot, name), join(root, name), { recursive: true });
    }
    return root;
  });
}

const REPAIR =
  /^To repair [^.]+\sfrom\sintact\srecords\son\sother\sreplicas,\srun\smalachi\sdiagnose\son\sthe\svolumes/gm;

describe('every finding has a next step', () => {
  test('suggests repair or salvage for records after the corruption', async () => {
    const [root = ''] = rootsOf(['rot-middle-frame']);
    const path = join(root, 'rot-middle-frame', '00000000000000000000.log');
    const text = await render([root]);
    expect(text).toContain(
      `\nWithout another copy, extract the intact records:\n  malachi salvage ${path} --out rescued/n1.rot-middle-frame.00000000000000000000.log\n`,
    );
    expect(text.match(REPAIR)).toHaveLength(1);
  });

  test.each([
    ['rot with no later records', 'garbage-10-bytes'],
    ['torn and sealed', 'torn-sealed'],
    ['out of sequence', 'offsets-jump'],
  ])('suggests repair from an intact copy: %s', async (_, name) => {
    const text = await render(rootsOf([name]));
    expect(text).toContain(`\nTo repair ${name} from intact records`);
    expect(text.match(REPAIR)).toHaveLength(1);
    expect(text).not.toContain('--out');
  });

  test.each([
    ['bad', 'index-cut-mid-entry'],
    ['stale', 'sealed-with-index'],
  ])('suggests reindex for a %s index', async (state, name) => {
    const [root = ''] = rootsOf([name]);
    // Dropping the last entries leaves the index valid but stale.
    const index = join(root, name, '00000000000000000000.idx');
    if (state === 'stale') truncateSync(index, 5 * SIDECAR_ENTRY_BYTES);
    const text = await render([root]);
    expect(text).toContain(`${state} index ${join(root, name)}`);
    expect(text).toContain(`among them 1 with a ${state} index.`);
    expect(text).toContain(`To rebuild the indexes:\n  malachi reindex ${join(root, name)}`);
    expect(text).not.toMatch(/repair/i);
  });

  test('prints repair advice once, and omits it if the node recovers by itself', async () => {
    expect(await render(rootsOf(['torn-payload', 'five-records']))).not.toMatch(/repair/i);
    const many = await render(rootsOf(['rot-magic', 'torn-sealed', 'rot-middle-frame']));
    expect(many.match(REPAIR)).toHaveLength(1);
  });
});

test('notes index and sequence findings in the row and counts the file as clean', async () => {
  const roots = rootsOf(['index-entry-past-end', 'offsets-jump', 'five-records']);
  const text = await render(roots, {}, 100);
  expect(text).toMatch(/^SEGMENT +BASE OFFSET +STATE +RECORDS /m);
  expect(text).toMatch(/^index-entry-past-end +0 +clean, sealed, bad index +5 /m);
  expect(text).toMatch(/^offsets-jump +0 +clean, out of sequence +6 /m);
  expect(text.replace(/\s+/g, ' ')).toContain(
    '3 files, 16 records: 3 clean; among them 1 with a bad index and 1 out of sequence.',
  );
});

test('wraps prose at 80 columns without a terminal, but never commands or rows', async () => {
  const text = await render([goldenRoot], { hex: true }, Infinity);
  const long = text.split('\n').filter((line) => line.length > 80);
  expect(long.filter((line) => !/^ {2}malachi |^\S+ {2,}\d+ |^SEGMENT|\.log$/.test(line))).toEqual([
    expect.stringMatching(/^ +READABLE -+$/),
  ]);
  expect(text).not.toMatch(/malachi salvage \S+$/m);
});

describe('the map', () => {
  const MAP_NAME = /^\[.*\] +(.*)$/gm;
  const mapNames = (text: string): string[] =>
    [...text.matchAll(MAP_NAME)].map(([, name = '']) => name);

  test('includes the log directory in labels if there are several', async () => {
    const roots = rootsOf(['five-records'], ['five-records', 'base-offset-100']);
    expect(mapNames(await render(roots, { map: true }))).toEqual([
      'n1/five-records @0',
      'n2/base-offset-100 @100',
      'n2/five-records @0',
    ]);
    expect(mapNames(await render(roots.slice(0, 1), { map: true }))).toEqual(['five-records @0']);
  });

  test('keeps abbreviated names distinct', async () => {
    const names = ['rot-last-frame-nul-value-growing', 'rot-last-frame-nul-value-prealloc'];
    const text = await render(rootsOf(names), { map: true }, 60);
    expect(new Set(mapNames(text)).size).toBe(2);
  });
});

test('separates the hex dump and marks the first corrupt byte without colour', async () => {
  const text = await render(rootsOf(['rot-middle-frame']), { hex: true });
  const lines = text.split('\n');
  const at = lines.findIndex((line) => line.startsWith('>'));
  const caret = lines[at + 1] ?? '';
  expect(caret.trim()).toBe('^^');
  // The corrupt frame's magic (4d 51) is at byte 82, the third byte of its line.
  expect(lines[at]?.slice(caret.indexOf('^'), caret.indexOf('^') + 5)).toBe('4d 51');
  expect(lines[at - 3]).toBe('');
  expect(Math.max(...lines.slice(at - 2, at + 8).map((line) => line.length))).toBeLessThanOrEqual(
    80,
  );
});
