'use strict';
// Runs one command line after the other, each as `bin/malachi.js` does in a process of its own, whose start would take
// most of the time. Reads a request a line from the first pipe, and writes an answer a line to the second.
const { closeSync, openSync, readSync, writeSync } = require('node:fs');
const { Writable } = require('node:stream');

const requests = openSync(process.argv[2], 'r');
const answers = openSync(process.argv[3], 'w');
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

/** Lets the program write to these in place of its own streams. */
function collect(name) {
  const stream = new Collected();
  Object.defineProperty(process, name, { value: stream, configurable: true });
  return stream;
}

async function answer({ args, cwd }) {
  process.chdir(cwd);
  process.argv = [process.execPath, bin, ...args];
  const [stdout, stderr] = [collect('stdout'), collect('stderr')];
  const status = await run(args);
  for (const signal of SIGNALS) process.removeAllListeners(signal);
  return { status, stdout: stdout.text, stderr: stderr.text };
}

/** The next line, or null at the end. */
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
    const line = Buffer.from(`${JSON.stringify(await answer(request))}\n`);
    for (let at = 0; at < line.length;) at += writeSync(answers, line, at);
  }
  closeSync(answers);
}

void serve();
