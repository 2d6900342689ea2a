/* Reads, on each host, the few facts about its copies that `authorize` asks for. */
import * as v from 'valibot';
import { itemAt } from '../../basics/lists.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import { isTimeSliceOver, yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import {
  COPY_FACTS,
  SEAL_SAMPLES,
  type ClusterFiles,
  type CopyProbe,
  type CopyFact,
} from '../../policy/metadata/cluster-files.js';
import { OVERRUN_SAMPLES } from '../../policy/overruns/after-seal.js';
import type { LostStretch } from '../../control-plane/lost-offsets.js';
import type { Seal } from '../../control-plane/seal.js';
import type { Procedure } from '../../remote/agent/agent.js';
import { lostStretches } from '../../remote/messages.js';
import { protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost } from '../../remote/transport/hosts.js';
import { big, text, wholeSeal } from './schemas.js';

export interface HostCopies {
  readonly host: Host;
  readonly node: string;
  /** The segments of which the host has a copy. */
  readonly copies: ReadonlySet<string> | ReadonlyMap<string, unknown>;
  /** The whole log directory could be listed. */
  readonly complete: boolean;
}

const SEAL_SAMPLERS = ['sampleSeal', 'sampleOverrun'] as const;

/** A method of `CopyProbe`, with its argument if it has one. */
type Subject =
  | CopyFact
  | 'looksPreallocated'
  | { readonly ask: 'looksBlankFrom'; readonly size: bigint }
  | { readonly ask: 'hasHoleOutside'; readonly lost: readonly LostStretch[] }
  | { readonly ask: (typeof SEAL_SAMPLERS)[number]; readonly seal: Seal };
type Question = readonly [segment: string, subject: Subject];

/** A yes or no is sent as 1 or 0, and a sample as an index into `SEAL_SAMPLES` or `OVERRUN_SAMPLES`. */
function readSubject(probe: CopyProbe | undefined, subject: Subject): bigint | null {
  if (subject === 'looksPreallocated') return probe?.looksPreallocated?.() ? 1n : 0n;
  if (typeof subject === 'string') return probe?.[subject]() ?? null;

  switch (subject.ask) {
    case 'looksBlankFrom':
      return probe?.looksBlankFrom?.(subject.size) ? 1n : 0n;
    case 'hasHoleOutside':
      return probe?.hasHoleOutside?.(subject.lost) ? 1n : 0n;
    case 'sampleSeal':
      return BigInt(SEAL_SAMPLES.indexOf(probe?.sampleSeal?.(subject.seal) ?? 'undecided'));
    case 'sampleOverrun':
      return BigInt(OVERRUN_SAMPLES.indexOf(probe?.sampleOverrun?.(subject.seal) ?? 'unknown'));
  }
}

export const probeProcedure: Procedure<readonly Question[], readonly (bigint | null)[]> = {
  name: 'probe',
  isReadOnly: true,
  request: v.array(
    v.tuple([
      text,
      v.union([
        v.picklist([...COPY_FACTS, 'looksPreallocated']),
        v.object({ ask: v.literal('looksBlankFrom'), size: big }),
        v.object({ ask: v.literal('hasHoleOutside'), lost: lostStretches }),
        v.object({ ask: v.picklist(SEAL_SAMPLERS), seal: wholeSeal }),
      ]),
    ]),
  ),
  response: v.array(v.nullable(big)),
  run: async ({ disk, target }, questions) => {
    const listing = await RootListing.of(disk, target.root, ANY_FORMAT);
    // A probe answers several questions from one read.
    const probes = new Map(
      questions.map(([segment]) => [
        segment,
        probeCopy(disk, target.node, listing.directoryOf(segment)),
      ]),
    );
    const values: (bigint | null)[] = [];
    for (const [segment, subject] of questions) {
      values.push(readSubject(probes.get(segment), subject));
      if (isTimeSliceOver()) await yieldToEventLoop();
    }
    return values;
  },
};

/**
 * Runs a pure check on the hosts' files. The check is repeated until the hosts have supplied every fact
 * that it asks for, so that only those copies are read.
 */
export async function withHostFiles<T>(
  controller: Controller,
  hosts: readonly HostCopies[],
  check: (files: ClusterFiles) => T | Promise<T>,
): Promise<T> {
  const remotes = hosts.map((host) => ({ ...host, facts: new HostFacts() }));
  const copiesOf = (segment: string): CopyProbe[] => {
    const holders = remotes.filter(({ copies }) => copies.has(segment));
    return holders.map((holder) => remoteProbe(segment, holder, holders));
  };
  const populated = hosts.filter(({ complete, copies }) => complete && copies.size > 0);
  const files: ClusterFiles = {
    segments: hosts.flatMap(({ copies }) => [...copies.keys()]),
    copiesOf,
    emptyNodes: hosts.flatMap(({ node, complete, copies }) =>
      complete && copies.size === 0 ? node : [],
    ),
    missingOn: (segment) =>
      populated.flatMap(({ node, copies }) => (copies.has(segment) ? [] : node)),
  };
  for (;;) {
    const result = await check(files);
    if (remotes.every(({ facts }) => facts.isComplete)) return result;
    await onEveryHost(controller, { label: 'Checking' }, remotes, ({ host, facts }) =>
      facts.fetchFrom(host),
    );
  }
}

interface Holder {
  readonly node: string;
  readonly facts: HostFacts;
}

/** @param holders all hosts that have the segment. */
function remoteProbe(
  segment: string,
  { node, facts }: Holder,
  holders: readonly Holder[],
): CopyProbe {
  // A check that needs a fact of one copy usually needs it of all, so asking all saves rounds.
  const fact = (name: CopyFact) => () => {
    const value = facts.get(segment, name);
    if (value === null) for (const holder of holders) holder.facts.request(segment, name);
    return value;
  };
  // A sample that suits one copy can take a full read of another, such as a file of batches.
  const ask = (subject: Subject) => {
    facts.request(segment, subject);
    return facts.get(segment, subject);
  };
  const askYesOrNo = (subject: Subject) => {
    const value = ask(subject);
    return value === null ? null : value === 1n;
  };
  // Not built from `COPY_FACTS`: a literal is cheaper, and each rule creates a probe for each copy.
  return {
    node,
    baseOffset: fact('baseOffset'),
    corruptTailOffset: fact('corruptTailOffset'),
    endOffset: fact('endOffset'),
    fencedBytes: fact('fencedBytes'),
    firstIntactTimestamp: fact('firstIntactTimestamp'),
    firstTimestamp: fact('firstTimestamp'),
    framesEndOffset: fact('framesEndOffset'),
    logicalBytes: fact('logicalBytes'),
    recordBytes: fact('recordBytes'),
    looksBlankFrom: (size) => askYesOrNo({ ask: 'looksBlankFrom', size }),
    sampleOverrun: (seal) => {
      const index = ask({ ask: 'sampleOverrun', seal });
      return index === null ? null : (OVERRUN_SAMPLES[Number(index)] ?? 'unknown');
    },
    sampleSeal: (seal) => {
      const index = ask({ ask: 'sampleSeal', seal });
      return index === null ? null : (SEAL_SAMPLES[Number(index)] ?? 'undecided');
    },
    hasHoleOutside: (lost) => askYesOrNo({ ask: 'hasHoleOutside', lost }),
    looksPreallocated: () => askYesOrNo('looksPreallocated'),
  };
}

/** The facts that one host has supplied, and those that it has yet to supply. */
class HostFacts {
  readonly #values = new Map<string, bigint | null>();
  readonly #requested = new Map<string, Question>();

  get isComplete(): boolean {
    return this.#requested.size === 0;
  }

  request(segment: string, subject: Subject): void {
    const key = keyOf(segment, subject);
    if (!this.#values.has(key)) this.#requested.set(key, [segment, subject]);
  }

  /** Returns `null` for a fact that has not been fetched. */
  get(segment: string, subject: Subject): bigint | null {
    return this.#values.get(keyOf(segment, subject)) ?? null;
  }

  async fetchFrom(host: Host): Promise<void> {
    if (this.isComplete) return;
    const questions = [...this.#requested.values()];
    const values = await host.call(probeProcedure, questions);
    if (values.length !== questions.length) throw protocolError('the wrong number of copies');
    for (const [at, question] of questions.entries())
      this.#values.set(keyOf(...question), itemAt(values, at));
    this.#requested.clear();
  }
}

function keyOf(segment: string, subject: Subject): string {
  if (typeof subject === 'string') return `${segment}/${subject}`;

  const withoutBigints = (_: string, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value;
  return `${segment}/${JSON.stringify(subject, withoutBigints)}`;
}
