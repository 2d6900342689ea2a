import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { segmentFiles, SegmentStore } from '../src/index.js';
import { malachi } from './helpers/cli/cli.js';
import { generateExceededSeal } from './helpers/clusters/exceeded-seal.js';
import { fixtures } from './helpers/clusters/golden.js';
import { runProgram, typeErrors } from './helpers/library-program.js';

const manual = readFileSync(join(fixtures, '../docs/library.md'), 'utf8');
const examples = [...manual.matchAll(/```ts\n(.*?)```/gs)].map(([, code = '']) => code);

test("the manual's examples compile against the package and print the documented output", () => {
  expect(examples).toHaveLength(7);
  expect(typeErrors(examples)).toBe('');
  const makeDemo = (cwd: string) => malachi(['fixture', '--example', '--out', 'demo'], { cwd });
  for (const code of examples) {
    const documented = code.match(/(?<=console\.log.*; \/\/ ).*\n/g)?.join('');
    expect(runProgram(code, makeDemo)).toBe(documented);
  }
});

test("the manual's first example reports the refusal if every replica exceeds a seal", () => {
  const printed = runProgram(examples[0] ?? '', generateExceededSeal);
  expect(printed).toContain('add --trust-metadata orders-r0-s0');
  expect(printed).toMatch(/^false$/m);
});

test.each(['sealed', 'damaged_tail'])(
  "the manual's store example fails if the append is refused with %s",
  (reason) => {
    const example = examples.find((code) => code.includes('.append(')) ?? '';
    const printed = runProgram(example, (cwd) => {
      const files = segmentFiles(join(cwd, 'events-r0-s0'), 0n);
      mkdirSync(files.directory);
      const store = SegmentStore.open(files);
      for (const value of ['first', 'second'])
        store.append({ timestamp: 0n, key: null, value: Buffer.from(value), headers: [] });
      if (reason === 'sealed') store.seal();
      store.close();
      if (reason === 'damaged_tail')
        writeFileSync(
          files.logPath,
          readFileSync(files.logPath, 'latin1').replace('first', 'f#rst'),
          'latin1',
        );
    });
    expect(printed).toContain(`Error: append refused: ${reason}`);
    expect(printed).not.toContain('is durable');
  },
);
