import { execFileSync } from 'node:child_process';
import { Writable } from 'node:stream';
import { parse } from 'lossless-json';
import { Context } from '../../../src/cli/context.js';
import { buildProgram } from '../../../src/cli/program.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { MalachiError } from '../../../src/errors.js';
import { Output } from '../../../src/output/output.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { asksNode, requireOwnServer } from './own-server.js';

/** What a command line came to. */
export interface Ran {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a command line of the toolkit in this process, a thousand times faster than by starting one. */
export async function runHere(argv: readonly string[]): Promise<Ran> {
  const out = new Collected();
  const err = new Collected();
  const output = new Output(
    out as unknown as NodeJS.WriteStream,
    err as unknown as NodeJS.WriteStream,
  );
  requireOwnServer(argv);
  const context = new Context(withoutProcesses(nodeDisk), output);
  let failed = 0;
  try {
    const program = await buildProgram(context, argv);
    await program.parseAsync(argv, { from: 'user' });
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    output.error(error.message);
    failed = error.exitCode;
  }
  await output.finish();
  return { exitCode: Math.max(context.exitCode, failed), stdout: out.text, stderr: err.text };
}

/**
 * Runs a command line as a shell would: those of the toolkit here, others in their own process. No node is asked for
 * metadata: what is there is what one would answer.
 */
export async function follow(line: string, cwd: string): Promise<Ran> {
  // Lines of these tests have no word that a shell would change.
  const [program = '', ...words] = line.split(' ');
  if (program === 'malachi') {
    return asksNode(words) ? { exitCode: 0, stdout: '', stderr: '' } : runHere(words);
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
