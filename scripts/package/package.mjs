// `npm run package` builds packages in out/ for hosts without Node. Optional arguments: the
// architectures (amd64, arm64) and --quick, which builds a larger Debian package much faster.
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { manifest, root } from '../source.mjs';
import { makeDeb } from './deb.mjs';
import { makeExecutable } from './executable.mjs';
import { ARCHITECTURES } from './node-binary.mjs';
import { packTarball } from './tarball.mjs';
import { noteNewerNode, requireTools } from './tools.mjs';
import { layOutPapers, licenses, put, settleTree, write } from './tree.mjs';

const { version } = manifest;
const out = process.env.MALACHI_OUT ?? `${root}out`;
const { values, positionals } = parseArgs({
  options: { quick: { type: 'boolean', default: false } },
  allowPositionals: true,
});

const architectures = positionals.length > 0 ? positionals : Object.keys(ARCHITECTURES);

try {
  requireTools(architectures);
  await buildAll();
  noteNewerNode();
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}

/** Builds in a temporary directory so that `out` never contains partial packages. */
async function buildAll() {
  const work = mkdtempSync(`${tmpdir()}/malachi-package-`);
  try {
    mkdirSync(`${work}/out`);
    await layOutPapers(`${work}/papers`);
    for (const architecture of architectures) await build(architecture, `${work}/${architecture}`);
    cpSync(`${work}/out`, out, { recursive: true });
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

async function build(architecture, place) {
  const work = dirname(place);
  mkdirSync(place);
  await makeExecutable(`${place}/malachi`, architecture, place);
  const name = `malachi-${version}-linux-${architecture}`;
  const deb = `${place}/deb`;
  for (const prefix of [`${place}/${name}`, `${deb}/usr`]) {
    cpSync(`${work}/papers`, prefix, { recursive: true });
    put(`${place}/malachi`, `${prefix}/bin/malachi`, 0o755);
  }
  write(`${place}/${name}/LICENSE`, licenses());
  settleTree(`${place}/${name}`);
  await Promise.all([
    packTarball(`${work}/out/${name}.tar.gz`, place, name),
    makeDeb(`${work}/out/malachi_${version}_${architecture}.deb`, architecture, deb, values.quick),
  ]);
}
