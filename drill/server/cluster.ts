/* Starts and stops the server's nodes on the volumes in a directory. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { untilClear } from '../waiting.ts';
import { setPartition } from './sandbox.ts';
import { environmentOf, portsOf, RESOLVER, hostOf, type Settings } from './settings.ts';

export class Cluster implements AsyncDisposable {
  /** Has the volumes in `v`, and the nodes' output in `server`. */
  readonly directory: string;
  readonly members: readonly string[];
  readonly #release: string;
  readonly #settings: Settings;
  readonly #processes = new Map<string, ChildProcess>();
  readonly #cutOff = new Set<string>();

  constructor(
    release: string,
    directory: string,
    members: readonly string[],
    settings: Settings = {},
  ) {
    this.#release = release;
    this.#settings = settings;
    this.directory = directory;
    this.members = members;
    mkdirSync(join(directory, 'server'), { recursive: true });
    writeFileSync(join(directory, 'server', 'inetrc'), RESOLVER);
  }

  get running(): string[] {
    return this.members.filter((node) => this.#liveProcess(node));
  }

  /** The running nodes that are not cut off. */
  get reachable(): string[] {
    return this.running.filter((node) => !this.#cutOff.has(node));
  }

  volumeOf(node: string): string {
    return join(this.directory, 'v', hostOf(node));
  }

  /** Starts those of the nodes that do not run, and waits for none. */
  start(nodes: readonly string[], settings: Settings = {}): void {
    const scratch = join(this.directory, 'server');
    for (const node of nodes.filter((one) => !this.#liveProcess(one))) {
      this.#reconnect(node);
      const places = { volume: this.volumeOf(node), scratch, resolver: join(scratch, 'inetrc') };
      mkdirSync(places.volume, { recursive: true });
      const output = openSync(join(scratch, `${hostOf(node)}.log`), 'a');
      const child = spawn(join(this.#release, 'bin', 'malachi'), ['start'], {
        cwd: scratch,
        env: { ...environmentOf(node, this.members, places), ...this.#settings, ...settings },
        stdio: ['ignore', output, output],
      });
      closeSync(output);
      this.#processes.set(node, child);
    }
  }

  /** Waits until the nodes are ready, or one has exited. Returns the problems. */
  async awaitReady(nodes: readonly string[]): Promise<string[]> {
    const exits = () => nodes.flatMap((node) => this.#exitOf(node) ?? []);
    const unready = await untilClear(async () => {
      if (exits().length > 0) return [];
      const answers = await Promise.all(nodes.map(isReady));
      return nodes.filter((_, at) => !answers[at]).map((node) => `${hostOf(node)} is not ready`);
    });
    return [...exits(), ...unready];
  }

  /** Signals the nodes at the same time, and waits for their exit. */
  async stop(nodes = this.members, signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const children = nodes.flatMap((node) => this.#liveProcess(node) ?? []);
    const exits = children.map((child) => once(child, 'exit'));
    for (const child of children) child.kill(signal);
    // Like a service manager, kill a node that does not stop. One that is still booting ignores the signal.
    const timer = setTimeout(() => children.forEach((child) => child.kill('SIGKILL')), 10_000);
    await Promise.all(exits);
    clearTimeout(timer);
  }

  /** Separates the node from its peers until its next start. */
  cutOff(node: string): void {
    this.#cutOff.add(node);
    setPartition(node, true);
  }

  /** Suspends the nodes during the action, so that it sees their files at one moment. */
  whileFrozen(action: () => void): void {
    for (const node of this.running) this.#liveProcess(node)?.kill('SIGSTOP');
    try {
      action();
    } finally {
      for (const node of this.running) this.#liveProcess(node)?.kill('SIGCONT');
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop(this.members, 'SIGKILL');
    for (const node of this.members) this.#reconnect(node);
  }

  #reconnect(node: string): void {
    if (this.#cutOff.delete(node)) setPartition(node, false);
  }

  #liveProcess(node: string): ChildProcess | undefined {
    const child = this.#processes.get(node);
    return child?.exitCode === null && child.signalCode === null ? child : undefined;
  }

  #exitOf(node: string): string | undefined {
    if (this.#liveProcess(node)) return undefined;
    const code = this.#processes.get(node)?.exitCode;
    return `${hostOf(node)} ${typeof code === 'number' ? `exits ${code}` : 'does not run'}`;
  }
}

async function isReady(node: string): Promise<boolean> {
  try {
    const url = `http://127.0.0.1:${portsOf(node).http}/ready`;
    const response = await fetch(url, { signal: AbortSignal.timeout(2000) });
    await response.body?.cancel();
    return response.ok;
  } catch {
    return false;
  }
}
