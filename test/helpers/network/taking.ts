import type { Credentials } from '../../../src/operations/metadata/access.js';
import type { MetadataRequest } from '../../../src/operations/metadata/fetch-metadata.js';
import { nodeNetwork } from '../../../src/network/node-network.js';
import { PASSWORD, USER, type FakeNode } from './played-node.js';

export const login: Credentials = { kind: 'login', user: USER, password: PASSWORD };

/** Builds a request for all topics of a mock node. Delays are recorded instead of awaited. */
export function requestOf(
  node: FakeNode,
  changes: Partial<MetadataRequest> = {},
): MetadataRequest & { readonly waits: number[] } {
  const waits: number[] = [];
  return {
    url: node.url,
    access: login,
    topics: [],
    nodeName: null,
    network: nodeNetwork({ idleMs: 300, totalMs: 5000 }),
    now: () => 1_790_000_000_000,
    sleep: (ms) => {
      waits.push(ms);
      return Promise.resolve();
    },
    ...changes,
    waits,
  };
}
