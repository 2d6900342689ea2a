import { expect, test } from 'vitest';
import { mapPreloads } from '../../src/basics/node-options.js';

test.each([
  ['-r a  --require b', '-r "require/a"  --require "require/b"'],
  ['--require=a --import=b=c', '"--require=require/a" "--import=import/b=c"'],
  [
    '--loader a --experimental-loader b=c',
    '--loader "import/a" --experimental-loader "import/b=c"',
  ],
  ['"--import" a" "b --no-warnings', '"--import" "import/a b" --no-warnings'],
  [String.raw`-r "a\"b\\" -r c\d`, String.raw`-r "require/a\"b\\" -r "require/c\\d"`],
  ['--title "x -r a" -C b', '--title "x -r a" -C b'],
])('replaces only the preloads in %s', (options, expected) => {
  expect(mapPreloads(options, (specifier, kind) => `${kind}/${specifier}`)).toBe(expected);
  expect(mapPreloads(options, (specifier) => specifier)).toBe(options);
});
