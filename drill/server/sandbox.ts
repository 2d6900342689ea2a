/*
 * The drill runs in its own Linux namespaces, which need no root. The server listens on every interface, and
 * the network namespace has only loopback. When the drill ends, for any reason, the kernel kills its PID namespace.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { peerAddressOf } from './settings.ts';

const NAMESPACES = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];

/** Why this machine cannot provide the sandbox; `undefined` if it can. */
export function sandboxProblem(): string | undefined {
  const probe = spawnSync('unshare', [...NAMESPACES, 'ip', 'link', 'set', 'lo', 'up']);
  if (probe.status === 0) return undefined;
  const cause = probe.error?.message ?? probe.stderr.toString().trim();
  return `The drill needs Linux with user namespaces, and unshare and ip on the PATH: ${cause}`;
}

/** Runs a Node script in new namespaces, and returns its exit code. */
export async function runSandboxed(script: string, args: readonly string[]): Promise<number> {
  const command = [...NAMESPACES, process.execPath, script, ...args];
  const child = spawn('unshare', command, { stdio: 'inherit' });
  // The first process of a PID namespace ignores any other signal.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => child.kill('SIGKILL'));
  const [code] = (await once(child, 'exit')) as [number | null];
  return code ?? 130;
}

const ip = (words: string) => execFileSync('ip', words.split(' '));

/** Must precede any other use of the network. Refuses to change the network outside the sandbox. */
export function prepareNetwork(): void {
  if (process.pid !== 1) throw new Error('Start the drill with "npm run test:server".');
  ip('link set lo up');
  // The rule for local addresses comes first by default, so that no other rule could drop a packet.
  ip('rule add pref 100 lookup local');
  ip('rule del pref 0');
}

/** Drops all packets between a node and its peers, or stops doing so. Clients still reach the node. */
export function setPartition(node: string, isCutOff: boolean): void {
  for (const direction of ['from', 'to'])
    ip(`rule ${isCutOff ? 'add' : 'del'} pref 10 ${direction} ${peerAddressOf(node)} blackhole`);
}
