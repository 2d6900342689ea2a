// Builds the installation tree: manual pages, shell completions and JSON schemas.
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  lutimesSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { root, sourceDate } from '../source.mjs';
import { writeManualPages } from './man.mjs';
import { PACKED_NODE, nodeBinary } from './node-binary.mjs';

/** Where each shell looks for completions. */
const COMPLETIONS = {
  bash: 'share/bash-completion/completions/malachi',
  zsh: 'share/zsh/vendor-completions/_malachi',
  fish: 'share/fish/vendor_completions.d/malachi.fish',
};

/** Writes the architecture-independent files. */
export async function layOutPapers(prefix) {
  await writeManualPages(`${prefix}/share/man/man1`);
  for (const name of readdirSync(`${root}schemas`))
    put(`${root}schemas/${name}`, `${prefix}/share/malachi/schemas/${name}`);
  for (const [shell, path] of Object.entries(COMPLETIONS)) {
    const args = [`${root}bin/malachi.js`, 'completion', shell];
    write(`${prefix}/${path}`, execFileSync(process.execPath, args));
  }
}

export function put(from, to, mode = 0o644) {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to);
  chmodSync(to, mode);
}

export function write(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode: 0o644 });
}

/** Normalizes permissions and timestamps recursively, for reproducible packages. */
export function settleTree(directory) {
  const date = sourceDate();
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = `${directory}/${entry.name}`;
    if (entry.isDirectory()) settleTree(path);
    else if (!path.endsWith('/bin/malachi')) chmodSync(path, 0o644);
    lutimesSync(path, date, date);
  }
  chmodSync(directory, 0o755);
  lutimesSync(directory, date, date);
}

/** Returns the licences of malachi and everything bundled in its executable. */
export function licenses() {
  const node = dirname(dirname(nodeBinary(PACKED_NODE, process.arch)));
  const bundle = `${root}dist/bundle`;
  return [
    readFileSync(`${root}LICENSE`),
    'The executable includes Node.js and the libraries below.\n',
    readFileSync(`${bundle}/main-licenses.md`),
    readFileSync(`${bundle}/worker-licenses.md`),
    readFileSync(`${node}/LICENSE`),
  ].join('\n');
}
