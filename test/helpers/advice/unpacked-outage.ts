/* Runs commands on one of the stopped clusters of `fixtures/golden-ordinary`. */
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { schemaViolations } from '../cli/schema.js';
import { logName } from '../clusters/log-files.js';
import { tempDirectory } from '../disk/temp.js';
import { Console } from './console.js';
import { unpackOutage } from './real-outages.js';

interface Result {
  readonly status: number;
  readonly next?: readonly { readonly command: string; readonly data_loss: boolean }[];
  readonly plan?: { readonly expired_records?: number };
  readonly steps: readonly {
    readonly kind: string;
    readonly what: string;
    readonly commands: string[];
  }[];
  readonly summary: { readonly lost_records: number; readonly records: number };
}

const shell = new Console();

export class Outage {
  readonly cwd = tempDirectory();

  constructor(name: string, hasRaft: boolean, collection = 'reused-and-fenced') {
    // Test files share this module, so an afterAll here would close the console after the first file.
    shell.open();
    onTestFinished(() => shell.close());
    unpackOutage(`${collection}/${name}`, this.cwd, hasRaft);
  }

  path(path: string): string {
    return join(this.cwd, path);
  }

  /** The volumes as operands. */
  targets(access: string): string {
    if (access === 'local') return 'v';
    return ['n1', 'n2', 'n3'].map((host) => `${host}:${this.path(`v/${host}`)}`).join(' ');
  }

  shell(line: string) {
    return shell.runAny(line, this.cwd);
  }

  /** Runs any command line, and returns its output on one line. */
  text(line: string): string {
    return this.shell(line).stdout.replace(/\s+/g, ' ');
  }

  /** The records in `plan.json.discarded`, which exists only if it has any. */
  get discarded(): { readonly expired?: true }[] {
    const path = this.path('plan.json.discarded');
    if (!existsSync(path)) return [];
    const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1);
    expect(lines, 'an empty file is offered for review').not.toEqual([]);
    return lines.map((line) => JSON.parse(line) as object);
  }

  /** The number of records that `dump` reads from the local and remote quarantines. */
  get quarantinedRecords(): number {
    const dump = 'malachi dump $(find . -name "*malachi-quarantine") --format ndjson';
    return this.shell(dump).stdout.split('\n').length - 1;
  }

  run(line: string): Result {
    const { status, stdout } = shell.runAny(`${line.replaceAll(' --json', '')} --json`, this.cwd);
    const document = stdout.slice(stdout.lastIndexOf('\n{') + 1);
    expect(schemaViolations(document)).toEqual([]);
    return { ...(JSON.parse(document) as Result), status };
  }

  /** Follows the first advice, and returns the last exit code. */
  follow(line: string, left = 6): number {
    const { status, next: [first] = [] } = this.run(line);
    return first && status !== 0 && left > 0 ? this.follow(first.command, left - 1) : status;
  }

  files(directory: string): Record<string, Buffer> {
    const names = readdirSync(this.path(directory));
    return Object.fromEntries(
      names.map((name) => [name, readFileSync(this.path(join(directory, name)))]),
    );
  }

  /** The numbers of acknowledged records that no log directory has, and of expired records that one has. */
  get records() {
    const stored = Buffer.concat(
      readdirSync(this.path('v'), { recursive: true, encoding: 'utf8' })
        .filter((path) => /^n\d\/log\/[^/.]+\/\d+\.log$/.test(path))
        .map((path) => readFileSync(this.path(join('v', path)))),
    );
    const { acknowledged, expired } = JSON.parse(
      readFileSync(this.path('expected.json'), 'utf8'),
    ) as Record<'acknowledged' | 'expired', string[]>;
    return {
      missing: acknowledged.filter((value) => !stored.includes(value)).length,
      expired: expired.filter((value) => stored.includes(value)).length,
    };
  }

  /** Replaces a copy with records of the given time. */
  rewrite(directory: string, start: number, end: number, timestamp: bigint): void {
    for (const name of readdirSync(this.path(directory))) rmSync(this.path(join(directory, name)));
    const frames = Array.from({ length: end - start }, (_, n) =>
      encodeFrame({
        offset: BigInt(start + n),
        timestamp,
        key: null,
        value: Buffer.from('other'),
        headers: [],
      }),
    );
    writeFileSync(this.path(join(directory, logName(start))), Buffer.concat(frames));
  }
}
