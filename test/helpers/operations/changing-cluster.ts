import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inProcessRunner, type JobRunner } from '../../../src/engine/runtime/jobs.js';
import { fileStem } from '../../../src/format/layout/names.js';
import { diagnose } from '../../../src/operations/diagnose/diagnose.js';
import type { Diagnosis } from '../../../src/operations/diagnose/diagnosis.js';
import { diagnoseHosts } from '../../../src/operations/hosts/diagnose-hosts.js';
import { RECORD_BYTES, recordsOf } from '../cli/small-cluster.js';
import { tempDirectory } from '../disk/temp.js';
import { noop, numbered } from '../raft/encoder.js';
import { CREATE, VOLUMES, nodeName, register, seal, writeMember } from '../raft/volumes.js';
import { MemoryHosts, quietDisk } from '../remote/memory-hosts.js';

export type Access = 'log directories' | 'agents';
export type MetadataSource = 'a metadata file' | 'the Raft state';

/**
 * Three volumes with offsets 0 to 9 in the sealed orders-r0-s0 and 10 to 19 in the active
 * orders-r0-s1. The primary is n1. No process is visible.
 */
export class ChangingCluster {
  readonly #directory = tempDirectory();
  readonly #access: Access;
  readonly #source: MetadataSource;

  constructor(access: Access, source: MetadataSource = 'a metadata file') {
    this.#access = access;
    this.#source = source;
    this.write('r0-s0', 0, [10, 10, 10]);
    this.write('r0-s1', 10, [20, 20, 20]);
    const replicas = { primary: nodeName('n1'), replica_set: VOLUMES.map(nodeName) };
    const segments = [
      { seq: 0, state: 'sealed', start_offset: 0, length: 10, byte_size: 10 * RECORD_BYTES },
      { seq: 1, state: 'active', start_offset: 10, length: null, byte_size: null },
    ].map((entry) => ({ ...entry, ...replicas }));
    const topic = { name: 'orders', ranges: [{ seq: 0, segments }] };
    writeFileSync(join(this.#directory, 'metadata.json'), JSON.stringify(topic));
    this.commit();
  }

  /** Writes the copies of n1, n2 and n3 up to these end offsets. `null` removes a copy. */
  write(segment: string, start: number, ends: readonly (number | null)[]): void {
    for (const [at, end] of ends.entries()) {
      const volume = `n${at + 1}`;
      rmSync(this.#copy(volume, segment), { recursive: true, force: true });
      if (end !== null) this.writeLog(volume, segment, start, recordsOf(start, end));
    }
  }

  writeLog(volume: string, segment: string, start: number, bytes: Buffer): void {
    this.writeFile(volume, segment, `${fileStem(BigInt(start))}.log`, bytes);
  }

  writeFile(volume: string, segment: string, name: string, bytes: Buffer | string = ''): void {
    mkdirSync(this.#copy(volume, segment), { recursive: true });
    writeFileSync(join(this.#copy(volume, segment), name), bytes);
  }

  /** Writes the Raft log: the initial state, followed by `commands`. */
  commit(...commands: Buffer[]): void {
    if (this.#source !== 'the Raft state') return;
    const initial = [CREATE, register(0, 0), seal(0, 10, 10 * RECORD_BYTES), register(1, 10)];
    for (const volume of VOLUMES) {
      const member = writeMember(volume, numbered([noop(12), ...initial, ...commands]));
      cpSync(member, this.#raft(volume), { recursive: true });
    }
  }

  /** Diagnoses with `running`. Calls `change` once, after the first reading of every copy. */
  async diagnose(change: () => void = () => undefined): Promise<Diagnosis> {
    const roots = new Map(VOLUMES.map((one) => [nodeName(one), join(this.#directory, one, 'log')]));
    const usesFile = this.#source === 'a metadata file';
    const hosts = new MemoryHosts(roots, usesFile ? [join(this.#directory, 'metadata.json')] : []);
    if (this.#access === 'agents') {
      hosts.toHost = (chunk, exchange) => {
        if (exchange === hosts.exchanges[VOLUMES.length] && exchange.sent.length === 0) change();
        return chunk;
      };
      return hosts.command((controller) =>
        diagnoseHosts(controller, { ...hosts.cluster, running: true }),
      );
    }
    const metadata = usesFile ? hosts.metadata : VOLUMES.map((volume) => this.#raft(volume));
    const request = { nodes: hosts.cluster.nodes, metadata, ignoreFormat: false, running: true };
    const runner = inProcessRunner(quietDisk);
    let passes = 0;
    const changingRunner: JobRunner = {
      ...runner,
      run: async function* (kind, jobs) {
        yield* runner.run(kind, jobs);
        if (passes++ === 0) change();
      },
    };
    return diagnose(quietDisk, request, changingRunner);
  }

  #copy(volume: string, segment: string): string {
    return join(this.#directory, volume, 'log', `orders-${segment}`);
  }

  #raft(volume: string): string {
    return join(this.#directory, volume, 'ra', nodeName(volume));
  }
}
