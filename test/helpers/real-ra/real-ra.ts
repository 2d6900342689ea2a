/* Boots the `ra` library of a RabbitMQ installation on copies of Raft directories. */
import { execFileSync, spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

/** The prefix of an installation with `bin/erl` and `lib/rabbitmq/plugins`. */
export const RABBITMQ_PREFIX = process.env['RABBITMQ_PREFIX'];

const PROBE = fileURLToPath(new URL('ra_probe.erl', import.meta.url));

export interface NodeReport<Member> {
  /** Why `ra` itself did not start. */
  readonly error?: string;
  /** By group. */
  readonly members?: Readonly<Record<string, Member | { readonly error: string }>>;
}

export interface BootReport {
  /** By node: what each member recovered from its own disk. */
  readonly alone: Readonly<Record<string, NodeReport<{ readonly lastIndex: number }>>>;
  /** By node: the commands that each member applied with its peers. Empty if a member failed. */
  readonly joined: Readonly<
    Record<string, NodeReport<{ readonly commands: number; readonly digest: string }>>
  >;
}

class Probe {
  readonly #process: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string, undefined>;
  readonly ready: Promise<{ port: number }>;

  constructor(prefix: string, home: string, node: string, cookie: string) {
    const plugins = join(prefix, 'lib/rabbitmq/plugins');
    const libraries = readdirSync(plugins)
      .filter((name) => /^(ra|aten|seshat|gen_batch_server)-/.test(name))
      .map((name) => join(plugins, name, 'ebin'));
    const distribution = [
      ...[node.includes('.') ? '-name' : '-sname', node, '-setcookie', cookie],
      ...['-start_epmd', 'false', '-epmd_module', 'ra_probe'],
      ...['-kernel', 'inet_dist_use_interface', '{127,0,0,1}'],
      ...['-kernel', 'connect_all', 'false'],
    ];
    const options = [
      ...['-noshell', '+S', '1', '+sbwt', 'none', '+sbwtdcpu', 'none', '+sbwtdio', 'none'],
      ...(node === 'nonode@nohost' ? [] : distribution),
      ...['-pa', home, ...libraries, '-s', 'ra_probe', 'serve'],
    ];
    this.#process = spawn(join(prefix, 'bin/erl'), options, {
      cwd: home,
      env: envOf(prefix, home),
    });
    this.#lines = createInterface({ input: this.#process.stdout })[Symbol.asyncIterator]();
    this.ready = this.#answer();
  }

  ask<Answer>(request: object): Promise<Answer> {
    this.#process.stdin.write(`${JSON.stringify(request)}\n`);
    return this.#answer();
  }

  kill(): void {
    this.#process.kill('SIGKILL');
  }

  async #answer<Answer>(): Promise<Answer> {
    const noise: string[] = [];
    for (;;) {
      const { value: line } = await this.#lines.next();
      if (line === undefined) throw new Error(`Erlang exited: ${noise.join('\n')}`);
      if (line.startsWith('probe ')) return JSON.parse(line.slice(6)) as Answer;
      noise.push(line);
    }
  }
}

function envOf(prefix: string, home: string): NodeJS.ProcessEnv {
  return { PATH: `${prefix}/bin:/usr/bin:/bin`, HOME: home, LANG: 'C.UTF-8' };
}

export function hasFailed({ error, members = {} }: NodeReport<object>): boolean {
  return error !== undefined || Object.values(members).some((member) => 'error' in member);
}

/** Keeps one Erlang process per node name. They listen on the loopback interface only. */
export class RealRa {
  readonly #prefix: string;
  readonly #home = mkdtempSync(join(tmpdir(), 'real-ra-'));
  readonly #cookie = randomUUID();
  readonly #probes = new Map<string, Probe>();

  constructor(prefix: string) {
    this.#prefix = prefix;
    const env = envOf(prefix, this.#home);
    execFileSync(join(prefix, 'bin/erlc'), ['-o', this.#home, PROBE], { env });
  }

  /** @param directories the `ra/<node>` directories of the nodes to start. They are not changed. */
  async boot(directories: readonly string[], joins = true): Promise<BootReport> {
    const copy = mkdtempSync(join(this.#home, 'ra-'));
    for (const directory of directories)
      cpSync(directory, join(copy, basename(directory)), { recursive: true });
    const nodes = directories.map((directory) => basename(directory));
    const onEach = async <T>(action: (probe: Probe) => Promise<T>): Promise<Record<string, T>> =>
      Object.fromEntries(
        await Promise.all(
          nodes.map(async (node) => [node, await action(this.#probe(node))] as const),
        ),
      );
    const ports = await onEach(async (probe) => (await probe.ready).port);
    const alone: BootReport['alone'] = await onEach((probe) => probe.ask({ boot: copy }));
    const isBooted = !Object.values(alone).some(hasFailed);
    const joined: BootReport['joined'] =
      joins && isBooted ? await onEach((probe) => probe.ask({ join: ports })) : {};
    // A failed boot can leave tables open, which would affect the next one.
    if (isBooted) await onEach((probe) => probe.ask({ stop: true }));
    else for (const node of nodes) this.#discard(node);
    rmSync(copy, { recursive: true, maxRetries: 5 });
    return { alone, joined };
  }

  close(): void {
    for (const node of this.#probes.keys()) this.#discard(node);
    rmSync(this.#home, { recursive: true, maxRetries: 5 });
  }

  #probe(node: string): Probe {
    const probe = this.#probes.get(node) ?? new Probe(this.#prefix, this.#home, node, this.#cookie);
    this.#probes.set(node, probe);
    return probe;
  }

  #discard(node: string): void {
    this.#probes.get(node)?.kill();
    this.#probes.delete(node);
  }
}
