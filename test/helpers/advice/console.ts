/* Runs command lines as printed. Its `ssh` runs commands on this machine. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bin } from '../cli/cli.js';
import { Standby, type CliResult } from '../cli/standby.js';
import { requireSoundAdviceOfLine } from '../printed/check-advice.js';
import { SKIP_SSH_OPTIONS } from '../remote/ssh-volumes.js';

const SHORTCUTS = fileURLToPath(new URL('shortcuts.cjs', import.meta.url));

/** A line that needs no shell. */
const PLAIN = /^malachi [\w@=:./ -]+$/;

export class Console {
  readonly #programs = mkdtempSync(join(tmpdir(), 'malachi-programs-'));
  readonly #environment = {
    PATH: `${this.#programs}:${process.env['PATH']}`,
    NODE_OPTIONS: `--require ${JSON.stringify(SHORTCUTS)}`,
    NODE_COMPILE_CACHE: join(this.#programs, 'cache'),
  };
  readonly #standby = new Standby(this.#environment);

  constructor() {
    this.open();
  }

  /** Writes the programs, which `close` removes. */
  open(): void {
    mkdirSync(this.#programs, { recursive: true, mode: 0o700 });
    const script = (name: string, text: string): void =>
      writeFileSync(join(this.#programs, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    script('ssh', `${SKIP_SSH_OPTIONS}\nshift\neval "$*"`);
    script('malachi', `exec "${process.execPath}" "${bin}" "$@"`);
  }

  /** @throws Error if the line runs a `malachi` command other than `diagnose` or `apply`. */
  run(line: string, cwd: string): CliResult {
    if (/(^|&& |; )malachi (?!diagnose |apply )/.test(line)) throw new Error(`unexpected: ${line}`);
    return this.runAny(line, cwd);
  }

  runAny(line: string, cwd: string): CliResult {
    if (PLAIN.test(line)) return this.#standby.run(line.split(' ').slice(1), cwd);
    const ran = spawnSync('sh', ['-c', line], { cwd, env: this.#environment, encoding: 'utf8' });
    return requireSoundAdviceOfLine(line, { ...ran, status: ran.status ?? -1 }, { cwd });
  }

  close(): void {
    rmSync(this.#programs, { recursive: true, force: true });
  }
}
