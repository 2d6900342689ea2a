// Tests the documented installation from a git URL. The repository is a stand-in with the real
// manifest and `prepare` hook but a trivial build, because the real build takes minutes.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { manifest, root } from '../source.mjs';

/** @param work an empty directory. */
export function checkGitInstall(work) {
  const url = `git+file://${createRepository(join(work, 'repository'))}`;
  const run = (prefix, script) =>
    spawnSync('sh', ['-ec', script], {
      cwd: work,
      encoding: 'utf8',
      env: {
        ...process.env,
        GIT_URL: url,
        npm_config_prefix: join(work, prefix),
        npm_config_cache: join(work, 'cache'),
        npm_config_offline: 'true',
        npm_config_audit: 'false',
      },
    });
  const works = (prefix) =>
    spawnSync(join(work, prefix, 'bin/malachi'), { encoding: 'utf8' }).stdout === 'built\n';

  const documented = run('documented', documentedCommands());
  if (!works('documented'))
    throw new Error(`installing from a git URL failed:\n${documented.stderr}`);

  // Depending on the npm version, a direct installation either works or must explain its failure.
  const direct = run('direct', 'npm install --global "$GIT_URL"');
  const isRefused = direct.status !== 0 && direct.stderr.includes('--install-links GIT_URL');
  if (!isRefused && !works('direct'))
    throw new Error(`npm install --global GIT_URL failed without advice:\n${direct.stderr}`);
  console.log(
    `git URL: --install-links works, a plain install ${isRefused ? 'is refused' : 'works'}`,
  );
}

function documentedCommands() {
  const page = readFileSync(`${root}docs/packages.md`, 'utf8');
  const [, commands] = /^(npm install .*"\$GIT_URL")$/m.exec(page) ?? [];
  if (!commands) throw new Error('docs/packages.md: found no commands to install from a git URL');
  return commands;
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
    'scripts/prepare.mjs': readFileSync(`${root}scripts/prepare.mjs`),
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
