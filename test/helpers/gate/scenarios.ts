/* Random true clusters with altered metadata, and an oracle that shares no code with the gate. */
import { randomFrom, type Random } from '../records/random.js';
import { corrupt, frames, nameOf, WRITTEN_AT, type Segment } from './metadata.js';
import { HOSTS, logPath, Site } from './site.js';

export interface Copy {
  readonly host: string;
  readonly segment: Segment;
  /** The number of records that the cluster committed. */
  readonly committed: number;
  /** The number of uncommitted records after the seal. */
  readonly overrun: number;
  readonly isCorrupt: boolean;
}

export interface Scenario {
  readonly hosts: readonly string[];
  readonly copies: readonly Copy[];
  /** The segments that each host's Raft state lists. Only a minority lags. */
  readonly raft: Readonly<Record<string, readonly Segment[]>>;
  readonly alteration: keyof typeof ALTERATIONS;
  /** The segments that the metadata file lists. */
  readonly file: readonly Segment[];
}

const DAY_MS = 86_400_000;

function pick<T>(random: Random, items: readonly T[]): T {
  return items[random(items.length)] as T;
}

/** Sealed segments of 3 to 6 records, and an active one. */
function history(random: Random): Segment[] {
  let end = 0;
  const sealed = Array.from({ length: 1 + random(3) }, (_, seq) => {
    const segment = { seq, start: end, length: 3 + random(4) };
    end += segment.length;
    return segment;
  });
  return [...sealed, { seq: sealed.length, start: end, length: null }];
}

/** The metadata while an earlier segment was active. */
function earlier(random: Random, truth: readonly Segment[]): Segment[] {
  const active = pick(random, truth.slice(0, -1));
  return [...truth.slice(0, active.seq), { ...active, length: null }];
}

/** Seals a segment below its committed records. The active segment may be one of `copies` too. */
function shorten(random: Random, truth: readonly Segment[], copies: readonly Copy[]) {
  const { segment, committed } = pick(random, copies);
  const length = 2 + random(committed - 2);
  return {
    upToSeal: [...truth.slice(0, segment.seq), { ...segment, length }],
    later: truth.slice(segment.seq + 1),
    successor: { seq: segment.seq + 1, start: segment.start + length, length: null },
  };
}

type Alteration = (random: Random, truth: Segment[], copies: readonly Copy[]) => Segment[];

const ALTERATIONS = {
  none: (_, truth) => truth,
  'an older file': earlier,
  'an omitted successor': (random, truth) => truth.slice(0, 1 + random(truth.length - 1)),
  'a shorter seal': (...inputs) => {
    const { upToSeal, later } = shorten(...inputs);
    return [...upToSeal, ...later];
  },
  'a shorter seal without its successor': (...inputs) => shorten(...inputs).upToSeal,
  "a deposed leader's seal": (...inputs) => {
    const { upToSeal, successor } = shorten(...inputs);
    return [...upToSeal, successor];
  },
  // The file describes a topic of the same name that was deleted before these records were written.
  'a reused name': (random) =>
    history(random).map((segment) => ({ ...segment, sealedAt: WRITTEN_AT - DAY_MS })),
} satisfies Record<string, Alteration>;

export function scenarioOf(seed: number): Scenario {
  // The first values for neighboring seeds are similar, so spread the seeds.
  const random = randomFrom(Math.imul(seed, 0x9e3779b1) >>> 2);
  const hosts = random(3) === 0 ? HOSTS.slice(0, 1) : HOSTS;
  const isReplicated = hosts.length > 1;
  const truth = history(random);
  const activeRecords = pick(random, [0, 3, 4]);
  const copies = truth.flatMap((segment) => {
    const committed = segment.length ?? activeRecords;
    const corruptHost = isReplicated && random(2) === 0 ? pick(random, hosts) : null;
    return hosts.flatMap((host): Copy[] => {
      const overrun = segment.length !== null && random(5) < 2 ? 1 + random(3) : 0;
      const copy = { host, segment, committed, overrun, isCorrupt: host === corruptHost };
      return committed === 0 ? [] : [copy];
    });
  });
  const oddHost = pick(random, hosts);
  const members = pick(random, [hosts, [], ...(isReplicated ? [[oddHost]] : [])]);
  const oddState = isReplicated && random(2) === 0 ? earlier(random, truth) : truth;
  const raft = Object.fromEntries(
    members.map((host) => [host, host === oddHost ? oddState : truth]),
  );
  const alteration = pick(random, Object.keys(ALTERATIONS) as Scenario['alteration'][]);
  return { hosts, copies, raft, alteration, file: ALTERATIONS[alteration](random, truth, copies) };
}

export function committedBytes({ segment: { start }, committed }: Copy): Buffer {
  return frames(start, start + committed);
}

export function initialBytes(copy: Copy): Buffer {
  const end = copy.segment.start + copy.committed;
  const log = Buffer.concat([committedBytes(copy), frames(end, end + copy.overrun, 'excess')]);
  return copy.isCorrupt ? corrupt(log) : log;
}

/** Writes the log directories and the metadata file, but no Raft state. */
export function siteOf({ hosts, copies, file }: Scenario): Site {
  const site = new Site(hosts);
  for (const copy of copies) site.write(logPath(copy.host, copy.segment), initialBytes(copy));
  site.writeMetadata(file);
  return site;
}

export function mountRaft(site: Site, { raft }: Scenario): void {
  for (const [host, segments] of Object.entries(raft)) site.writeRaft(segments, [host]);
}

export const entryFor = (segments: readonly Segment[], { segment }: Copy): Segment | undefined =>
  segments.find(({ seq }) => seq === segment.seq);

/**
 * What the file's entry for a copy amounts to. Every committed record must stay, and the overrun of a `true seal` must
 * be settled. Every replica exceeds a seal that is too short, so no `wrong seal` goes unnoticed.
 */
export function judge({ alteration, file }: Scenario, copy: Copy) {
  const claim = entryFor(file, copy);
  if (!claim || claim.length === null) return 'no seal';
  if (alteration === 'a reused name') return 'wrong seal';
  return claim.length === copy.segment.length ? 'true seal' : 'wrong seal';
}

/** The segments whose true seal a majority exceeds. The operator confirms these, and no wrong seal. */
export function sealsToConfirm(scenario: Scenario): string[] {
  const names = scenario.copies
    .filter((copy) => copy.overrun > 0 && judge(scenario, copy) === 'true seal')
    .map(({ segment }) => nameOf(segment));
  const isOnMajority = (name: string): boolean =>
    2 * names.filter((other) => other === name).length > scenario.hosts.length;
  return [...new Set(names)].filter(isOnMajority);
}

/** Whether the Raft state of any node has the true seal. */
export function isSealKnown({ raft }: Scenario, copy: Copy): boolean {
  return Object.values(raft).some((state) => typeof entryFor(state, copy)?.length === 'number');
}
