/* The answers of real nodes, from `fixtures/node-api`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fixtures } from '../clusters/golden.js';

export const RELEASES = ['0.28.4', '0.29.3', '0.30.0'] as const;
export type Release = (typeof RELEASES)[number];

export const NODE_API = join(fixtures, 'node-api');
export const CERTIFICATE_FILE = join(NODE_API, 'tls-cert.pem');

export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** `bytes` are sent in place of HTTP, before the connection is closed. */
export type Answer = HttpAnswer | { readonly bytes: string };

export function recorded(release: Release, name: string): Answer {
  const text = readFileSync(join(NODE_API, `${release}.json`), 'utf8');
  const answer = (JSON.parse(text) as Record<string, Answer>)[name];
  if (!answer) throw new Error(`no recording ${name} of ${release}`);
  return answer;
}

export function recordedHttp(release: Release, name: string): HttpAnswer {
  const answer = recorded(release, name);
  if ('bytes' in answer) throw new Error(`the recording ${name} of ${release} is not HTTP`);
  return answer;
}

export function recordedJson(release: Release, name: string): Record<string, unknown> {
  return JSON.parse(recordedHttp(release, name).body) as Record<string, unknown>;
}
