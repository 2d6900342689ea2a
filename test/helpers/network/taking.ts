import type { Credentials } from '../../../src/operations/metadata/access.js';
import type { MetadataRequest } from '../../../src/operations/metadata/fetch-metadata.js';
import { LoginLimiter } from '../../../src/operations/metadata/login-limiter.js';
import { nodeNetwork } from '../../../src/network/node-network.js';
import { PASSWORD, USER, type FakeNode } from './played-node.js';

export const login: Credentials = { kind: 'login', user: USER, password: PASSWORD };

/** Builds a request for all topics of a mock node. Delays are recorded instead of awaited. */
export function requestOf(
  node: FakeNode,
  changes: Partial<MetadataRequest> = {},
): MetadataRequest & { readonly waits: number[] } {
  const waits: number[] = [];
  const sleep = (ms: number): Promise<void> => {
    waits.push(ms);
    return Promise.resolve();
  };
  return {
    url: node.url,
    access: login,
    topics: [],
    nodeName: null,
    network: nodeNetwork({ idleMs: 300, totalMs: 5000 }),
    now: () => 1_790_000_000_000,
    sleep,
    loginLimiter: new LoginLimiter({ sleep, monotonicMs: () => 0 }),
    ...changes,
    waits,
  };
}
