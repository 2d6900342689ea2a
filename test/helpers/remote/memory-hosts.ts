import { PassThrough } from 'node:stream';
import { join } from 'node:path';
import { itemAt } from '../../../src/basics/lists.js';
import type { HostAccess } from '../../../src/documents/cluster-file.js';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import type { Connection } from '../../../src/network/connection.js';
import type { PlanChoices } from '../../../src/policy/advice/plan/plan.js';
import { serve } from '../../../src/remote/agent/serve.js';
import type { PlanRunRequest } from '../../../src/operations/apply/check-hosts.js';
import { createPlan, type PlanRequest } from '../../../src/operations/plan/create-plan.js';
import { readPlanFile } from '../../../src/operations/plan/plan-file.js';
import { runPlan } from '../../../src/operations/apply/run-plan.js';
import type { Controller } from '../../../src/remote/transport/host.js';
import { procedureNamed } from '../../../src/operations/hosts/procedures.js';
import { AgentPool } from '../../../src/remote/transport/agent-pool.js';
import { CrashError } from '../disk/faulty-disk.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { tempDirectory } from '../disk/temp.js';
import { readTree } from '../disk/tree.js';

export const NO_CHOICES: PlanChoices = { prefer: [], fillLost: [], trustMetadata: [] };

/** One call to an agent, with its messages, blocks and progress reports. */
export interface Exchange {
  readonly node: string;
  readonly kind: string;
  readonly sent: Buffer[];
  readonly received: Buffer[];
}

/** Alters a frame of a call in transit. Returning `null` drops the connection. */
type Tamper = (chunk: Buffer, exchange: Exchange) => Buffer | null;

const [MESSAGE, CREDIT, END] = Buffer.from('JCE');

export const quietDisk = overlay(withoutProcesses(nodeDisk), { copyAccessList: () => undefined });

/** A cluster whose agents run in this process, behind the real wire protocol. */
export class MemoryHosts {
  readonly exchanges: Exchange[] = [];
  /** Every connection that was opened. */
  readonly connections: { readonly node: string; readonly drop: () => void }[] = [];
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

  /** Each controller has its own agents, like a command. */
  get controller(): Controller {
    return {
      disk: this.controllerDisk,
      agents: new AgentPool({
        connect: (argv) => this.#connect(itemAt(argv, 0)),
        hasTerminal: () => false,
      }),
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
    return this.command((controller) =>
      createPlan(controller, {
        ...this.cluster,
        ...request,
        choices: { ...NO_CHOICES, ...choices },
      }),
    );
  }

  run(goal: 'apply' | 'undo', options: Partial<PlanRunRequest> = {}) {
    return this.command((controller) => runPlan(controller, this.request(goal, options)));
  }

  async command<T>(work: (controller: Controller) => Promise<T>): Promise<T> {
    const { controller } = this;
    try {
      return await work(controller);
    } finally {
      await controller.agents.close();
    }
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
      assumeStopped: false,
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
    const calls = new Map<number, Exchange>();
    const [input, output] = [new PassThrough(), new PassThrough()];
    const drop = (): void => {
      input.end();
      output.end();
    };
    this.connections.push({ node, drop });
    const pass = (side: 'sent' | 'received', chunk: Uint8Array): Promise<void> => {
      const [stream, tamper] = side === 'sent' ? [input, this.toHost] : [output, this.fromHost];
      if (stream.writableEnded) return Promise.resolve();
      const frame = Buffer.from(chunk);
      const id = frame.readUInt32BE(5);
      if (side === 'sent' && frame[0] === MESSAGE) {
        const kind = String(/"kind":"([\w-]+)"/.exec(frame.toString())?.[1]);
        const exchange = { node, kind, sent: [], received: [] };
        calls.set(id, exchange);
        this.exchanges.push(exchange);
      }
      const exchange = frame[0] === CREDIT || frame[0] === END ? undefined : calls.get(id);
      const bytes = exchange ? tamper(frame, exchange) : frame;
      if (bytes) {
        exchange?.[side].push(bytes);
        stream.write(bytes);
      } else drop();
      return Promise.resolve();
    };
    const agent = serve({
      disk: this.disks.get(node) ?? quietDisk,
      version: '1.0.0',
      jobs: 1,
      onInterrupt: () => () => undefined,
      findProcedure: (name) => Promise.resolve(procedureNamed(name)),
      input,
      output: {
        readerGone: false,
        result: (bytes) => pass('received', bytes),
      },
    })
      .catch((error: unknown) => {
        if (!(error instanceof CrashError) && !input.writableEnded) throw error;
      })
      .finally(drop);
    return {
      write: (bytes) => pass('sent', bytes),
      closeInput: () => input.end(),
      output: () => output,
      kill: drop,
      close: async () => {
        drop();
        await agent;
        return { status: 255, signal: null, stderr: '', startError: null };
      },
    };
  }
}

export function hostsOf(cluster: { roots: ReadonlyMap<string, string>; directory: string }) {
  return new MemoryHosts(cluster.roots, [join(cluster.directory, 'metadata.json')]);
}
