/* Builds a cluster with one active segment, and follows the advice for it. */
import { expect, onTestFinished } from 'vitest';
import { schemaViolations } from '../cli/schema.js';
import { flipBit, orderBatch, orderFrames } from '../clusters/order-batches.js';
import type { Segment } from '../gate/metadata.js';
import { Site, copyPath, logPath } from '../gate/site.js';
import { Console } from './console.js';

interface Result {
  readonly next: readonly { readonly command: string; readonly data_loss: boolean }[];
  readonly steps?: readonly {
    readonly kind: string;
    readonly commands: readonly string[];
    readonly choices?: readonly { readonly commands: readonly string[] }[];
  }[];
}

export const ACTIVE: Segment = { seq: 0, start: 0, length: null };
export const LIVE = logPath('n1', ACTIVE);
export const savedOn = (host: string): string =>
  logPath(host, ACTIVE).replace('-s0/', '-s0.corrupt/');
const shell = new Console();

export function sh({ cwd }: Site, line: string) {
  shell.open();
  onTestFinished(() => shell.close());
  return shell.runAny(line, cwd);
}

export function run(site: Site, line: string) {
  const { status, stdout } = sh(site, `${line.replaceAll(' --json', '')} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  return { ...(JSON.parse(stdout) as Result), status };
}

/** Runs the first next command until there is none, even if it accepts a loss. */
export function follow(site: Site, targets: string) {
  const diagnose = `malachi diagnose ${targets}`;
  let [next] = run(site, diagnose).next;
  let acceptsLoss = false;
  for (let count = 0; next; count++) {
    expect(count, 'the advice does not end').toBeLessThan(8);
    acceptsLoss ||= next.data_loss;
    [next] = run(site, next.command.replace(/--apply\b/, '--apply --yes')).next;
  }
  const records = site.hosts.map((host) =>
    site
      .run(`dump ${copyPath(host, ACTIVE)} --format ndjson`)
      .stdout.split('\n')
      .slice(0, -1),
  );
  return { status: run(site, diagnose).status, acceptsLoss, records };
}

/** The six frames of a log. */
export const FORMATS = {
  records: Array.from({ length: 6 }, (_, at) => orderFrames(at, at + 1)),
  batches: Array.from({ length: 6 }, (_, at) => orderBatch(3 * at, 3 * at + 3, { codec: 'none' })),
};

export const flipped = (frame: Buffer): Buffer => flipBit(frame, frame.length - 8);
export const garbled = (frame: Buffer): Buffer =>
  Buffer.from(frame).fill('?', 60, frame.length - 4);
export const padded = (frame: Buffer): Buffer => Buffer.concat([frame, Buffer.alloc(4096)]);

export function siteWith(hosts: readonly string[]): Site {
  const site = new Site(hosts);
  site.writeMetadata([ACTIVE]);
  for (const host of hosts)
    site.write(`v/${host}/log/malachi.format`, 'format=2\nwritten_by=0.28.4\nrequires=0.25.0\n');
  return site;
}
