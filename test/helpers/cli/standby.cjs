'use strict';
// Runs CLI commands sequentially, as `bin/malachi.js` would, without the cost of starting a process
// for each. Reads JSON requests from the first pipe and writes JSON responses to the second, one
// per line.
const { closeSync, openSync, readSync, writeSync } = require('node:fs');
const { PassThrough, Writable } = require('node:stream');

const requests = openSync(process.argv[2], 'r');
const responses = openSync(process.argv[3], 'w');
const bin = require.resolve('../../../bin/malachi.js');
const { run } = require('../../../dist/bundle/main.js');
const SIGNALS = ['SIGHUP', 'SIGINT', 'SIGTERM'];

class Collected extends Writable {
  chunks = [];

  _write(chunk, _, done) {
    this.chunks.push(chunk);
    done();
  }

  get text() {
    return Buffer.concat(this.chunks).toString();
  }
}

/** Replaces process.stdout or process.stderr with a stream that captures the output. */
function collect(name) {
  const stream = new Collected();
  Object.defineProperty(process, name, { value: stream, configurable: true });
  return stream;
}

async function handle({ args, cwd }) {
  process.chdir(cwd);
  process.argv = [process.execPath, bin, ...args];
  const [stdout, stderr] = [collect('stdout'), collect('stderr')];
  // A command may destroy its input. For the real stream, that closes descriptor 0, and Node later aborts.
  Object.defineProperty(process, 'stdin', { value: new PassThrough().end(), configurable: true });
  const status = await run(args);
  for (const signal of SIGNALS) process.removeAllListeners(signal);
  return { status, stdout: stdout.text, stderr: stderr.text };
}

/** Returns the next request, or null when the pipe is closed. */
function nextRequest() {
  const chunks = [];
  const buffer = Buffer.alloc(1 << 16);
  for (;;) {
    const bytes = readSync(requests, buffer);
    if (bytes === 0) return null;
    chunks.push(Buffer.from(buffer.subarray(0, bytes)));
    if (buffer[bytes - 1] === 10) return JSON.parse(Buffer.concat(chunks).toString());
  }
}

async function serve() {
  for (let request = nextRequest(); request !== null; request = nextRequest()) {
    const line = Buffer.from(`${JSON.stringify(await handle(request))}\n`);
    for (let at = 0; at < line.length;) at += writeSync(responses, line, at);
  }
  closeSync(responses);
}

void serve();
