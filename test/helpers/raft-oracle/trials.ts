/* Removes entries from a cluster's metadata log, salvages the rest, and passes the result to the oracle. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readSurvivors } from '../../../src/engine/raft/read-survivors.js';
import { writeLog } from '../../../src/engine/raft/write-directory.js';
import { RefusedError } from '../../../src/errors.js';
import type { HashCache } from '../../../src/format/raft/entry-hash.js';
import { storesTopics } from '../../../src/format/raft/groups.js';
import { fetchRaft } from '../../../src/operations/plan/fetch-raft.js';
import { salvageRaft } from '../../../src/operations/plan/salvage-raft.js';
import type { GroupSalvage } from '../../../src/policy/advice/plan/plan.js';
import { tempCopy, tempDirectory } from '../disk/temp.js';
import { atom, detsFile, segmentFile, tuple, walFile, type Entry } from '../raft/encoder.js';
import { fixturePath, unpackVolumes } from '../raft/real-volumes.js';
import type { Random } from '../records/random.js';
import { MemoryHosts, NO_CHOICES, quietDisk } from '../remote/memory-hosts.js';
import type { Finding } from './contract.js';
import {
  filesIn,
  metadataMembers,
  readDisks,
  readMemberLog,
  recoverMemberLog,
  type Disks,
  type RaftEntry,
} from './files.js';
import { commandOf, type Rules } from './machine.js';
import { Oracle, type Verdict } from './oracle.js';
import type { SimulatedCluster } from './simulation.js';

const UID = 'MALACH000000000001';
const SALVAGE = { rebuildRaft: true, salvageRaft: true };

/** The indexes of the entries that no node has. */
export type Loss = readonly number[];

export type Outcome = { readonly kind: 'refused'; readonly reason: string } | Salvaged;

export interface Salvaged extends Verdict {
  readonly kind: 'kept' | 'rewritten';
  readonly log: readonly RaftEntry[];
  /** The IDs of the records that the plan saves. Empty without a plan. */
  readonly saved: ReadonlySet<string>;
  /** The IDs of the records that the plan marks as a data loss. Empty without a plan. */
  readonly counted: ReadonlySet<string>;
  /** What the review reports about the metadata group. */
  readonly review: Review | undefined;
}

export type Review = GroupSalvage & { readonly findings?: readonly Finding[] | undefined };

const span = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, n) => first + n);

export const LOSSES = {
  entry: (index: number): Loss => [index],
  tail: (first: number, length: number): Loss => span(first, length),
  gaps: (random: Random, length: number): Loss =>
    span(0, 1 + random(3)).flatMap(() => {
      const first = 1 + random(length);
      return span(first, Math.min(length, first + random(6)));
    }),
  everything: (length: number): Loss => span(1, length),
};

/** A cluster's volumes in a temporary directory, and its metadata log from before any loss. */
export class Cluster {
  readonly log: readonly RaftEntry[];
  readonly oracle: Oracle;
  /** The log directory of each node. */
  readonly roots: ReadonlyMap<string, string>;
  readonly #rules: Rules;
  readonly #hosts: MemoryHosts;
  readonly #files: { readonly wal: Buffer; readonly segment: Buffer };

  constructor(roots: ReadonlyMap<string, string>, log: readonly RaftEntry[], rules: Rules) {
    this.roots = roots;
    this.log = log;
    this.#rules = rules;
    this.#hosts = new MemoryHosts(roots);
    this.oracle = new Oracle(log, readDisks(roots), rules);
    const entries: Entry[] = [
      [0, 0, atom('undefined')],
      ...log.map(({ term, bytes }, at): Entry => [at + 1, term, bytes.subarray(1)]),
    ];
    this.#files = { wal: walFile(UID, entries), segment: segmentFile(entries) };
  }

  static simulated(simulation: SimulatedCluster): Cluster {
    const parent = tempDirectory();
    const roots = new Map(simulation.nodes.map((node) => [node, join(parent, node, 'log')]));
    for (const [node, root] of roots) simulation.writeLogDirectory(node, root);
    return new Cluster(roots, [...simulation.log], 'strict');
  }

  /** @param name `golden-control/CASE` or `golden-raft/CASE`. */
  static real(name: string): Cluster {
    const parent = name.startsWith('golden-raft/')
      ? unpackVolumes(basename(name), tempDirectory())
      : tempCopy(fixturePath(name));
    const volumes = filesIn(parent).filter((path) => /\/n\d$/.test(path));
    const directories = volumes.flatMap((volume) => filesIn(join(volume, 'ra')));
    const lastTerm = (log: readonly RaftEntry[]): number => Number(log.at(-1)?.term);
    const [log] = directories
      .flatMap(metadataMembers)
      .map((home) => readMemberLog(home) ?? [])
      .filter((one) => one.some(({ bytes }) => commandOf(bytes).name === 'register_segment'))
      .sort((a, b) => lastTerm(b) - lastTerm(a) || b.length - a.length);
    if (!log) throw new Error(`${name} has no intact log`);
    const sample = basename(String(directories[0]));
    const roots = volumes.map(
      (volume) => [sample.replace(/n\d/, basename(volume)), join(volume, 'log')] as const,
    );
    return new Cluster(new Map(roots), log, 'early');
  }

  get raftDirectories(): string[] {
    return [...this.roots].map(([node, root]) => join(root, '../ra', node));
  }

  /**
   * Writes the Raft directories. A lost entry is corrupt, unless it is in a tail that was never written, as in
   * a backup of running nodes. Of three nodes, two may lack their directory or more of their entries.
   */
  damage(loss: Loss, random: Random): void {
    const { log, raftDirectories } = this;
    let intact = log.length;
    while (loss.includes(intact)) intact--;
    const length = random(2) ? intact : log.length;
    const [best, others] = [random(raftDirectories.length), random(3)];
    for (const [at, directory] of raftDirectories.entries()) {
      rmSync(join(directory, '..'), { recursive: true, force: true });
      if (intact === 0 || (at !== best && others === 0)) continue;
      const extra = at !== best && others === 1 ? [1 + random(log.length)] : [];
      const lost = [...new Set([...loss, ...extra])].filter((index) => index <= length);
      const applied = Math.max(0, length - (random(2) ? 0 : random(5)));
      this.#writeMember(directory, length, applied);
      const home = join(directory, UID);
      if (random(2))
        writeFileSync(join(home, '0000000000000001.segment'), this.#segment(lost, length));
      else writeFileSync(join(directory, '0000000000000001.wal'), this.#wal(lost, length));
    }
  }

  /** Writes the same intact Raft directory on every node, as restored from a backup with `length` entries. */
  restoreBackup(length: number): void {
    for (const directory of this.raftDirectories) {
      this.#writeMember(directory, length, length);
      writeFileSync(join(directory, UID, '0000000000000001.segment'), this.#segment([], length));
    }
  }

  /** Runs the inference and the log writer, without the rest of a plan. */
  salvage(loss: Loss): Promise<Outcome> {
    const hosts = this.#hosts;
    const choices = { ...NO_CHOICES, ...SALVAGE };
    const request = { ...hosts.cluster, hosts: new Map(), out: hosts.planPath, choices };
    return orRefusal(() =>
      hosts.command(async (controller) => {
        const fetched = await fetchRaft(controller, request, hosts.workplace);
        const caches = new Map<string | undefined, HashCache>();
        const members = fetched.flatMap(({ node, copy }) =>
          copy === null ? [] : readSurvivors(quietDisk, node, copy, caches),
        );
        const merging = { members, nodes: [...this.roots.keys()], without: [], choices: [] };
        const { groups, ifUnlisted } = await salvageRaft(controller, request, merging, fetched);
        const group = groups.find((one) => storesTopics(one.group));
        if (!group) throw new Error('there is no metadata group');
        const home = join(hosts.workplace, 'written');
        rmSync(home, { recursive: true, force: true });
        writeLog(quietDisk, group, home);
        const outcome = this.#judge(home, loss, group.summary.salvage);
        const refusal = outcome.unlisted.length > 0 && ifUnlisted();
        if (refusal) throw refusal;
        return outcome;
      }),
    );
  }

  /** Plans and applies the salvage, with any padding or confirmation that it asks for, and judges every node's files. */
  planAndApply(loss: Loss, isRemote: boolean): Promise<Outcome> {
    const hosts = this.#hosts;
    const access = isRemote ? {} : { hosts: new Map() };
    return orRefusal(async () => {
      const draft = await hosts.plan(SALVAGE, access);
      const { diagnosis } = draft;
      // Beside an empty log directory, the confirmation comes before any plan.
      const awaitsMount = diagnosis.undecidedSeals?.some(({ cause }) => cause === 'unmounted');
      if (!draft.plan && !awaitsMount)
        throw new Error(`no plan: ${JSON.stringify(diagnosis.steps)}`);
      const fillLost = (diagnosis.consumerGroups ?? []).map(({ segment }) => segment);
      const trustMetadata = diagnosis.exceededSeals ?? [];
      const isDecided = fillLost.length + trustMetadata.length > 0;
      const { plan } = isDecided
        ? await hosts.plan({ ...SALVAGE, fillLost, trustMetadata }, access)
        : draft;
      if (!plan) throw new Error('no plan with the decisions');
      await hosts.run('apply', { ...access, confirmedVolumes: [...this.roots.keys()] });
      const disks = readDisks(this.roots);
      const review = plan.raftGroups?.find(({ group }) => storesTopics(group))?.salvage;
      const outcomes = this.raftDirectories
        .flatMap(metadataMembers)
        .map((home) => this.#judge(home, loss, review, disks));
      const [first] = outcomes;
      if (!first || outcomes.length !== this.roots.size) throw new Error('a node has no member');
      const isSame = outcomes.every(({ log }) => log.length === first.log.length);
      const faults = [...outcomes.flatMap((one) => one.faults), ...(isSame ? [] : ['logs differ'])];
      const padding = fillLost.length > 0 ? ['the plan asks to pad a range'] : [];
      return {
        ...first,
        saved: savedRecords(`${hosts.planPath}.discarded`),
        counted: new Set(
          plan.losses.flatMap(({ segment, offsets }) =>
            offsets.flatMap(({ first, last }) =>
              span(Number(first), Number(last)).map((offset) => `${segment}@${offset}`),
            ),
          ),
        ),
        faults,
        notes: [...first.notes, ...padding],
      };
    });
  }

  /** The diagnosis of the volumes as they are, without any recovery option. */
  async diagnose() {
    return (await this.#hosts.plan({}, { hosts: new Map() })).diagnosis;
  }

  /** A rewritten log must also suit the releases after the one that wrote the original. */
  #judge(home: string, loss: Loss, review: Review | undefined, disks?: Disks): Salvaged {
    // ra drops a corrupt last record of its WAL as a torn write, so a plan can leave such a member as it is.
    const isTornWal =
      filesIn(home, '.segment').length === 0 && isDeepStrictEqual(loss, [this.log.length]);
    const log = isTornWal ? recoverMemberLog(home) : readMemberLog(home);
    if (!log) throw new Error(`${home} has a gap or a corrupt entry`);
    const kind = isDeepStrictEqual(log[0], this.log[0]) ? 'kept' : 'rewritten';
    const verdict = this.oracle.judge(log, new Set(loss), this.#rules, disks);
    if (kind === 'rewritten' && this.#rules === 'early')
      verdict.faults.push(...this.oracle.judge(log, new Set(loss), 'strict', disks).faults);
    return { kind, log, review, saved: new Set(), counted: new Set(), ...verdict };
  }

  #writeMember(directory: string, length: number, applied: number): void {
    const id = (node: string): string => `{malachi_log,'${node}'}`;
    mkdirSync(join(directory, UID), { recursive: true });
    writeFileSync(
      join(directory, UID, 'config'),
      `#{id => ${id(basename(directory))}, initial_members => [${[...this.roots.keys()].map(id).join()}],
         machine => {module,'Elixir.Malachi.Cluster.MetadataMachine',#{}},
         cluster_name => malachi_log, uid => <<"${UID}">>, log_init_args => #{uid => <<"${UID}">>}}.\n`,
    );
    const progress = tuple(UID, Number(this.log[length - 1]?.term), atom('undefined'), applied);
    writeFileSync(join(directory, 'names.dets'), detsFile(tuple(atom('malachi_log'), UID)));
    writeFileSync(join(directory, 'meta.dets'), detsFile(progress));
  }

  #segment(lost: Loss, length: number): Buffer {
    const file = Buffer.from(this.#files.segment);
    for (const index of lost) file[Number(file.readBigUInt64BE(8 + 32 * index + 16)) + 1] = 0xff;
    return file.fill(0, 8 + 32 * (length + 1), 8 + 32 * (this.log.length + 1));
  }

  #wal(lost: Loss, length: number): Buffer {
    const file = Buffer.from(this.#files.wal);
    let end = file.length;
    for (const [at, { bytes }] of [...this.log.entries()].reverse()) {
      if (lost.includes(at + 1)) file[end - bytes.length + 1] = 0xff;
      const start = end - bytes.length - 27;
      if (at >= length) file.fill(0, start, end);
      end = start;
    }
    return file;
  }
}

function savedRecords(path: string): Set<string> {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
  const records = lines.map((line) => JSON.parse(line) as { segment: string; offset: number });
  return new Set(records.map(({ segment, offset }) => `${segment}@${offset}`));
}

async function orRefusal(work: () => Promise<Outcome>): Promise<Outcome> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof RefusedError) || error.code !== 'ERAFT') throw error;
    const [reason = ''] = error.message.replace(/^.*?: /, '').split(/\. |: /);
    return {
      kind: 'refused',
      reason: reason.replace(/\S+-r\d+-s\d+/g, 'SEGMENT').replace(/topic \S+$/, 'a topic'),
    };
  }
}
