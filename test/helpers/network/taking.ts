import { readFileSync } from 'node:fs';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { onTestFinished } from 'vitest';
import type { Credentials } from '../../../src/operations/metadata/access.js';
import type { MetadataRequest } from '../../../src/operations/metadata/fetch-metadata.js';
import { LoginLimiter } from '../../../src/operations/metadata/login-limiter.js';
import { NodeUrl } from '../../../src/operations/metadata/node-url.js';
import { nodeNetwork } from '../../../src/network/node-network.js';
import { API_TOKEN, PASSWORD, USER, type FakeNode } from './played-node.js';
import { CERTIFICATE_FILE } from './recordings.js';

export const login: Credentials = { kind: 'login', user: USER, password: PASSWORD };
export const apiToken: Credentials = { kind: 'token', token: API_TOKEN };

/** Trusts the certificate of the mock nodes in this process, until the test ends. */
export function trustFakeNodes(): void {
  const trusted = getCACertificates();
  setDefaultCACertificates([readFileSync(CERTIFICATE_FILE, 'utf8')]);
  onTestFinished(() => setDefaultCACertificates(trusted));
}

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
    url: new NodeUrl(node.url),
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
