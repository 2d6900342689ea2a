/** Builds the repair image with buildah, and runs it in namespaces instead of a container engine. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { here, must, root, waitFor } from './cluster.mjs';

const BASE_TOOLS = 'sh env sleep mkfifo chmod chown ln mkdir mv perl'.split(' ');
const NODE = '/usr/local/bin/node';

/** Returns the image's root directory and its configuration. */
export function buildImage() {
  const home = fs.mkdtempSync(join(tmpdir(), 'image-'));
  const storage = ['--root', `${home}/root`, '--runroot', `${home}/run`, '--storage-driver=vfs'];
  const buildah = (...args) => must('buildah', [...storage, ...args], { cwd: root }).trim();
  const base = buildah('from', 'scratch');
  layOutBase(buildah('mount', base));
  buildah('config', '--env', 'PATH=/usr/local/bin:/usr/bin:/bin', base);
  buildah('commit', '--rm', base, 'base');
  const options = ['--pull-never', '--isolation=chroot', '--build-arg=BASE=base'];
  // Keep Node out of the layers, because hashing and copying it is most of the cost of a build.
  options.push(`--volume=${process.execPath}:${NODE}:ro`);
  buildah('build', ...options, '-f', 'deploy/container/Dockerfile', '-t', 'malachi-repair', '.');
  const container = buildah('from', '--pull-never', 'malachi-repair');
  const { config } = JSON.parse(buildah('inspect', container)).OCIv1;
  const directory = buildah('mount', container);
  fs.copyFileSync(process.execPath, directory + NODE);
  return { directory, config };
}

/**
 * Stands in for the base image, which would have to be pulled. It has Node's libraries, a few
 * tools, and Perl with only the modules of Debian's slim images.
 */
function layOutBase(directory) {
  const copy = (path) => {
    fs.mkdirSync(dirname(directory + path), { recursive: true });
    fs.copyFileSync(path, directory + path);
  };
  const tools = BASE_TOOLS.map((name) => `/usr/bin/${name}`);
  for (const tool of tools) copy(tool);
  fs.mkdirSync(dirname(directory + NODE), { recursive: true });
  const libraries = must('ldd', [process.execPath, ...tools]).match(/\/\S+(?= \(0x)/g);
  for (const library of new Set(libraries)) copy(library);
  for (const path of must('dpkg', ['-L', 'perl-base']).split('\n'))
    if (path.includes('/perl-base/') && path.startsWith('/usr/lib/') && fs.statSync(path).isFile())
      copy(path);
  fs.symlinkSync('usr/bin', `${directory}/bin`);
  for (const name of ['dev', 'etc', 'proc', 'tmp']) fs.mkdirSync(`${directory}/${name}`);
  fs.chmodSync(directory, 0o755);
}

/**
 * Starts the image's command, and writes a script that runs other commands in the same container.
 *
 * @param spec `user` as UID:GID, the `volume` to mount at `mountPath`, and the path of the `script`.
 * @returns a function that sends SIGTERM to PID 1 and resolves to the exit code.
 */
export async function startContainer({ directory, config }, { user, volume, mountPath, script }) {
  const [uid, gid] = user.split(':');
  const namespaces = ['--mount', '--pid', '--net', '--uts', '--kill-child', '--mount-proc'];
  const command = [...(config.Entrypoint ?? []), ...config.Cmd];
  const args = [directory, volume, mountPath, uid, gid, config.WorkingDir, ...command];
  const child = spawn('unshare', [...namespaces, 'sh', `${here}container.sh`, ...args], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const childrenOf = (pid) => fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
  let pid;
  await waitFor('the container', () => {
    assert.equal(child.exitCode, null);
    pid = childrenOf(child.pid);
    return pid !== '' && fs.statSync(`/proc/${pid}`).uid === Number(uid) && childrenOf(pid) !== '';
  });
  const enter = `nsenter -t ${pid} -m -p -n -u --root --wd -S ${uid} -G ${gid}`;
  const environment = `/usr/bin/env -i ${config.Env.join(' ')}`;
  fs.writeFileSync(script, `exec setpriv --no-new-privs ${enter} ${environment} "$@"\n`);
  return async () => {
    fs.rmSync(script);
    process.kill(Number(pid), 'SIGTERM');
    const [exitCode] = await once(child, 'exit');
    return exitCode;
  };
}
