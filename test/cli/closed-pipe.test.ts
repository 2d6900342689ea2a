/* A reader that closes the pipe, as `head` does, must not turn an unfinished scan into exit code 0. */
import { Writable } from 'node:stream';
import { expect, test } from 'vitest';
import { Context } from '../../src/cli/context.js';
import { runProgram } from '../../src/cli/program.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { Output } from '../../src/output/output.js';
import { withoutProcesses } from '../helpers/disk/quiet-disk.js';
import { frames } from '../helpers/gate/metadata.js';
import { logPath, Site } from '../helpers/gate/site.js';

/** Enough for each streamed result to be written in several parts. */
const SEGMENTS = Array.from({ length: 300 }, (_, seq) => ({ seq, start: seq * 2, length: 2 }));

/** The first copy of n1 ends in a torn write if `isTorn` is set. */
function largeSite(isTorn: boolean): Site {
  const site = new Site(['n1', 'n2']);
  site.writeMetadata(SEGMENTS);
  for (const segment of SEGMENTS) {
    const log = frames(segment.start, segment.start + 2);
    const isFirst = segment.seq === 0;
    site.write(logPath('n1', segment), isTorn && isFirst ? log.subarray(0, -20) : log);
    site.write(logPath('n2', segment), log);
  }
  return site;
}

async function intoClosedPipe(words: readonly string[]) {
  let stderr = '';
  const closed = new Writable({
    write: (_chunk, _encoding, done) => done(Object.assign(new Error('closed'), { code: 'EPIPE' })),
  });
  const errors = new Writable({
    write: (chunk, _encoding, done) => {
      stderr += String(chunk);
      done();
    },
  });
  const output = new Output(closed as NodeJS.WriteStream, errors as NodeJS.WriteStream);
  const context = new Context(withoutProcesses(nodeDisk), output);
  const exitCode = await runProgram(context, words);
  return { exitCode, stderr };
}

test.each([
  ['intact', 3, 0],
  ['torn', 1, 1],
])(
  'on %s copies, an unfinished scan exits %i in silence, and a finished check %i',
  async (state, unfinished, finished) => {
    const site = largeSite(state === 'torn');
    const nodes = Object.entries(site.nodes).map(([node, root]) => `--node ${node}=${root}`);
    const cluster = `${site.at('v')} --metadata ${site.at('metadata.json')} --json`;
    const copy = site.at('v/n1/log/orders-r0-s0');
    const expected = {
      [`inspect ${site.at('v')} --json`]: unfinished,
      [`recover ${site.at('v')} --json`]: unfinished,
      [`compare ${cluster}`]: unfinished,
      [`repair ${cluster}`]: unfinished,
      [`salvage ${copy} --out - --format ndjson`]: unfinished,
      [`inventory ${nodes.join(' ')} --records`]: 3,
      [`inspect ${copy}`]: finished,
      [`settle ${cluster}`]: finished,
      [`dump ${site.at('v/n2/log')}`]: 0,
    };
    for (const [line, exitCode] of Object.entries(expected))
      expect(await intoClosedPipe(line.split(' ')), line).toEqual({ exitCode, stderr: '' });
  },
);
