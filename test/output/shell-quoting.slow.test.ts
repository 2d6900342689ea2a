import { spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { renderCommand } from '../../src/policy/commands/command-call.js';

/** Returns the arguments that a shell parses from a command line. */
function shellWords(shell: string, line: string): string[] {
  const script = `malachi() { printf '%s\\0' "$@"; }\n${line}\n`;
  const { stdout, status } = spawnSync(shell, ['-c', script], { encoding: 'utf8' });
  expect(status).toBe(0);
  return stdout.split('\0').slice(0, -1);
}

const special = fc.constantFrom(...'\n\t\u001b\u0085%\\\'"!$`()- 7');
const character = fc.oneof(special, fc.string({ unit: 'binary', minLength: 1, maxLength: 1 }));
const word = fc
  .string({ unit: character, minLength: 1, maxLength: 12 })
  .filter((text) => !text.includes('\0'));

test.each(['sh', 'bash'])('%s parses any arguments back from one printable line', async (shell) => {
  await fc.assert(
    fc.property(fc.array(word, { maxLength: 4 }), word, (operands, value) => {
      const options = [{ flag: '--partial' }, { flag: '--quarantine', value }];
      const line = renderCommand({ name: 'recover', operands, options });
      expect(line).toMatch(/^[^\p{Cc}\u2028\u202e]*$/u);
      const behind = operands.some((operand) => operand.startsWith('-'));
      const given = [
        '--partial',
        ...(value.startsWith('-') ? [`--quarantine=${value}`] : ['--quarantine', value]),
      ];
      expect(shellWords(shell, line)).toEqual([
        'recover',
        ...(behind ? [...given, '--', ...operands] : [...operands, ...given]),
      ]);
    }),
    { numRuns: 60 },
  );
});

test('quotes arguments only when necessary', () => {
  expect(renderCommand({ name: 'restore', operands: ['/q/malachi@n3.events-r0-s1.1-2.T'] })).toBe(
    'malachi restore /q/malachi@n3.events-r0-s1.1-2.T',
  );
  expect(renderCommand({ name: 'restore', operands: ['=x', "a b's", 'c\nd'] })).toBe(
    `malachi restore '=x' 'a b'\\''s' "$(printf 'c\\nd')"`,
  );
});
