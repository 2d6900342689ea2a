/* A directory with the volumes of a small cluster, in which commands and library calls run. */
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { serialize } from 'node:v8';
import type * as library from '../../../src/index.js';
import { bareEnvironment, malachiInNewProcess } from '../cli/cli.js';
import { requireOwnServer } from '../cli/own-server.js';
import { Standby, type CliResult } from '../cli/standby.js';
import { logName } from '../clusters/log-files.js';
import { tempDirectory } from '../disk/temp.js';
import { GROUP, metadataText, nameOf, nodeOf, raftFiles, type Segment } from './metadata.js';

const PRELOAD = fileURLToPath(new URL('preload.cjs', import.meta.url));
const ENVIRONMENT = { ...bareEnvironment, NODE_OPTIONS: `--require ${JSON.stringify(PRELOAD)}` };

export const HOSTS: readonly string[] = ['n1', 'n2', 'n3'];
export const LOCAL = '--cluster local.json';
export const REMOTE = '--cluster remote.json';
export const METADATA = '--metadata metadata.json';
export const QUARANTINE = 'malachi-quarantine';

type Library = typeof library;
type Arguments = {
  [
    Name in
      'planOverrun' | 'settle' | 'diagnose' | 'repair' | 'createPlan' | 'applyPlan' | 'restorePlan'
  ]: Parameters<Library[Name]>;
} & { sealAtSteps: [library.CopyToSeal, library.SealOptions] };

/** The options by which an operator confirms a change, with their names in the library. */
const CONFIRMATIONS = { '--yes': 'yes', '--assume-stopped': 'assumeStopped' } as const;

export type Confirmation = keyof typeof CONFIRMATIONS;

let standby: Standby | null = null;

/** Runs the CLI in a reused process. Its agents run in that process too, behind the real protocol. */
export function runInOneProcess(
  words: readonly string[],
  cwd: string,
  variables: Readonly<Record<string, string>> = {},
): CliResult {
  requireOwnServer(words);
  standby ??= new Standby(ENVIRONMENT);
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
  return standby.run([...assignments, ...words], cwd);
}

/** The volume of host `n1` is `v/n1`. `local.json` and `remote.json` are cluster files. */
export class Site {
  readonly cwd = tempDirectory();
  readonly hosts: readonly string[];
  /** Whether the Raft directories are in `raft/`, and not on the volumes. */
  readonly hasRaftElsewhere: boolean;
  /** The environment variables of the following commands. */
  readonly variables: Record<string, string> = {};
  /** Added to the following commands and library calls, if they apply a change. */
  confirmations: readonly Confirmation[] = [];
  /** Of the Raft state that `writeRaft` writes, if not the default. */
  machineVersion?: number;
  #named: { readonly parent: string; readonly hosts: readonly string[] };
  readonly #timesBeforeRot: Record<string, string[]> = {};

  constructor(hosts = HOSTS, hasRaftElsewhere = false) {
    this.hosts = hosts;
    this.hasRaftElsewhere = hasRaftElsewhere;
    for (const host of hosts) {
      this.write(`v/${host}/log/malachi.format`, 'format=1\nwritten_by=0.22.0\nrequires=0.12.0\n');
      this.write(`v/${host}/log/malachi.cluster`, `cluster=${GROUP}\n`);
    }
    this.#named = { parent: 'v', hosts };
    this.#writeClusterFiles();
  }

  /** Makes the cluster files, the nodes and the targets name only these volumes of `parent`. */
  nameVolumes(parent: string, hosts = this.hosts): void {
    this.#named = { parent, hosts };
    this.#writeClusterFiles();
  }

  #writeClusterFiles(): void {
    const { nodes, remoteHosts, raDirs, hasRaftElsewhere } = this;
    this.write(
      'local.json',
      JSON.stringify({ nodes, ...(hasRaftElsewhere && { ra_dirs: raDirs }) }),
    );
    this.write('remote.json', JSON.stringify({ nodes, hosts: remoteHosts }));
  }

  get nodes(): Record<string, string> {
    const { parent, hosts } = this.#named;
    return Object.fromEntries(
      hosts.map((host) => [nodeOf(host), this.at(`${parent}/${host}/log`)]),
    );
  }

  /** The log directory of the first volume that is named. */
  get firstLog(): string {
    const { parent, hosts } = this.#named;
    return `${parent}/${String(hosts[0])}/log`;
  }

  get nodeOptions(): string {
    return Object.entries(this.nodes)
      .map(([node, log]) => `--node ${node}=${log}`)
      .join(' ');
  }

  get remoteHosts(): Record<string, library.RemoteHost> {
    const access = (ssh: string) =>
      this.hasRaftElsewhere ? { ssh, ra_dir: this.at(this.raDir(ssh)) } : { ssh };
    return Object.fromEntries(this.#named.hosts.map((host) => [nodeOf(host), access(host)]));
  }

  get raDirs(): string[] {
    return this.hosts.map((host) => this.at(this.raDir(host)));
  }

  /** The volumes as operands. Their parent stands for all of them. */
  get localTargets(): string {
    const { parent, hosts } = this.#named;
    if (hosts.length === this.hosts.length) return parent;
    return hosts.map((host) => `${parent}/${host}`).join(' ');
  }

  /** The volumes as `HOST:PATH` operands. */
  get remoteTargets(): string {
    const { parent, hosts } = this.#named;
    return hosts.map((host) => `${host}:${this.at(`${parent}/${host}`)}`).join(' ');
  }

  at(path: string): string {
    return join(this.cwd, path);
  }

  raDir(host: string): string {
    return this.hasRaftElsewhere ? `raft/${host}` : `v/${host}/ra`;
  }

  read(path: string): Buffer {
    return readFileSync(this.at(path));
  }

  write(path: string, contents: string | Uint8Array): void {
    mkdirSync(dirname(this.at(path)), { recursive: true });
    writeFileSync(this.at(path), contents);
  }

  /** Overwrites a part of a file as rot does: the following commands see the file's earlier times. */
  rot(path: string, from: number, to: number): void {
    const stat = () => statSync(this.at(path), { bigint: true });
    const before = stat();
    this.write(path, this.read(path).fill('X', from, to));

    const times = [before.mtimeNs, before.ctimeNs].map(String);
    this.#timesBeforeRot[`${before.ino} ${stat().ctimeNs}`] =
      this.#timesBeforeRot[`${before.ino} ${before.ctimeNs}`] ?? times;
    this.variables['SILENT_ROT'] = JSON.stringify(this.#timesBeforeRot);
  }

  move(from: string, to: string): void {
    mkdirSync(dirname(this.at(to)), { recursive: true });
    renameSync(this.at(from), this.at(to));
  }

  remove(path: string): void {
    rmSync(this.at(path), { recursive: true, force: true });
  }

  /** Moves a log directory to another disk, and leaves a symbolic link. */
  linkLog(host: string): void {
    this.move(`v/${host}/log`, `disk/${host}/data`);
    symlinkSync(this.at(`disk/${host}/data`), this.at(`v/${host}/log`));
  }

  writeMetadata(segments: readonly Segment[], isHeld = false): void {
    this.write('metadata.json', metadataText(this.hosts, segments, isHeld));
  }

  /** Writes or replaces the Raft state of these hosts. */
  writeRaft(segments: readonly Segment[], hosts = this.hosts, isHeld = false): void {
    for (const host of hosts) {
      for (const [name, bytes] of raftFiles(
        host,
        this.hosts,
        segments,
        isHeld,
        this.machineVersion,
      ))
        this.write(`${this.raDir(host)}/${nodeOf(host)}/${name}`, bytes);
    }
  }

  /** Runs a command line whose words need no quoting. */
  run(line: string): CliResult {
    const words = line.split(' ');
    if (words.includes('--apply')) words.push(...this.confirmations);
    const result = runInOneProcess(words, this.cwd, this.variables);
    if (result.stderr.includes('internal error')) throw new Error(`${line}: ${result.stderr}`);
    return result;
  }

  /** Runs a printed line that does not start with `malachi`. Its `ssh` runs the remote command here. */
  shell(line: string): string {
    const ssh = 'ssh() { while [ "${1#-}" != "$1" ]; do shift; done; shift; sh -c "$*"; }';
    return execFileSync('sh', ['-c', `${ssh}\n${line}`], { cwd: this.cwd, encoding: 'utf8' });
  }

  /** Calls the library. The result is on stdout, as JSON, and the warnings are on stderr. */
  call<Name extends keyof Arguments>(name: Name, ...args: Arguments[Name]): CliResult {
    const confirmed = Object.fromEntries(
      this.confirmations.map((flag) => [CONFIRMATIONS[flag], true]),
    );
    const complete = args.map((arg) =>
      typeof arg === 'object' && 'apply' in arg ? { ...arg, ...confirmed } : arg,
    );
    return this.run(`library ${name} ${serialize(complete).toString('base64')}`);
  }

  /** Saves the result of `plan-overrun` as `batch.json`. */
  saveBatch(inputs: string): void {
    this.write('batch.json', this.run(`plan-overrun ${inputs} --json`).stdout);
  }

  /** Runs a command, and kills it as soon as it has written this intent marker. */
  interrupt(line: string, marker: string): void {
    const environment = { ...ENVIRONMENT, ...this.variables, KILL_AT_MARKER: marker };
    const ran = malachiInNewProcess(line.split(' '), { cwd: this.cwd, environment });
    if (ran.signal !== 'SIGKILL')
      throw new Error(`${line}: wrote no ${marker} marker: ${ran.stdout}${ran.stderr}`);
  }
}

export const copyPath = (host: string, { seq }: Segment): string =>
  `v/${host}/log/${nameOf({ seq })}`;

export const logPath = (host: string, segment: Segment, suffix = '.log'): string =>
  `${copyPath(host, segment)}/${logName(segment.start, suffix)}`;

export const outputOf = ({ status, stdout, stderr }: CliResult): string =>
  `exit ${status}\n${stdout}${stderr}`;
