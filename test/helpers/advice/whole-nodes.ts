/*
 * The clusters of `fixtures/golden-current/whole-0.30`. Every expectation comes from a cluster's `truth.json`,
 * which has the server's own results. Do not import from src: tests use this as an oracle.
 */
import { mkdirSync } from 'node:fs';
import { currentVolumesIn } from './current-volumes.js';
import { UnpackedCluster, type Access } from './unpacked-cluster.js';

export const WHOLE_CLUSTERS = currentVolumesIn('whole-0.30').map((path) =>
  path.replace(/.*\//, ''),
);

type Fields = Readonly<Record<string, unknown>>;

interface Topic {
  readonly name: string;
  readonly legal_hold?: unknown;
  readonly ranges: readonly (Fields & { readonly segments: readonly Fields[] })[];
}

export interface PlanRow {
  readonly replica: string;
  readonly segment: string;
  readonly start_offset: number;
  readonly end_offset: number;
}

interface Truth {
  readonly ledger: { readonly acknowledged: string[]; readonly removed: Fields };
  readonly metadata: Record<string, { topics: Topic[]; on_a_majority: { topics: Topic[] } | null }>;
  readonly overrun_plan: readonly PlanRow[];
}

const SEGMENT_FIELDS = [
  ...['state', 'start_offset', 'length', 'byte_size'],
  ...['opened_at', 'sealed_at', 'replica_set'],
];
const RANGE_FIELDS = ['key_start', 'key_end', 'state', 'logical_start'];

/** The server omits a field that has no value. */
function pick(fields: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(names.map((name) => [name, fields[name] ?? null]));
}

/** The server lists a stretch as `[from, count, bound]`, and a snapshot as an object with those keys. */
function lostOf({ lost = [] }: Fields): unknown[] {
  return (lost as Fields[]).map((stretch) => Object.values(stretch));
}

/** The fields that both the server's state and a snapshot have, by topic, range and segment. */
export function metadataRows(topics: readonly Topic[]): Record<string, Fields> {
  const rows: Record<string, Fields> = {};
  for (const topic of topics) {
    rows[topic.name] = { isHeld: Boolean(topic.legal_hold) };
    for (const range of topic.ranges) {
      const name = `${topic.name}-r${String(range['seq'])}`;
      rows[name] = pick(range, RANGE_FIELDS);
      for (const segment of range.segments) {
        const fields = { ...pick(segment, SEGMENT_FIELDS), lost: lostOf(segment) };
        rows[`${name}-s${String(segment['seq'])}`] = fields;
      }
    }
  }
  return rows;
}

export function planRows(actions: readonly PlanRow[]): string[] {
  return actions
    .map((one) => `${one.replica} ${one.segment} ${one.start_offset} ${one.end_offset}`)
    .sort();
}

export class WholeCluster extends UnpackedCluster {
  readonly truth: Truth;
  override readonly targets: string;

  constructor(name: string, access: Access = 'local') {
    super(`whole-0.30/${name}`, access);
    this.truth = this.readJson<Truth>('truth.json');

    // As `diagnose` advises, a replaced disk gets an empty log directory, and is named as a target.
    for (const host of this.hosts) mkdirSync(this.at(`v/${host}/log`), { recursive: true });
    const targetOf = (host: string) =>
      access === 'local' ? `v/${host}` : `${host}:${this.at(`v/${host}`)}`;
    this.targets = this.hosts.map(targetOf).join(' ');
  }

  serverMetadata(): Record<string, Fields> {
    const groups = Object.values(this.truth.metadata);
    return metadataRows(groups.flatMap((group) => (group.on_a_majority ?? group).topics));
  }

  /** The keys of the records in each copy, such as `n1/orders-r0-s0`. No batch is compressed. */
  keys(): Map<string, string[]> {
    const keys = new Map<string, string[]>();
    for (const [path, text] of [...this.files()].sort(([a], [b]) => a.localeCompare(b))) {
      const [, host, segment] = /^(n\d)\/log\/([^/]+)\/\d+\.log$/.exec(path) ?? [];
      if (segment === undefined) continue;
      keys.getOrInsert(`${host}/${segment}`, []).push(...(text.match(KEY) ?? []));
    }
    return keys;
  }

  /** The acknowledged keys that a copy had in `before`, and no longer has. */
  removedKeys(before: ReadonlyMap<string, readonly string[]>): string[] {
    const { acknowledged, removed } = this.truth.ledger;
    const owed = new Set(acknowledged.filter((key) => !(key in removed)));
    const after = this.keys();
    return [...before].flatMap(([copy, keys]) =>
      [...owed.intersection(new Set(keys)).difference(new Set(after.get(copy)))].map(
        (key) => `${key} of ${copy}`,
      ),
    );
  }
}

/** A key is `TOPIC:NNNNN`. The length of the value follows it, and starts with a zero byte. */
const KEY = /[a-z]+:\d{5}(?=\0)/g;
