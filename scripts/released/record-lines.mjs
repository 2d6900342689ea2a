// node scripts/released/record-lines.mjs CHECKOUT COMMIT: records the results of the command lines
// on the release built in CHECKOUT. The lines must cover every command and flag in its help.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { root } from '../source.mjs';
import { optionsOf, runLines } from './lines.mjs';

const [checkout, commit] = [resolve(process.argv[2]), process.argv[3]];
const place = join(root, 'fixtures/released', commit);
const text = readFileSync(join(place, 'lines.txt'), 'utf8');

function run(words, cwd) {
  const env = { PATH: process.env.PATH };
  const bin = join(checkout, 'bin/malachi.js');
  const { status, stdout } = spawnSync(process.execPath, [bin, ...words], {
    cwd,
    env,
    encoding: 'utf8',
  });
  return { status, stdout };
}

const options = optionsOf(run);
// Commands and flags from earlier releases are covered by those releases' lines.
const all = readdirSync(join(root, 'fixtures/released'))
  .map((name) => join(root, 'fixtures/released', name, 'lines.txt'))
  .flatMap((path) => (existsSync(path) ? readFileSync(path, 'utf8') : []));
const words = (name) =>
  all
    .join('\n')
    .split('\n')
    .flatMap((line) => (line.split(' ')[0] === name ? line.split(' ') : []));
const unused = Object.entries(options).flatMap(([name, flags]) => {
  const used = new Set([...words(name), '--help']);
  const long = flags.map((flag) => /--[a-z-]+/.exec(flag)[0]);
  return [name, ...long].filter((word) => !used.has(word)).map((word) => `${name} ${word}`);
});
if (unused.length > 0) throw new Error(`in no line: ${unused.join(', ')}`);

const { terms } = JSON.parse(run(['explain', '--json'], root).stdout);
const recorded = { options, terms: terms.map(({ term }) => term), lines: runLines(text, run) };
writeFileSync(join(place, 'lines.json'), `${JSON.stringify(recorded, null, 1)}\n`);
