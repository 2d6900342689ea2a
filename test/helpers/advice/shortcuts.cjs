// Preload with --require. Avoids two costs that together are two thirds of the sweep: searching all processes for
// open files, and starting an agent for each host. An agent runs in this process, behind the real protocol.
const childProcess = require('node:child_process');
const { EventEmitter } = require('node:events');
const fs = require('node:fs');
const { PassThrough } = require('node:stream');

const { readdirSync } = fs;
const { spawn } = childProcess;
/** The inputs of the agents that have yet to ask for `process.stdin`, oldest first. */
const inputs = [];

const define = (name, how) => Object.defineProperty(process, name, { ...how, configurable: true });

function startAgent() {
  const { run } = require('../../../dist/bundle/main.js');
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const child = Object.assign(new EventEmitter(), { stdin, stdout, stderr, signalCode: null });
  const own = { stdout: process.stdout, stderr: process.stderr };
  // The controller destroys its ends, which a real agent sees as the end of its input.
  const [input, output] = [new PassThrough(), new PassThrough()];
  stdin.on('data', (chunk) => input.write(Buffer.from(chunk))).on('close', () => input.end());
  output.on('data', (chunk) => stdout.destroyed || stdout.write(Buffer.from(chunk)));
  inputs.push(input);
  define('stdin', { get: () => inputs.shift() ?? { isTTY: false } });
  define('stdout', { value: output });
  define('stderr', { value: stderr });
  process.setMaxListeners(0);
  void run(['agent']).then((exitCode) => {
    stdout.end();
    Object.assign(child, { exitCode }).emit('close');
  });
  for (const [name, value] of Object.entries(own)) define(name, { value });
  return Object.assign(child, { kill: () => undefined, unref: () => undefined });
}

fs.readdirSync = (path, options) => (path === '/proc' ? [] : readdirSync(path, options));
childProcess.spawn = (program, args, options) =>
  program === 'ssh' && args.at(-1) === 'agent' ? startAgent() : spawn(program, args, options);
require('node:module').syncBuiltinESMExports();
