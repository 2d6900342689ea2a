// Builds the standalone executable by injecting the bundle into a Node binary, stripped if possible.
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { inject } from 'postject';
import { root } from '../source.mjs';
import { ARCHITECTURES, PACKED_NODE, nodeBinary } from './node-binary.mjs';
import { isInstalled, stripFor } from './tools.mjs';

/** The resource name under which Node looks for the injected blob. */
const RESOURCE = 'NODE_SEA_BLOB';
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';

/** @param work an empty directory. */
export async function makeExecutable(path, architecture, work) {
  copyFileSync(nodeBinary(PACKED_NODE, ARCHITECTURES[architecture].node), path);
  const [strip] = stripFor(architecture);
  if (isInstalled(strip)) execFileSync(strip, [path]);
  const blob = makeBlob(work);
  await quietly(() => inject(path, RESOURCE, blob, { sentinelFuse: FUSE }));
}

/** The blob contains no native code, so it works on every architecture. */
function makeBlob(work) {
  // Include every bundle file except documentation.
  const bundle = readdirSync(`${root}dist/bundle`).filter((name) => !name.endsWith('.md'));
  const files = ['package.json', 'dist/build.json', ...bundle.map((name) => `dist/bundle/${name}`)];
  const config = {
    main: 'entry.cjs',
    output: 'blob',
    disableExperimentalSEAWarning: true,
    // Ignore the host's NODE_OPTIONS.
    execArgvExtension: 'none',
    assets: Object.fromEntries(files.sort().map((name) => [name, `${root}${name}`])),
  };
  // Use relative names to keep the build path out of the executable.
  copyFileSync(`${root}scripts/package/entry.cjs`, `${work}/entry.cjs`);
  config.assets['entry.cjs'] = 'entry.cjs';
  writeFileSync(`${work}/sea.json`, JSON.stringify(config));
  const builder = nodeBinary(PACKED_NODE, process.arch);
  const options = { cwd: work, stdio: 'pipe' };
  execFileSync(builder, ['--experimental-sea-config', 'sea.json'], options);
  return readFileSync(`${work}/blob`);
}

/** Suppresses the injector's warnings about irrelevant sections. */
async function quietly(run) {
  const { log, warn, error } = console;
  Object.assign(console, { log() {}, warn() {}, error() {} });
  try {
    await run();
  } finally {
    Object.assign(console, { log, warn, error });
  }
}
