/* Reads, on each host, the few facts about its copies that `authorize` asks for. */
import * as v from 'valibot';
import { itemAt } from '../../basics/lists.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import {
  COPY_FACTS,
  type ClusterFiles,
  type CopyProbe,
  type CopyFact,
} from '../../policy/metadata/cluster-files.js';
import type { Procedure } from '../../remote/agent/agent.js';
import { protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost } from '../../remote/transport/hosts.js';
import { big, text } from './schemas.js';

export interface HostCopies {
  readonly host: Host;
  readonly node: string;
  /** The segments of which the host has a copy. */
  readonly copies: ReadonlySet<string> | ReadonlyMap<string, unknown>;
  /** The whole log directory could be listed. */
  readonly complete: boolean;
}

/** The name of a fact, or the argument of `looksBlankFrom`, whose result is sent as 0 or 1. */
type Subject = CopyFact | bigint;
type Question = readonly [segment: string, subject: Subject];

function readSubject(probe: CopyProbe | undefined, subject: Subject): bigint | null {
  if (typeof subject === 'string') return probe?.[subject]() ?? null;
  return probe?.looksBlankFrom?.(subject) ? 1n : 0n;
}

export const probeProcedure: Procedure<readonly Question[], readonly (bigint | null)[]> = {
  name: 'probe',
  isReadOnly: true,
  request: v.array(v.tuple([text, v.union([v.picklist(COPY_FACTS), big])])),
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
    return questions.map(([segment, subject]) => readSubject(probes.get(segment), subject));
  },
};

/**
 * Runs a pure check on the hosts' files. The check is repeated until the hosts have supplied every fact
 * that it asks for, so that only those copies are read.
 */
export async function withHostFiles<T>(
  controller: Controller,
  hosts: readonly HostCopies[],
  check: (files: ClusterFiles) => T,
): Promise<T> {
  const probed = new Map<string, bigint | null>();
  const unprobed = new Map<string, Question>();
  const probeOf = (node: string, segment: string): CopyProbe => {
    const ask = (fact: Subject) => () => {
      const value = probed.get(`${node}/${segment}/${fact}`);
      if (value === undefined) unprobed.set(`${segment}/${fact}`, [segment, fact]);
      return value ?? null;
    };
    return {
      node,
      looksBlankFrom: (size) => ask(size)() === 1n,
      ...Object.fromEntries(COPY_FACTS.map((fact) => [fact, ask(fact)])),
    } as CopyProbe;
  };
  const populated = hosts.filter(({ complete, copies }) => complete && copies.size > 0);
  const files: ClusterFiles = {
    segments: hosts.flatMap(({ copies }) => [...copies.keys()]),
    copiesOf: (segment) =>
      hosts.flatMap(({ node, copies }) => (copies.has(segment) ? probeOf(node, segment) : [])),
    emptyNodes: hosts.flatMap(({ node, complete, copies }) =>
      complete && copies.size === 0 ? node : [],
    ),
    missingOn: (segment) =>
      populated.flatMap(({ node, copies }) => (copies.has(segment) ? [] : node)),
  };
  for (;;) {
    const result = check(files);
    if (unprobed.size === 0) return result;
    await onEveryHost(controller, { label: 'Checking' }, hosts, async ({ host, node, copies }) => {
      const questions = [...unprobed.values()].filter(([segment]) => copies.has(segment));
      const values = questions.length > 0 ? await host.call(probeProcedure, questions) : [];
      if (values.length !== questions.length) throw protocolError('the wrong number of copies');
      for (const [at, [segment, fact]] of questions.entries())
        probed.set(`${node}/${segment}/${fact}`, itemAt(values, at));
    });
    unprobed.clear();
  }
}
