/* A directory with the volumes of a small cluster, in which commands and library calls run. */
import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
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

type Library = typeof library;
type Arguments = {
  [
    Name in 'planOverrun' | 'settle' | 'repair' | 'createPlan' | 'applyPlan' | 'restorePlan'
  ]: Parameters<Library[Name]>;
} & { sealAtSteps: [library.CopyToSeal, library.SealOptions] };

let standby: Standby | null = null;

/** Runs the CLI in a reused process. Its agents run in that process too, behind the real protocol. */
export function runInOneProcess(words: readonly string[], cwd: string): CliResult {
  requireOwnServer(words);
  standby ??= new Standby(ENVIRONMENT);
  return standby.run(words, cwd);
}

/** The volume of host `n1` is `v/n1`. `local.json` and `remote.json` are cluster files. */
export class Site {
  readonly cwd = tempDirectory();
  readonly hosts: readonly string[];
  /** Whether the Raft directories are in `raft/`, and not on the volumes. */
  readonly hasRaftElsewhere: boolean;

  constructor(hosts = HOSTS, hasRaftElsewhere = false) {
    this.hosts = hosts;
    this.hasRaftElsewhere = hasRaftElsewhere;
    for (const host of hosts) {
      this.write(`v/${host}/log/malachi.format`, 'format=1\nwritten_by=0.22.0\nrequires=0.12.0\n');
      this.write(`v/${host}/log/malachi.cluster`, `cluster=${GROUP}\n`);
    }
    const { nodes, remoteHosts, raDirs } = this;
    this.write(
      'local.json',
      JSON.stringify({ nodes, ...(hasRaftElsewhere && { ra_dirs: raDirs }) }),
    );
    this.write('remote.json', JSON.stringify({ nodes, hosts: remoteHosts }));
  }

  get nodes(): Record<string, string> {
    return Object.fromEntries(this.hosts.map((host) => [nodeOf(host), this.at(`v/${host}/log`)]));
  }

  get remoteHosts(): Record<string, library.RemoteHost> {
    const access = (ssh: string) =>
      this.hasRaftElsewhere ? { ssh, ra_dir: this.at(this.raDir(ssh)) } : { ssh };
    return Object.fromEntries(this.hosts.map((host) => [nodeOf(host), access(host)]));
  }

  get raDirs(): string[] {
    return this.hosts.map((host) => this.at(this.raDir(host)));
  }

  /** The volumes as `HOST:PATH` operands. */
  get remoteTargets(): string {
    return this.hosts.map((host) => `${host}:${this.at(`v/${host}`)}`).join(' ');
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
      for (const [name, bytes] of raftFiles(host, this.hosts, segments, isHeld))
        this.write(`${this.raDir(host)}/${nodeOf(host)}/${name}`, bytes);
    }
  }

  /** Runs a command line whose words need no quoting. */
  run(line: string): CliResult {
    const result = runInOneProcess(line.split(' '), this.cwd);
    if (result.stderr.includes('internal error')) throw new Error(`${line}: ${result.stderr}`);
    return result;
  }

  /** Calls the library. The result is on stdout, as JSON, and the warnings are on stderr. */
  call<Name extends keyof Arguments>(name: Name, ...args: Arguments[Name]): CliResult {
    return this.run(`library ${name} ${serialize(args).toString('base64')}`);
  }

  /** Saves the result of `plan-overrun` as `batch.json`. */
  saveBatch(inputs: string): void {
    this.write('batch.json', this.run(`plan-overrun ${inputs} --json`).stdout);
  }

  /** Runs a command, and kills it as soon as it has written this intent marker. */
  interrupt(line: string, marker: string): void {
    const environment = { ...ENVIRONMENT, KILL_AT_MARKER: marker };
    const ran = malachiInNewProcess(line.split(' '), { cwd: this.cwd, environment });
    if (ran.signal !== 'SIGKILL')
      throw new Error(`${line}: wrote no ${marker} marker: ${ran.stdout}${ran.stderr}`);
  }
}

export const copyPath = (host: string, { seq }: Segment): string =>
  `v/${host}/log/${nameOf({ seq })}`;

export const logPath = (host: string, segment: Segment, suffix = '.log'): string =>
  `${copyPath(host, segment)}/${logName(segment.start, suffix)}`;
