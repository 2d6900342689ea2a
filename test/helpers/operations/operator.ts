/* An operator who does what each diagnosis says, and nodes that do what the operator is told to wait for. */
import { cpSync, existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { serialize } from 'node:v8';
import { expect } from 'vitest';
import { bareEnvironment } from '../cli/cli.js';
import { schemaViolations } from '../cli/schema.js';
import { suggestedCommands } from '../cli/shell.js';
import { Standby } from '../cli/standby.js';
import { readTree } from '../disk/tree.js';
import { FRAME_BYTES } from '../gate/metadata.js';
import { logPath, type Site } from '../gate/site.js';
import { copyLongestRaftLog } from '../raft/catch-up.js';
import { seal } from '../raft/volumes.js';
import { holdOpen, installPrograms, start, withPrograms } from './running-nodes.js';
import { ACTIVE, OLDEST, SEALED, ServingCluster } from './serving-cluster.js';
import { IS_FULL } from '../selection.js';

export const PLACES = ['local', 'remote'] as const;
export type Place = (typeof PLACES)[number];

interface Step {
  readonly kind: string;
  readonly what: string;
  readonly nodes: readonly string[];
  readonly commands: readonly string[];
}

interface Advice {
  readonly steps: readonly Step[];
  readonly next: readonly { readonly command: string; readonly data_loss: boolean }[];
}

interface Diagnosis extends Advice {
  readonly status: number | null;
  readonly text: string;
  readonly summary: { readonly is_healthy: boolean };
  readonly segments: readonly {
    readonly segment: string;
    readonly control: { readonly state: string } | null;
    readonly copies: readonly { readonly node: string; readonly need: string }[];
  }[];
}

const MAX_COMMANDS = 12;
const PLAIN = /^malachi [\w@=:./ -]+$/;
const DIAGNOSIS = /^(?:(.*)(?: &&|;) )?(malachi diagnose [^&;]*)$/;

const PRELOAD = fileURLToPath(new URL('all-nodes.cjs', import.meta.url));
const standby = new Standby({
  ...bareEnvironment,
  NODE_OPTIONS: `--require ${JSON.stringify(PRELOAD)}`,
});

const withoutTimes = (text: string): string => text.replaceAll(/\d{8}T[\d.]+Z/g, 'TIME');
const hostOf = (node: string): string => node.replace(/.*@/, '');

export class Operator {
  /** What has happened, in order, such as `stop n3`, `settle` or `refill n3`. */
  readonly events: string[] = [];
  readonly diagnoses: Diagnosis[] = [];
  /** Gives each command and agent a process while `#needsShell` holds. Only those notice a failed `ssh` or a change of user. */
  usesShell = false;
  /** The hosts that hang until they are stopped. Any other node that is behind has just started. */
  hung: readonly string[] = [];
  readonly #site: Site;
  readonly #place: Place;
  readonly #running = new Map<string, () => Promise<unknown>>();

  constructor(site: Site, place: Place, running: readonly string[]) {
    this.#site = site;
    this.#place = place;
    installPrograms(site);
    for (const host of running) this.#boot(host);
  }

  get running(): string[] {
    return [...this.#running.keys()].sort();
  }

  #targets(hosts: readonly string[]): string[] {
    return hosts.map(
      (host) => `${this.#place === 'remote' ? `${host}:` : ''}${this.#site.at(`v/${host}`)}`,
    );
  }

  /** Checks a diagnosis of `hosts` without following it. */
  diagnoseOnce(hosts: readonly string[]): Diagnosis {
    return this.#diagnose(`malachi diagnose ${this.#targets(hosts).join(' ')}`);
  }

  /** Diagnoses `hosts`, and follows the advice until there is none. */
  async follow(hosts: readonly string[], flags = ''): Promise<void> {
    const first = `malachi diagnose ${this.#targets(hosts).join(' ')} ${flags}`.trim();
    let line: string | undefined = first;
    for (let count = 0; line !== undefined; count++) {
      expect(count, `the advice does not end: ${this.events.join(', ')}`).toBeLessThan(
        MAX_COMMANDS,
      );
      const parts: readonly (string | undefined)[] = DIAGNOSIS.exec(line) ?? [line, line];
      const [, changes, diagnosis] = parts;
      const text: string = changes ? this.#change(changes, line.includes('&&')) : '';
      line = diagnosis
        ? await this.#obey(diagnosis)
        : (lastDiagnosisIn(text) ?? this.#afterApply(text, first));
    }
  }

  /** Once the operator has reached the host or gained privileges, only a full run stays in the shell. */
  #needsShell(line: string): boolean {
    const isRoot = this.#place === 'local' ? this.events.includes('sudo') : line.includes('--sudo');
    const hasReached = this.events.some((event) => event.startsWith('reach'));
    return this.usesShell && (IS_FULL || !(isRoot || hasReached));
  }

  #run(line: string) {
    // That command would connect to a server.
    expect(line).not.toContain('--url');
    const files = () => this.running.map((host) => readTree(this.#site.at(`v/${host}`)));
    const before = files();
    const result =
      PLAIN.test(line) && !this.#needsShell(line)
        ? standby.run(line.split(' ').slice(1), this.#site.cwd)
        : withPrograms(this.#site, line);
    expect(files(), `${line} changed a running node's files`).toEqual(before);
    return result;
  }

  /** @param isChained `&&` follows, so any other exit code than 0 would skip the rest of the printed line. */
  #change(line: string, isChained = false): string {
    const { status, stdout, stderr } = this.#run(line);
    const hasSkipped = !isChained && stdout.includes('Skipped the blank space');
    expect(hasSkipped ? [0, 1] : [0], `${line}\n${stdout}${stderr}`).toContain(status);
    this.events.push(...new Set(line.match(/\b(mv|settle|reindex|apply)(?= )(?<!--apply)/g)));
    return stdout;
  }

  /** `apply` prints no further diagnosis, so the operator repeats the first. */
  #afterApply(text: string, first: string): string {
    expect(text).toMatch(/If the nodes are stopped[^.]*,\sstart /);
    this.#start(readdirSync(this.#site.at('v')));
    return first.replace(/ --plan-out \S+/, '');
  }

  #diagnose(line: string): Diagnosis {
    const { stdout: text, status, stderr } = this.#run(line);
    const json = this.#run(`${line} --json`);
    expect(json.status, stderr).toBe(status);
    expect(schemaViolations(json.stdout)).toEqual([]);
    const diagnosis = { ...(JSON.parse(json.stdout) as Diagnosis), status, text };
    this.diagnoses.push(diagnosis);
    expectOneScreen(text);
    for (const { command } of diagnosis.next)
      expect.soft(withoutTimes(text)).toContain(withoutTimes(command));
    if (text.startsWith('Do not start or stop a node yet'))
      expect.soft(text).not.toContain('with the nodes stopped');
    if (line.includes('--plan-out')) {
      if (this.#running.size > 0) expect(readdirSync(this.#site.cwd).join()).not.toContain('plan');
      return diagnosis;
    }
    expect.soft(status === 0, text).toBe(diagnosis.summary.is_healthy);
    if (!this.usesShell && this.diagnoses.length === 1) this.#expectSameAdvice(line, diagnosis);
    return diagnosis;
  }

  /** Compares the reports and the library with the command. */
  #expectSameAdvice(line: string, diagnosis: Diagnosis): void {
    const report = line.replace('diagnose', 'report');
    const options = {
      targets: line.split(' ').filter((word) => word.includes('/')),
      running: line.includes('--running'),
      metadata: line.match(/(?<=--metadata )\S+/g) ?? [],
      without: line.match(/(?<=--without )\S+/g) ?? [],
    };
    const library = standby.run(
      ['library', 'diagnose', serialize([options]).toString('base64')],
      this.#site.cwd,
    );
    for (const [name, { stdout }] of Object.entries({
      library,
      report: this.#run(`${report} --json`),
    }))
      expect.soft(adviceOf(JSON.parse(stdout) as Advice), name).toEqual(adviceOf(diagnosis));
    const markdown = this.#run(`${report} --format markdown`).stdout;
    expect.soft(markdown).toContain(`## ${diagnosis.text.split(/\.\s/)[0]}`);
    for (const { command } of diagnosis.next)
      expect.soft(withoutTimes(markdown)).toContain(withoutTimes(command));
  }

  /** Takes the manual steps of a diagnosis, and returns the next command line. */
  async #obey(line: string): Promise<string | undefined> {
    const diagnosis = this.#diagnose(line);
    const {
      steps,
      next: [next],
      text,
    } = diagnosis;
    const behind = /^Check [^.]*/.exec(text)?.[0].match(/(?<=@)\w+/g);
    if (behind) {
      await this.#revive(behind);
      return lastDiagnosisIn(text);
    }
    const stop = steps.find(({ kind }) => kind === 'stop');
    if (stop) {
      expect.soft(text).toMatch(/^.*\bstop (only|all) /i);
      await this.#stop(stop.nodes.map(hostOf));
    }
    if (steps.some(({ kind }) => kind === 'look')) this.#reconnect();
    if (this.#place === 'local' && /run malachi as root/i.test(text)) {
      this.events.push('sudo');
      // The operator stays in a root shell.
      installPrograms(this.#site);
      return line;
    }
    if (next) {
      if (next.data_loss) this.events.push('accept a loss');
      if (next.command.includes('--sudo') && !line.includes('--sudo')) this.events.push('sudo');
      return next.command;
    }
    const last = lastDiagnosisIn(text);
    if (text.startsWith('Nothing to do')) return undefined;
    if (/^Wait for .* to catch up/.test(text)) return this.#refill(diagnosis) ? last : undefined;
    if (text.startsWith('Wait: ') && !(this.#site instanceof ServingCluster)) {
      // No seal can be added to a real Raft log, so the wait times out.
      expect(text.replaceAll(/\s+/g, ' ')).toContain(
        'stop all nodes together and diagnose with --plan-out',
      );
      await this.#stop(this.running);
      return `${line} --plan-out plan.json`;
    }
    // A diagnosis without findings has no steps, so only its text says what to start.
    const named = steps.length === 0 && /^Start [^.]*/m.exec(text)?.[0].match(/(?<=@)\w+/g);
    if (named) this.#start(named);
    for (const step of steps) this.#take(step);
    if (named && !last) return line;
    return last;
  }

  #take({ kind, nodes, commands }: Step): void {
    if (kind === 'start') this.#start(nodes.map(hostOf));
    // There is no server to fetch the metadata from.
    else if (kind === 'retake') this.#site.writeMetadata([OLDEST, SEALED, ACTIVE]);
    else if (kind === 'seal') this.#failOver();
    else if (kind !== 'diagnose' && kind !== 'check')
      for (const line of commands) this.#change(line);
  }

  async #stop(hosts: readonly string[]): Promise<void> {
    this.events.push(`stop ${hosts.join(' ')}`);
    for (const host of hosts) {
      await this.#running.get(host)?.();
      this.#running.delete(host);
      this.hung = this.hung.filter((one) => one !== host);
    }
  }

  async #revive(hosts: readonly string[]): Promise<void> {
    for (const host of hosts) {
      if (this.hung.includes(host)) await this.#stop([host]);
      else {
        // The stand-in for the node must hold the new WAL.
        await this.#running.get(host)?.();
        this.#catchUp(host);
        this.#boot(host);
        this.events.push(`catch up ${host}`);
      }
    }
  }

  /** The leader sends the Raft log to a node that lags. */
  #catchUp(host: string): void {
    if (this.#site instanceof ServingCluster) this.#site.commit([], [host]);
    else copyLongestRaftLog(this.#site, host);
  }

  #start(hosts: readonly string[]): void {
    const stopped = hosts.filter((host) => !this.#running.has(host));
    this.events.push(`start ${stopped.join(' ')}`);
    for (const host of stopped) {
      if (this.#hasRaft(host)) this.#catchUp(host);
      this.#boot(host);
    }
  }

  #hasRaft(host: string): boolean {
    return existsSync(this.#site.at(this.#site.raDir(host)));
  }

  #boot(host: string): void {
    const site = this.#site;
    const stop = this.#hasRaft(host)
      ? start(site, [host])
      : holdOpen(site, [site.at(logPath(host, ACTIVE))]);
    this.#running.set(host, stop);
  }

  #reconnect(): void {
    for (const name of readdirSync(this.#site.cwd).filter((one) => one.endsWith('.down'))) {
      this.#site.remove(name);
      this.events.push(`reach ${name.replace('.down', '')}`);
    }
  }

  /** Seals the active segment at the end of the longest running copy. */
  #failOver(): void {
    const site = this.#site;
    if (!(site instanceof ServingCluster)) throw new Error('cannot add a seal to a real Raft log');
    const bytes = Math.max(...this.running.map((host) => site.read(logPath(host, ACTIVE)).length));
    site.fence(this.running, ACTIVE);
    site.commit([seal(ACTIVE.seq, bytes / FRAME_BYTES, bytes)], this.running);
    this.events.push('seal');
  }

  /** Completes the short sealed copies, and returns whether there were any. The topics are idle, so active copies stay short. */
  #refill({ segments }: Diagnosis): boolean {
    const hosts = new Set<string>();
    for (const { segment, control, copies } of segments) {
      const pathOf = (node: string) => this.#site.at(`v/${hostOf(node)}/log/${segment}`);
      const live = copies.filter(({ node }) => this.#running.has(hostOf(node)));
      const source = live.find(({ need }) => need === 'nothing');
      if (control?.state !== 'sealed' || !source) continue;
      for (const { node } of live.filter(({ need }) => need === 'backfill')) {
        const [from, to] = [pathOf(source.node), pathOf(node)];
        // The server only appends, so it corrects no record.
        expect(storedIn(from).startsWith(storedIn(to)), `${to} has diverged`).toBe(true);
        rmSync(to, { recursive: true, force: true });
        cpSync(from, to, { recursive: true });
        hosts.add(hostOf(node));
      }
    }
    if (hosts.size > 0) this.events.push(`refill ${[...hosts].sort().join(' ')}`);
    return hosts.size > 0;
  }
}

/** The contents of all log files below a directory, as Latin-1. */
export function storedIn(directory: string): string {
  if (!existsSync(directory)) return '';
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => /^([^/.]+\/)?\d+\.log$/.test(path))
    .sort()
    .map((path) => readFileSync(join(directory, path), 'latin1'))
    .join('');
}

function lastDiagnosisIn(text: string): string | undefined {
  return suggestedCommands(text).findLast((line) => DIAGNOSIS.test(line));
}

function adviceOf({ steps, next }: Advice) {
  return {
    steps: steps.map(({ kind, nodes, what }) => ({ kind, nodes, what })),
    next: next.map(({ command }) => withoutTimes(command)),
  };
}

/** A command counts as one line, because its length depends on the temporary directory. */
function expectOneScreen(text: string): void {
  const rows = text
    .trimEnd()
    .split('\n')
    .map((line) =>
      /^ +(malachi|ssh|mkdir|mv|cp|test|sh) /.test(line)
        ? 1
        : Math.max(1, Math.ceil(line.length / 80)),
    );
  expect
    .soft(
      rows.reduce((sum, count) => sum + count),
      text,
    )
    .toBeLessThanOrEqual(24);
}
