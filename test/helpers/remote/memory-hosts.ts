import { PassThrough } from 'node:stream';
import { join } from 'node:path';
import { itemAt } from '../../../src/basics/lists.js';
import type { HostAccess } from '../../../src/control-plane/cluster-file.js';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import type { Connection } from '../../../src/network/connection.js';
import type { PlanChoices } from '../../../src/policy/plan/plan.js';
import { serve } from '../../../src/remote/agent/serve.js';
import type { PlanRunRequest } from '../../../src/operations/apply/check-hosts.js';
import { createPlan, type PlanRequest } from '../../../src/operations/plan/create-plan.js';
import { readPlanFile } from '../../../src/operations/plan/plan-file.js';
import { runPlan } from '../../../src/operations/apply/run-plan.js';
import type { Controller } from '../../../src/remote/transport/host.js';
import { PROCEDURES } from '../../../src/operations/hosts/procedures.js';
import { CrashError } from '../disk/faulty-disk.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { tempDirectory } from '../disk/temp.js';
import { readTree } from '../disk/tree.js';

export const NO_CHOICES: PlanChoices = { prefer: [], fillLost: [], trustMetadata: [] };

/** One request to an agent, with the bytes that crossed the connection. */
export interface Exchange {
  readonly node: string;
  kind: string;
  readonly sent: Buffer[];
  readonly received: Buffer[];
}

/** Alters a chunk in transit. Returning `null` drops the connection. */
type Tamper = (chunk: Buffer, exchange: Exchange) => Buffer | null;

export const quietDisk = overlay(withoutProcesses(nodeDisk), { copyAccessList: () => undefined });

/** A cluster whose agents run in this process, behind the real wire protocol. */
export class MemoryHosts {
  readonly exchanges: Exchange[] = [];
  readonly notes: string[] = [];
  /** The controller's own directory. */
  readonly workplace = tempDirectory();
  readonly planPath = join(this.workplace, 'plan.json');
  readonly roots: ReadonlyMap<string, string>;
  metadata: readonly string[];
  /** By node. */
  disks = new Map<string, Disk>();
  controllerDisk = quietDisk;
  toHost: Tamper = (chunk) => chunk;
  fromHost: Tamper = (chunk) => chunk;

  constructor(roots: ReadonlyMap<string, string>, metadata: readonly string[] = []) {
    this.roots = roots;
    this.metadata = metadata;
  }

  get controller(): Controller {
    return {
      disk: this.controllerDisk,
      connect: (argv) => this.#connect(itemAt(argv, 0)),
      version: '1.0.0',
      jobs: 1,
      parallel: 8,
      timeoutSeconds: 60,
      onInterrupt: () => () => undefined,
      progress: undefined,
      note: (text) => this.notes.push(text),
    };
  }

  get cluster() {
    const access = (node: string): HostAccess => ({
      exec: [node],
      program: 'malachi',
      raDir: null,
    });
    return {
      nodes: [...this.roots].map(([node, root]) => ({ node, root })),
      hosts: new Map([...this.roots.keys()].map((node) => [node, access(node)])),
      metadata: this.metadata,
      hasExplicitMetadata: false,
      ignoreFormat: false,
      inputs: [{ flag: '--node', cluster: 'cluster.json' }],
    };
  }

  plan(choices: Partial<PlanChoices> = {}, options: Partial<PlanRequest> = {}) {
    const request = { out: this.planPath, stagingBytes: 2 ** 30, ...options };
    return createPlan(this.controller, {
      ...this.cluster,
      ...request,
      choices: { ...NO_CHOICES, ...choices },
    });
  }

  run(goal: 'apply' | 'undo', options: Partial<PlanRunRequest> = {}) {
    return runPlan(this.controller, this.request(goal, options));
  }

  request(goal: 'apply' | 'undo', options: Partial<PlanRunRequest> = {}): PlanRunRequest {
    const path = options.path ?? this.planPath;
    return {
      ...this.cluster,
      goal,
      path,
      plan: readPlanFile(nodeDisk, path),
      apply: true,
      quarantine: { local: join(this.workplace, 'quarantine'), remote: 'malachi-quarantine' },
      confirmedVolumes: [],
      assumeUnused: false,
      ...options,
    };
  }

  /** Everything on the hosts' volumes, including their quarantines. */
  volumes(): Map<string, string>[] {
    return [...this.roots.values()].map((root) => readTree(join(root, '..')));
  }

  logDirectories(): Map<string, string>[] {
    return [...this.roots.values()].map((root) => readTree(root));
  }

  #connect(node: string): Connection {
    const exchange: Exchange = { node, kind: '', sent: [], received: [] };
    this.exchanges.push(exchange);
    const [input, output] = [new PassThrough(), new PassThrough()];
    const drop = (): void => {
      input.end();
      output.end();
    };
    const pass = (stream: PassThrough, log: Buffer[], tamper: Tamper, chunk: Uint8Array): void => {
      if (stream.writableEnded) return;
      const bytes = tamper(Buffer.from(chunk), exchange);
      if (!bytes) return drop();
      log.push(bytes);
      stream.write(bytes);
    };
    const agent = serve({
      disk: this.disks.get(node) ?? quietDisk,
      version: '1.0.0',
      jobs: 1,
      onInterrupt: () => () => undefined,
      loadProcedures: () => Promise.resolve(PROCEDURES),
      input,
      output: {
        readerGone: false,
        result: (bytes) => Promise.resolve(pass(output, exchange.received, this.fromHost, bytes)),
      },
    })
      .catch((error: unknown) => {
        if (!(error instanceof CrashError) && !input.writableEnded) throw error;
      })
      .finally(drop);
    const sendAll = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const chunk of chunks) {
        exchange.kind ||= String(/"kind":"(\w+)"/.exec(Buffer.from(chunk).toString())?.[1]);
        pass(input, exchange.sent, this.toHost, chunk);
      }
    };
    let sending = Promise.resolve();
    return {
      send: (chunks) => {
        sending = sendAll(chunks);
        sending.catch(() => input.end());
      },
      output: () => output,
      kill: drop,
      close: async () => {
        drop();
        await agent;
        await sending;
        return { status: 255, signal: null, stderr: '', timedOut: false, startError: null };
      },
    };
  }
}

export function hostsOf(cluster: { roots: ReadonlyMap<string, string>; directory: string }) {
  return new MemoryHosts(cluster.roots, [join(cluster.directory, 'metadata.json')]);
}
