/* Reads, on each host, the few facts about its copies that `authorize` asks for. */
import * as v from 'valibot';
import { itemAt } from '../../basics/lists.js';
import { probeCopy } from '../../engine/cluster/cluster-files.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import type { ClusterFiles } from '../../policy/metadata/check-metadata.js';
import type { CopyProbe } from '../../policy/metadata/check-seal.js';
import type { Procedure } from '../../remote/agent/agent.js';
import { protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost } from '../../remote/transport/hosts.js';
import { big, texts } from './schemas.js';

export interface HostCopies {
  readonly host: Host;
  readonly node: string;
  /** The segments of which the host has a copy. */
  readonly copies: ReadonlySet<string> | ReadonlyMap<string, unknown>;
  /** The whole log directory could be listed. */
  readonly complete: boolean;
}

type ProbedCopy = Readonly<Record<Exclude<keyof CopyProbe, 'node'>, bigint | null>>;

export const probeProcedure: Procedure<readonly string[], readonly ProbedCopy[]> = {
  name: 'probe',
  isReadOnly: true,
  request: texts,
  response: v.array(
    v.object(v.entriesFromList(['baseOffset', 'firstTimestamp', 'logicalBytes'], v.nullable(big))),
  ),
  run: async ({ disk, target }, segments) => {
    const listing = await RootListing.of(disk, target.root, ANY_FORMAT);
    return segments.map((segment) => {
      const probe = probeCopy(disk, target.node, listing.directoryOf(segment));
      return {
        baseOffset: probe.baseOffset(),
        firstTimestamp: probe.firstTimestamp(),
        logicalBytes: probe.logicalBytes(),
      };
    });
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
  const probed = new Map<string, ProbedCopy>();
  const unprobed = new Set<string>();
  const probeOf = (node: string, segment: string): CopyProbe => {
    const fact = (key: keyof ProbedCopy) => () => {
      const copy = probed.get(`${node}/${segment}`);
      if (!copy) unprobed.add(segment);
      return copy ? copy[key] : null;
    };
    const baseOffset = fact('baseOffset');
    const firstTimestamp = fact('firstTimestamp');
    return { node, baseOffset, firstTimestamp, logicalBytes: fact('logicalBytes') };
  };
  const populated = hosts.filter(({ complete, copies }) => complete && copies.size > 0);
  const files: ClusterFiles = {
    segments: hosts.flatMap(({ copies }) => [...copies.keys()]),
    copiesOf: (segment) =>
      hosts.flatMap(({ node, copies }) => (copies.has(segment) ? probeOf(node, segment) : [])),
    missingOn: (segment) =>
      populated.flatMap(({ node, copies }) => (copies.has(segment) ? [] : node)),
  };
  for (;;) {
    const result = check(files);
    if (unprobed.size === 0) return result;
    await onEveryHost(controller, { label: 'Checking' }, hosts, async ({ host, node, copies }) => {
      const segments = [...unprobed].filter((segment) => copies.has(segment));
      const facts = segments.length > 0 ? await host.call(probeProcedure, segments) : [];
      if (facts.length !== segments.length) throw protocolError('the wrong number of copies');
      for (const [at, segment] of segments.entries())
        probed.set(`${node}/${segment}`, itemAt(facts, at));
    });
    unprobed.clear();
  }
}
