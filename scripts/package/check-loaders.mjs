// Runs the packed library under Jest, and under tsx in a CommonJS project.
import { execFileSync } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import { manifest } from '../source.mjs';

const LOADERS = ['jest@30.5.2', 'tsx@4.23.18'];
const IMPORTS = `import * as kit from '${manifest.name}';\nimport useLibrary from './use-library.cjs';\n`;

/** @param cwd an empty directory. */
export function checkLoaders(cwd, tarball) {
  const run = (program, ...args) =>
    execFileSync(program, args, { cwd, stdio: ['ignore', 'ignore', 'inherit'] });
  const jest = { testMatch: ['**/*.test.mjs'], transform: {}, testTimeout: 120_000 };
  writeFileSync(`${cwd}/package.json`, JSON.stringify({ private: true, type: 'commonjs', jest }));
  writeFileSync(`${cwd}/library.test.mjs`, `${IMPORTS}test('library', () => useLibrary(kit));\n`);
  writeFileSync(`${cwd}/main.ts`, `${IMPORTS}void useLibrary(kit);\n`);
  copyFileSync(new URL('use-library.cjs', import.meta.url), `${cwd}/use-library.cjs`);
  run('npm', 'install', '--silent', '--no-audit', '--no-fund', tarball, ...LOADERS);
  run('node_modules/.bin/malachi', 'fixture', '--example', '--out', 'demo');
  run(process.execPath, '--experimental-vm-modules', 'node_modules/jest/bin/jest.js');
  run('node_modules/.bin/tsx', 'main.ts');
  console.log(`${LOADERS.join(', ')}: passed`);
}
