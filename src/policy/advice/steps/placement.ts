import { addTo } from '../../../basics/lists.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import { compareUtf8 } from '../../../control-plane/utf8-order.js';
import type { ComparedFacts } from '../../segment/assess/copy-state.js';
import { swappedNames } from '../../volumes/segment-owners.js';

/** A log directory that was given for `node` and holds the segments assigned to `owner`. */
export interface SwappedVolume {
  readonly node: string;
  readonly owner: string;
}

/** Finds log directories that contradict their own node's assignment and match another node's. */
export class VolumeOwners {
  /** By node, the nodes that are replicas of every listed segment in its log directory. */
  readonly #candidates = new Map<string, readonly string[]>();
  /** By node, the replica sets of the non-empty segments that it lacks. */
  readonly #lacking = new Map<string, (readonly string[])[]>();
  /** One segment for each distribution of replicas and copies. Further ones add no evidence. */
  readonly #examples = new Map<string, { entry: ListedSegment; holders: readonly string[] }>();

  add(entry: ListedSegment, { copies, strays }: ComparedFacts): void {
    const { replicaSet } = entry;
    const all = [...copies, ...strays];
    if (!all.some(([, { records }]) => records !== null && records > 0)) return;

    const holders = all.filter(([, { status }]) => status !== 'missing').map(([node]) => node);
    const isEmpty = entry.state === 'sealed' && entry.length === 0n;
    this.#examples.set(`${replicaSet.join()} ${holders.join()} ${isEmpty}`, { entry, holders });
    for (const [node, { status }] of all) {
      const candidates = this.#candidates.get(node) ?? replicaSet;
      if (status === 'missing') addTo(this.#lacking, node, replicaSet);
      else
        this.#candidates.set(
          node,
          candidates.filter((name) => replicaSet.includes(name)),
        );
    }
  }

  /** @param confirmed the nodes that run, or have their Raft state on their volumes. */
  swapped(confirmed: readonly string[]): SwappedVolume[] {
    const exchanged = this.#exchanged(confirmed);
    const isExchanged = ({ node }: SwappedVolume) => exchanged.some((one) => one.node === node);
    const others = this.#foreign().filter((volume) => !isExchanged(volume));
    return [...exchanged, ...others].sort((a, b) => compareUtf8(a.node, b.node));
  }

  #exchanged(confirmed: readonly string[]): SwappedVolume[] {
    const examples = [...this.#examples.values()];
    const volumes = [...this.#candidates.keys()].map((node) => {
      const own = examples.filter(({ holders }) => holders.includes(node));
      const segments = new Set(own.map(({ entry }) => entry.name));
      return { node, segments, isConfirmed: confirmed.includes(node) };
    });
    const entries = examples.map(({ entry }) => entry);
    return swappedNames(volumes, entries).map(({ node, likelyNode }) => ({
      node,
      owner: likelyNode,
    }));
  }

  /** The volumes that have only another node's segments. This evidence needs no counterpart, and nothing outweighs it. */
  #foreign(): SwappedVolume[] {
    return [...this.#lacking].flatMap(([node, replicaSets]) => {
      const candidates = this.#candidates.get(node) ?? [];
      const owner = candidates.find(
        (name) => this.#lacking.has(name) && !replicaSets.some((set) => set.includes(name)),
      );
      return owner === undefined || candidates.includes(node) ? [] : { node, owner };
    });
  }
}

/** A copy at the top of a sharded log directory, where the node does not look for it. */
export interface MisplacedCopy {
  readonly node: string;
  readonly segment: string;
  /** The name of its topic's shard directory. */
  readonly shard: string;
}

/** Learns each topic's shard from the copies, and finds the copies that are outside it. */
export class ShardLayout {
  /** By topic and node. */
  readonly #shards = new Map<string, Map<string, string>>();
  readonly #shardedNodes = new Set<string>();
  readonly #topLevel = new Map<string, ListedSegment[]>();

  add(entry: ListedSegment, node: string, shard: string | null): void {
    if (shard === null) {
      addTo(this.#topLevel, node, entry);
      return;
    }
    const byNode = this.#shards.get(entry.topic) ?? new Map<string, string>();
    this.#shards.set(entry.topic, byNode.set(node, shard));
    this.#shardedNodes.add(node);
  }

  misplaced(): MisplacedCopy[] {
    return [...this.#shardedNodes].flatMap((node) =>
      (this.#topLevel.get(node) ?? []).flatMap(({ topic, name }) => {
        const byNode = this.#shards.get(topic);
        const shard = byNode && (byNode.get(node) ?? [...byNode.values()][0]);
        return shard === undefined ? [] : { node, segment: name, shard };
      }),
    );
  }
}
