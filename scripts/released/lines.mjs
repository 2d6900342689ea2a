// Replays the command lines in `fixtures/released/COMMIT/lines.txt`. Each group of lines starts
// from a fresh copy of the fixtures.
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { root } from '../source.mjs';

/** Passes only beside the nodes of `fixtures/incident`, so it is stored under a name that `check` ignores. */
const CASE = 'cases/whole/case.json';

/**
 * Runs the command lines in order.
 *
 * @param run executes an argument list in a directory.
 * @returns each line's exit code and, for JSON output, its keys.
 */
export function runLines(text, run) {
  const found = [];
  for (const group of text.split(/^# .*\n/m).slice(1)) {
    const place = mkdtempSync(join(tmpdir(), 'malachi-lines-'));
    try {
      for (const source of ['incident', 'released/place']) {
        cpSync(join(root, 'fixtures', source), place, { recursive: true });
      }
      renameSync(join(place, `${CASE}.template`), join(place, CASE));
      for (const line of group.split('\n').filter((one) => one !== '')) {
        const words = wordsOf(line, place);
        if (words[0] === '+') prepare(words.slice(1), place, run);
        else {
          const { status, stdout } = run(words, place);
          found.push({ line, exit: status, keys: keysOf(stdout) });
        }
      }
    } finally {
      rmSync(place, { recursive: true, force: true });
    }
  }
  return found;
}

/** Commands that `help` describes but does not list. */
const HIDDEN = ['agent'];

/** The flags of every command as `help` lists them: `-j, --jobs <n>`. */
export function optionsOf(run) {
  const [, commands] = run(['help'], root).stdout.split('\nCommands:\n');
  const names = [...commands.matchAll(/^ {2}([a-z-]+)/gm)].map(([, name]) => name);
  return Object.fromEntries(
    [...names, ...HIDDEN].map((name) => {
      const { stdout } = run(['help', name], root);
      return [
        name,
        [...stdout.matchAll(/^ {2}((?:-\w, )?--[a-z-]+(?: <.*?>)?)/gm)].map(([, flag]) => flag),
      ];
    }),
  );
}

/**
 * Splits a line without a shell. Quotes are ignored; a trailing `*` lists a directory's entries.
 */
function wordsOf(line, place) {
  return line.split(' ').flatMap((word) => {
    if (word === "''") return '';
    if (!word.endsWith('/*')) return word;
    const directory = word.slice(0, -2);
    return readdirSync(join(place, directory)).map((name) => `${directory}/${name}`);
  });
}

function prepare([what, path, ...words], place, run) {
  if (what === 'unpack') return unpack(join(root, 'fixtures', path), join(place, words[0]));
  const source = { copy: place, fixture: join(root, 'fixtures') }[what];
  if (source) return cpSync(join(source, path), join(place, words[0]), { recursive: true });
  const text = what === 'output' ? run(words, place).stdout : `${words.join(' ')}\n`;
  writeFileSync(join(place, path), text);
}

export function unpack(archive, directory) {
  mkdirSync(directory, { recursive: true });
  const decompress = archive.endsWith('.br') ? brotliDecompressSync : gunzipSync;
  const input = decompress(readFileSync(archive));
  // Without --ignore-zeros, tar may close the pipe before it has read the archive's padding.
  execFileSync('tar', ['-xf', '-', '--ignore-zeros', '--no-same-owner'], { cwd: directory, input });
}

/** Lists each JSON path with its value types, such as `files[].records: number`. */
function keysOf(stdout) {
  const kinds = new Map();
  const collect = (path, value) => {
    const kind = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
    if (!kinds.has(path)) kinds.set(path, new Set());
    kinds.get(path).add(kind);
    if (kind === 'array') for (const element of value) collect(`${path}[]`, element);
    else if (kind === 'object') {
      for (const [key, held] of Object.entries(value)) {
        // Some keys are names of nodes.
        const name = key.includes('@') ? '*' : key;
        collect(path === '' ? name : `${path}.${name}`, held);
      }
    }
  };
  for (const document of documentsOf(stdout)) collect('', document);
  kinds.delete('');
  return [...kinds].map(([path, found]) => `${path}: ${[...found].sort().join(' ')}`).sort();
}

/** Parses the output as a single JSON document or as NDJSON. */
function documentsOf(stdout) {
  if (!stdout.startsWith('{')) return [];
  try {
    return [JSON.parse(stdout)];
  } catch {
    return stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
  }
}
