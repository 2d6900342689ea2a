// Tests the documented installations from a git URL and a clone. The repository is a stand-in with the real
// manifest and `prepare` hook but a trivial build, because it is installed many times.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { manifest, root } from '../source.mjs';

const HOOK_FILES = ['prepare', 'build-stamp', 'dependencies', 'source'].map(
  (name) => `scripts/${name}.mjs`,
);
const NPM_VERSIONS = ['11.21.3', '12.2.3'];

/** @param work an empty directory. */
export function checkGitInstall(work) {
  const url = `git+file://${createRepository(join(work, 'repository'))}`;
  for (const version of NPM_VERSIONS) checkWith(version, url, join(work, version));
}

function checkWith(version, url, work) {
  execFileSync('npm', ['install', '--silent', '--no-audit', '--prefix', work, `npm@${version}`]);
  const install = (prefix, script) => {
    const { status, stderr } = spawnSync('sh', ['-ec', script], {
      cwd: work,
      encoding: 'utf8',
      env: {
        ...process.env,
        PATH: [join(work, 'node_modules/.bin'), process.env.PATH].join(':'),
        GIT_URL: url,
        npm_config_prefix: join(work, prefix),
        npm_config_cache: join(work, 'cache'),
        npm_config_offline: 'true',
        // Node parses extra certificates at every start.
        NODE_EXTRA_CA_CERTS: undefined,
        npm_config_audit: 'false',
      },
    });
    const { stdout } = spawnSync(join(work, prefix, 'bin/malachi'), { encoding: 'utf8' });
    return { status, stderr, works: stdout === 'built\n' };
  };
  const fromUrl = documentedCommand(/^(npm install .*"\$GIT_URL")$/m);
  const documented = {
    // The second run is an upgrade.
    url: `${fromUrl}\n${fromUrl}`,
    checkout: `git clone -q ../repository clone; cd clone; ${documentedCommand(/`(npm .*)` in a checkout/)}`,
  };
  for (const [prefix, script] of Object.entries(documented)) {
    const { works, stderr } = install(prefix, script);
    if (!works) throw new Error(`npm ${version}: ${script} failed:\n${stderr}`);
  }
  // Depending on the npm version, an installation without --install-links either works or must explain its failure.
  const direct = install('direct', 'npm install --global --allow-git=all "$GIT_URL"');
  const isRefused = direct.status !== 0 && direct.stderr.includes('--install-links GIT_URL');
  if (!isRefused && !direct.works)
    throw new Error(`npm ${version}: a plain install failed without advice:\n${direct.stderr}`);
  console.log(`npm ${version}: the documented installs work`);
}

function documentedCommand(pattern) {
  const [, command] = pattern.exec(readFileSync(`${root}docs/packages.md`, 'utf8')) ?? [];
  if (!command) throw new Error(`docs/packages.md: found no command that matches ${pattern}`);
  return command;
}

function createRepository(directory) {
  const { name, version, type, bin, files, scripts } = manifest;
  const build = `mkdir -p dist && echo "console.log('built')" > dist/cli.js`;
  const devDependencies = { typescript: 'file:tool', vite: 'file:tool' };
  const standIn = {
    name,
    version,
    type,
    bin,
    files,
    devDependencies,
    scripts: { prepare: scripts.prepare, build },
  };
  const contents = {
    'package.json': JSON.stringify(standIn),
    ...Object.fromEntries(HOOK_FILES.map((path) => [path, readFileSync(root + path)])),
    [bin.malachi]: "#!/usr/bin/env node\nimport '../dist/cli.js';\n",
    'tool/package.json': '{}',
  };
  for (const [path, content] of Object.entries(contents)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), content);
  }
  // The hook installs the tools with `npm ci`, because a global installation omits them.
  execFileSync('npm', ['install', '--package-lock-only', '--ignore-scripts', '--offline'], {
    cwd: directory,
  });
  const identity = ['-c', 'user.name=check', '-c', 'user.email=check@example.com'];
  const git = (...args) => execFileSync('git', [...identity, ...args], { cwd: directory });
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '--no-gpg-sign', '--message', 'Add a stand-in package');
  return directory;
}
