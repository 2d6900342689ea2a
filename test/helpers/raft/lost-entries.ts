/* Salvages the metadata log of whole nodes without some of its entries, in memory, and replays the result. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { itemAt } from '../../../src/basics/lists.js';
import { decodeCommand } from '../../../src/control-plane/raft/command-shapes.js';
import type { MachineState } from '../../../src/control-plane/raft/machine-state.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { listCopyFiles } from '../../../src/engine/copies/copy-files.js';
import { readPieces } from '../../../src/engine/raft/read-pieces.js';
import { readSurvivors } from '../../../src/engine/raft/read-survivors.js';
import { readCopyEvidence } from '../../../src/engine/reading/copy-evidence.js';
import { parseSegmentName } from '../../../src/format/layout/names.js';
import { historiesOf, type Survivor } from '../../../src/policy/raft/merge/histories.js';
import { electionsIn, survivingPieces } from '../../../src/policy/raft/salvage/chain.js';
import { copyQueries } from '../../../src/policy/raft/salvage/copy-queries.js';
import { DraftLog } from '../../../src/policy/raft/salvage/draft.js';
import type { CopyEvidence, CopyQuery } from '../../../src/policy/raft/salvage/evidence.js';
import { admittedCommands } from '../../../src/policy/raft/salvage/salvage-groups.js';
import {
  salvageMetadata,
  type MetadataEdits,
} from '../../../src/policy/raft/salvage/salvage-metadata.js';
import { Survivors, type RaftCommand } from '../../../src/policy/raft/salvage/survivors.js';
import { Traces } from '../../../src/policy/raft/salvage/traces.js';
import { unpackCurrent } from '../advice/current-volumes.js';
import { nodeDirectories } from './real-volumes.js';

function replay(
  commands: readonly Pick<RaftCommand, 'index' | 'name' | 'args'>[],
  versions: MetadataEdits['versions'],
): MachineState {
  const log = new DraftLog(0n);
  for (const command of commands) {
    log.index = command.index;
    log.version = versions.findLast(({ index }) => index <= command.index)?.version ?? 0;
    log.apply(decodeCommand(command));
  }
  return log.state;
}

export class LossyLog {
  /** The indexes of all entries. */
  readonly indexes: readonly number[];
  readonly commands: readonly RaftCommand[];
  readonly truth: MachineState;
  readonly version: number;
  /** The segments that have a directory. */
  readonly stored: ReadonlySet<string>;
  readonly #entries = new Map<number, Buffer>();
  readonly #roots: ReadonlyMap<string, string>;
  readonly #evidence = new Map<string, CopyEvidence[]>();

  /** @param name a cluster of `fixtures/golden-current` whose machine version never changes. */
  constructor(name: string) {
    const volumes = join(unpackCurrent(name), 'v');
    const directories = nodeDirectories(volumes);
    this.#roots = new Map(directories.map((path) => [basename(path), join(path, '../../log')]));
    const members = directories
      .flatMap((path) => readSurvivors(nodeDisk, basename(path), path, new Map()))
      .filter((member): member is Survivor => member.group === 'malachi_log');
    const pieces = survivingPieces(itemAt(historiesOf(members), 0));
    readPieces(nodeDisk, pieces, {
      add: (index, _, bytes) => this.#entries.set(index, Buffer.from(bytes)),
    });

    this.indexes = [...this.#entries.keys()];
    this.version = Math.max(...electionsIn(pieces).map(({ version }) => version));
    this.commands = this.#survivors(new Set()).commands;
    this.truth = replay(this.commands, [{ index: 0, version: this.version }]);
    this.stored = new Set([...this.#listings().values()].flat().map(({ segment }) => segment));
  }

  /** If every entry is lost, so are the elections of the other groups. */
  salvage(lost: ReadonlySet<number>): MetadataEdits & { readonly state: MachineState } {
    const hasElection = lost.size < this.indexes.length;
    const versions = hasElection ? [{ index: 0, version: this.version }] : [];
    const survivors = this.#survivors(lost);
    const commands = admittedCommands(survivors.commands, versions);
    const kept = this.indexes.filter((index) => !lost.has(index));
    const end = 1 + Math.max(0, ...kept);
    const gaps = [...[...lost].filter((at) => at < end && !lost.has(at - 1)), end];
    gaps.sort((a, b) => a - b);

    const traces = new Traces(commands, this.#listings());
    const queries = copyQueries(traces, itemAt(gaps, 0));
    const edits = salvageMetadata({
      commands,
      consumers: survivors.consumers,
      traces,
      evidence: new Map([...this.#roots.keys()].map((node) => [node, this.#read(node, queries)])),
      gaps,
      lastSure: Infinity,
      isTailLost: lost.has(end),
      versions,
      machineVersion: hasElection ? this.version : null,
      hasNewRelease: true,
      absentVolumes: 0,
      hasFlagsGroup: true,
      now: 0n,
    });

    const left = new Set([...edits.omitted, ...edits.refused]);
    const log = [...edits.insertions, ...commands.filter((command) => !left.has(command))];
    log.sort((a, b) => a.index - b.index);
    return { ...edits, state: replay(log, edits.versions) };
  }

  #survivors(lost: ReadonlySet<number>): Survivors {
    const survivors = new Survivors();
    for (const [index, bytes] of this.#entries) if (!lost.has(index)) survivors.add(index, bytes);
    return survivors;
  }

  #listings() {
    const listingOf = (root: string) =>
      readdirSync(root)
        .filter((segment) => parseSegmentName(segment))
        .map((segment) => {
          const { logFiles, fenced } = listCopyFiles(nodeDisk, join(root, segment));
          return { segment, start: logFiles[0]?.baseOffset ?? null, isFenced: fenced };
        });
    return new Map([...this.#roots].map(([node, root]) => [node, listingOf(root)]));
  }

  #read(node: string, queries: ReadonlyMap<string, CopyQuery>): CopyEvidence[] {
    const root = String(this.#roots.get(node));
    return readdirSync(root).flatMap((segment) => {
      const query = queries.get(segment);
      if (!query) return [];
      const key = [node, segment, query.keyBits, query.seal?.end, ...query.probes].join();
      return this.#evidence.getOrInsertComputed(key, () => {
        const { logFiles } = listCopyFiles(nodeDisk, join(root, segment));
        const reading = readCopyEvidence(nodeDisk, logFiles, query);
        for (;;) {
          const { done, value } = reading.next();
          if (done) return value ? [value] : [];
        }
      });
    });
  }
}
