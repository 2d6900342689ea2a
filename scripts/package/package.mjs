// `npm run package` builds out/malachi, an executable for this machine, and every archive and Debian
// package whose tools are installed. Optional arguments: the architectures of those packages (amd64,
// arm64) and --quick, which builds a larger Debian package much faster.
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { manifest, root } from '../source.mjs';
import { makeDeb } from './deb.mjs';
import { makeExecutable } from './executable.mjs';
import { ARCHITECTURES } from './node-binary.mjs';
import { packTarball } from './tarball.mjs';
import { isInstalled, noteNewerNode, planPackages } from './tools.mjs';
import { layOutPapers, licenses, put, settleTree, write } from './tree.mjs';

const { version } = manifest;
const out = process.env.MALACHI_OUT ?? `${root}out`;
const { values, positionals } = parseArgs({
  options: { quick: { type: 'boolean', default: false } },
  allowPositionals: true,
});

const architectures = positionals.length > 0 ? positionals : Object.keys(ARCHITECTURES);

try {
  const { native, packages } = planPackages(architectures, isInstalled);
  const built = packages.filter(({ missing }) => missing.length === 0);
  for (const name of await buildAll(native, built))
    console.log(`Built ${relative('.', `${out}/${name}`)}`);
  for (const { kind, architecture, missing } of packages.filter((one) => !built.includes(one)))
    console.log(`Skipped the ${kind} for ${architecture}: it needs ${missing.join(', ')}`);
  noteNewerNode();
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}

/** Builds in a temporary directory so that `out` never contains partial packages. Returns the file names. */
async function buildAll(native, packages) {
  const work = mkdtempSync(`${tmpdir()}/malachi-package-`);
  try {
    mkdirSync(`${work}/out`);
    if (packages.length > 0) await layOutPapers(`${work}/papers`);
    for (const architecture of new Set([native, ...packages.map((one) => one.architecture)])) {
      const place = `${work}/${architecture}`;
      mkdirSync(place);
      makeExecutable(`${place}/malachi`, architecture, place);
      const own = packages.filter((one) => one.architecture === architecture);
      await Promise.all(
        own.map(({ kind }) => (kind === 'archive' ? buildArchive : buildDeb)(architecture, place)),
      );
    }
    put(`${work}/${native}/malachi`, `${work}/out/malachi`, 0o755);
    cpSync(`${work}/out`, out, { recursive: true });
    return readdirSync(`${work}/out`);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

function layOut(place, prefix) {
  cpSync(`${dirname(place)}/papers`, prefix, { recursive: true });
  put(`${place}/malachi`, `${prefix}/bin/malachi`, 0o755);
}

function buildArchive(architecture, place) {
  const name = `malachi-${version}-linux-${architecture}`;
  layOut(place, `${place}/${name}`);
  write(`${place}/${name}/LICENSE`, licenses());
  settleTree(`${place}/${name}`);
  return packTarball(`${dirname(place)}/out/${name}.tar.gz`, place, name);
}

function buildDeb(architecture, place) {
  layOut(place, `${place}/deb/usr`);
  const path = `${dirname(place)}/out/malachi_${version}_${architecture}.deb`;
  return makeDeb(path, architecture, `${place}/deb`, values.quick);
}
