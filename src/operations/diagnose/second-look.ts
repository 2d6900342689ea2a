import { join, basename } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { isThere } from '../../disk/durable.js';
import { findFileHolders } from '../../disk/file-holders.js';
import { isShardName } from '../../format/layout/names.js';
import type { ComparedFacts } from '../../policy/diagnosis/copy-state.js';
import type { KeptRecords } from '../../policy/diagnosis/keeping.js';
import type { CopyHolding } from '../../policy/holdings/copy-holding.js';
import { readIn, readInPlace } from '../../policy/holdings/copy-holding.js';
import { joined, overlapping, without } from '../../policy/holdings/stretches.js';
import { aimOf } from '../../policy/judge/question.js';
import type { CopiesCompared } from '../compare/compare-copies.js';
import { compareJob } from '../compare/compare-job.js';
import type { CopyToCompare } from '../compare/copy-location.js';
import { isWithoutLog } from '../copies/copy-files.js';
import type { NodeRoot } from '../nodes/nodes.js';
import type { JobRunner } from '../work/jobs.js';
import type { Problem } from '../work/problem.js';
import { orProblem } from '../work/problem.js';

/** A follower of a node that runs may be so many records behind what another copy had a moment ago. */
const USUAL_LAG = 4096n;

/** The given nodes that are seen to run: a node's process, or one that writes, has a file of the log root open. */
export function runningNodes(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  return nodes.flatMap(({ node, root }) => {
    const holders = orProblem(root, [], () => findFileHolders(disk, { root }).holders) ?? [];
    return holders.some(({ role }) => role === 'node' || role === 'writer') ? node : [];
  });
}

/** Reads single copies of this host once more, where comparing has left a question. */
export class SecondLook {
  readonly #disk: Disk;
  readonly #roots: ReadonlyMap<string, string>;
  readonly #runner: JobRunner;
  readonly #shards = new Map<string, string[]>();

  constructor(disk: Disk, nodes: readonly NodeRoot[], runner: JobRunner) {
    this.#disk = disk;
    this.#roots = new Map(nodes.map(({ node, root }) => [node, root]));
    this.#runner = runner;
  }

  /**
   * Whether the copies of running nodes keep up. They were read one after the other, so that any may seem behind; by now the
   * primary must have all that another had. Of an inventory, taken at a time of its own, that cannot be told.
   */
  async keepsUp({ segment, copies, primary }: ComparedFacts): Promise<boolean> {
    const end = [...copies.values()]
      .flatMap(({ nextOffset }) => nextOffset ?? [])
      .reduce((a, b) => (a > b ? a : b));
    for (const [node, copy] of copies) {
      const least = node === primary ? end : end - USUAL_LAG;
      const reaches = ({ nextOffset }: CopyHolding): boolean =>
        nextOffset !== null && nextOffset >= least;
      const directory = reaches(copy) ? undefined : this.#directoryOf(node, segment);
      if (directory === undefined) continue;
      const { readings } = await this.#compare([directory], []);
      if (!readings.some(({ holding }) => reaches(holding))) return false;
    }
    return true;
  }

  /** What kept copies have, and a segment whose copies agree does not. */
  async keptRecords(
    { segment, copies, control }: ComparedFacts,
    keptDirectories: readonly string[],
    problems: Problem[],
  ): Promise<KeptRecords[]> {
    const samples = [...copies.keys()]
      .flatMap((node) => this.#directoryOf(node, segment) ?? [])
      .slice(0, 1);
    const clusterOffsets = joined([...copies.values()].flatMap(readIn));
    const records: KeptRecords[] = [];
    for (const directory of keptDirectories) {
      const {
        readings: [reading],
        differs,
      } = await this.#compare([directory, ...samples], problems);
      if (!reading) continue;
      const { holding } = reading;
      const keptOffsets = joined([
        ...readInPlace(holding),
        ...(holding.behindDamage ?? []).filter(({ doubtful }) => !doubtful),
      ]);
      const surplus = keptOffsets.flatMap((stretch) => without(stretch, clusterOffsets));
      const offsets = joined([
        ...surplus,
        ...differs.flatMap((run) => overlapping(keptOffsets, run)),
      ]);
      const isCut = control?.state === 'active' && surplus.length > 0;
      const last = clusterOffsets.at(-1)?.last;
      const end = last === undefined ? control?.startOffset : last + 1n;
      const followsEnd =
        isCut &&
        end !== undefined &&
        offsets[0]?.first === end &&
        overlapping(readInPlace(holding), { first: end, last: end }).length > 0;
      if (offsets.length > 0) records.push({ segment, directory, offsets, isCut, followsEnd });
    }
    return records;
  }

  #directoryOf(node: string, segment: string): string | undefined {
    const root = this.#roots.get(node);
    if (root === undefined) return undefined;
    const shards =
      this.#shards.get(root) ??
      this.#disk
        .readDirectory(root)
        .map(({ name }) => name)
        .filter(isShardName);
    this.#shards.set(root, shards);
    return ['', ...shards]
      .map((shard) => join(root, shard, segment))
      .find((path) => isThere(this.#disk, path));
  }

  async #compare(directories: readonly string[], problems: Problem[]): Promise<CopiesCompared> {
    const copies = directories.map((path): CopyToCompare => {
      return { node: path, root: null, place: { kind: 'directory', path }, isStray: false };
    });
    const input = {
      segment: basename(itemAt(directories, 0)),
      copies,
      aim: aimOf(null, [], []),
      live: true,
      rule: null,
    };
    for await (const outcome of this.#runner.run(compareJob, [
      { path: directories.join(', '), bytes: 0, input },
    ])) {
      problems.push(
        ...(outcome.ok
          ? outcome.value.readings.flatMap((reading) =>
              reading.problems.filter((one) => !isWithoutLog(one)),
            )
          : [outcome.problem]),
      );
      if (outcome.ok) return outcome.value;
    }
    return { readings: [], differs: [] };
  }
}
