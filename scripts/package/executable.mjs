// Builds the standalone executable by injecting the bundle into a Node binary, stripped if possible.
import { execFileSync } from 'node:child_process';
import { copyFileSync, readdirSync, writeFileSync } from 'node:fs';
import { root } from '../source.mjs';
import { ARCHITECTURES, PACKED_NODE, nodeBinary } from './node-binary.mjs';
import { isInstalled, stripFor } from './tools.mjs';

/** @param work an empty directory. */
export function makeExecutable(path, architecture, work) {
  copyFileSync(nodeBinary(PACKED_NODE, ARCHITECTURES[architecture].node), `${work}/node`);
  const [strip] = stripFor(architecture);
  if (isInstalled(strip)) execFileSync(strip, [`${work}/node`]);
  // Include every bundle file except documentation.
  const bundle = readdirSync(`${root}dist/bundle`).filter((name) => !name.endsWith('.md'));
  const files = ['package.json', 'dist/build.json', ...bundle.map((name) => `dist/bundle/${name}`)];
  const config = {
    main: 'entry.cjs',
    // The bundle contains no native code, so the builder can inject it for any architecture.
    executable: 'node',
    output: path,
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
  execFileSync(builder, ['--build-sea', 'sea.json'], options);
}
