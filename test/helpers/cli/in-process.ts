import { execFileSync } from 'node:child_process';
import { Writable } from 'node:stream';
import { parse } from 'lossless-json';
import { Context } from '../../../src/cli/context.js';
import { runProgram } from '../../../src/cli/program.js';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { MalachiError } from '../../../src/errors.js';
import { Output } from '../../../src/output/output.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { requireSoundAdvice } from '../printed/check-advice.js';
import { contactsNode, requireOwnServer } from './own-server.js';

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the CLI in the test process, which is much faster than spawning it. */
export async function runInProcess(
  argv: readonly string[],
  disk: Disk = nodeDisk,
): Promise<CommandResult> {
  const out = new Collected();
  const err = new Collected();
  const output = new Output(
    out as unknown as NodeJS.WriteStream,
    err as unknown as NodeJS.WriteStream,
  );
  requireOwnServer(argv);
  const context = new Context(withoutProcesses(disk), output);
  let exitCode: number;
  try {
    exitCode = await runProgram(context, argv);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    output.error(error.message);
    exitCode = error.exitCode;
  } finally {
    await context.agents?.close();
  }
  await output.finish();
  const result = { exitCode, stdout: out.text, stderr: err.text };
  return requireSoundAdvice(argv, result, { cwd: process.cwd() });
}

/**
 * Runs malachi commands in this process and other commands in a shell. Skips `malachi metadata`:
 * the existing file stands in for the node's response.
 */
export async function follow(line: string, cwd: string): Promise<CommandResult> {
  // Commands in these tests need no shell quoting or expansion.
  const [program = '', ...words] = line.split(' ');
  if (program === 'malachi') {
    if (contactsNode(words)) return { exitCode: 0, stdout: '', stderr: '' };
    // The default quarantine is in the working directory.
    const home = process.cwd();
    process.chdir(cwd);
    return runInProcess(words).finally(() => process.chdir(home));
  }
  const stdout = execFileSync('sh', ['-c', line], { cwd, encoding: 'utf8' });
  return { exitCode: 0, stdout, stderr: '' };
}

export function parseLossless<T>(text: string): T {
  return parse(text, null, (digits) => BigInt(digits)) as T;
}

class Collected extends Writable {
  text = '';

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    this.text += chunk.toString('utf8');
    done();
  }
}
