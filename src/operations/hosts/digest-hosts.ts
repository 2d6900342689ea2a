/* Hashes parts of copies on their hosts. No record leaves a host. */
import * as v from 'valibot';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import { digestBytes } from '../../engine/reading/digest-bytes.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import type { Procedure } from '../../remote/agent/agent.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost } from '../../remote/transport/hosts.js';
import type { CopyBytes } from '../diagnose/survey.js';

const position = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

export const digestProcedure: Procedure<
  readonly Omit<CopyBytes, 'node'>[],
  readonly (string | null)[]
> = {
  name: 'digest-bytes',
  isReadOnly: true,
  request: v.array(v.object({ segment: v.string(), from: position, to: position })),
  response: v.array(v.nullable(v.string())),
  run: async ({ disk, target }, parts) => {
    const listing = await RootListing.of(disk, target.root, ANY_FORMAT);
    const digests: (string | null)[] = [];
    for (const part of parts) {
      const directory = listing.get(part.segment);
      digests.push(directory ? digestBytes(disk, directory, part) : null);
      await yieldToEventLoop();
    }
    return digests;
  },
};

/** Returns the result of `digestBytes` for each part. */
export async function digestOnHosts(
  controller: Controller,
  hosts: readonly { readonly host: Host }[],
  parts: readonly CopyBytes[],
): Promise<(string | null)[]> {
  const digests = new Map<CopyBytes, string | null | undefined>();
  await onEveryHost(controller, { label: 'Checking' }, hosts, async ({ host }) => {
    const own = parts.filter(({ node }) => node === host.target.node);
    const values = own.length > 0 ? await host.call(digestProcedure, own) : [];
    for (const [at, part] of own.entries()) digests.set(part, values[at]);
  });
  return parts.map((part) => digests.get(part) ?? null);
}
