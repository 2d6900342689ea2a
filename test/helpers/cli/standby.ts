import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { requireSoundAdvice } from '../printed/check-advice.js';

const program = fileURLToPath(new URL('standby.cjs', import.meta.url));

export interface CliResult {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A reusable child process that runs CLI commands. It exits when its parent does. */
export class Standby {
  readonly #requests: number;
  readonly #responses: number;

  constructor(env: Record<string, string>) {
    const place = mkdtempSync(join(tmpdir(), 'malachi-standby-'));
    const pipes = ['requests', 'responses'].map((name) => join(place, name));
    execFileSync('mkfifo', pipes);
    const child = spawn(process.execPath, [program, ...pipes], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    child.unref();
    // Opening a FIFO blocks until the child opens the other end.
    this.#requests = openSync(pipes[0] ?? '', 'w');
    this.#responses = openSync(pipes[1] ?? '', 'r');
    rmSync(place, { recursive: true });
  }

  run(args: readonly string[], cwd: string): CliResult {
    writeSync(this.#requests, `${JSON.stringify({ args, cwd })}\n`);
    const chunks: Buffer[] = [];
    const buffer = Buffer.allocUnsafe(1 << 16);
    do {
      const bytes = readSync(this.#responses, buffer);
      if (bytes === 0) throw new Error(`malachi ${args.join(' ')}: ended without a response`);
      chunks.push(Buffer.from(buffer.subarray(0, bytes)));
    } while (chunks.at(-1)?.at(-1) !== 10);
    const result = JSON.parse(Buffer.concat(chunks).toString()) as CliResult;
    return requireSoundAdvice(args, result, { cwd });
  }
}
