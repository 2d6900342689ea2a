/*
 * `malachi agent` answers one request on its standard input and output, then exits. It keeps no
 * state between requests and does no authentication: whoever can start it can already write to the
 * files.
 */
import type { GenericSchema } from 'valibot';
import type { Disk } from '../../disk/disk.js';
import { overlay } from '../../disk/overlay.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';
import { InvalidInputError, StorageError, isExpected } from '../../errors.js';
import { autoRunner } from '../../jobs/auto-runner.js';
import { MAX_TIMER_MS } from '../../network/connection.js';
import { REQUESTS, requestHead, type RequestKind, type Requests } from '../messages.js';
import { validated } from '../plan-schema.js';
import {
  FrameReader,
  buildId,
  encodeBlock,
  encodeGreeting,
  isSameBuild,
  encodeMessage,
  encodeProgress,
  protocolError,
} from '../transport/frames.js';
import type { Procedure } from './agent.js';
import { sharedProgress } from '../transport/host.js';
import { handleRequest } from './handlers.js';

export interface AgentProcess {
  readonly disk: Disk;
  readonly version: string;
  readonly jobs: number;
  readonly onInterrupt: OnInterrupt;
  readonly loadProcedures: () => Promise<readonly Procedure<never, unknown>[]>;
  readonly input: AsyncIterable<Buffer>;
  readonly output: { result(bytes: Uint8Array): Promise<void>; readonly readerGone: boolean };
}

const HEARTBEAT_MS = 250;

/** @throws InvalidInputError if the input is not from a controller of the same version. */
export async function serve(host: AgentProcess): Promise<void> {
  const { version, output } = host;
  await output.result(encodeGreeting(version));
  const reader = new FrameReader(host.input);
  const controller = await reader.greeting();
  if (!isSameBuild(controller, version))
    throw new InvalidInputError(
      `agent: expected a request from malachi ${buildId(version)}, found ${controller ?? 'none'}`,
    );
  try {
    await output.result(encodeMessage({ result: await answer(host, reader) }));
  } catch (error) {
    if (!isExpected(error)) throw error;
    const { code, message, exitCode } = error;
    await output.result(encodeMessage({ error: { code, message, exitCode } }));
  }
}

async function answer(host: AgentProcess, reader: FrameReader): Promise<unknown> {
  const { version, jobs, onInterrupt, output } = host;
  const frame = await reader.next();
  if (frame?.type !== 'message') throw disconnected();
  const { kind, target, timeoutSeconds, body } = validated(requestHead, frame.value, protocolError);
  const beat = heartbeat(output);
  const disk = withHeartbeat(host.disk, beat);
  const sendTotal = (total: number): void => void output.result(encodeProgress(total, 'total'));
  const agent = {
    disk,
    target,
    version,
    onInterrupt,
    runner: autoRunner(disk, jobs, sharedProgress(beat, sendTotal)),
    advance: beat,
    send: async (bytes: Uint8Array) => {
      await output.result(encodeBlock(bytes));
      if (output.readerGone) throw disconnected();
    },
    receive: async () => {
      // Give up on a dead connection, so that the lock is free when the operator tries again.
      const next = await withTimeout(reader.next(), timeoutSeconds);
      if (next?.type !== 'block') throw disconnected();
      return next.bytes;
    },
  };
  if (!isRequestKind(kind)) {
    const procedure = (await host.loadProcedures()).find(({ name }) => name === kind);
    if (!procedure) throw protocolError('an unknown request');
    return procedure.run(agent, body as never);
  }
  const schema: GenericSchema<unknown, Requests[RequestKind]> = REQUESTS[kind];
  return handleRequest(agent, kind, validated(schema, body, protocolError));
}

function isRequestKind(kind: string): kind is RequestKind {
  return Object.hasOwn(REQUESTS, kind);
}

function disconnected(): StorageError {
  return new StorageError('ECONNRESET', 'connection', 'the controller stopped sending');
}

async function withTimeout<T>(work: Promise<T>, seconds: number): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  const expiry = new Promise<null>((resolve) => {
    timer = setTimeout(() => resolve(null), Math.min(seconds * 1000, MAX_TIMER_MS));
  });
  try {
    return await Promise.race([work, expiry]);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns a function that collects progress and reports it at a limited rate. */
function heartbeat(output: AgentProcess['output']): (bytes: number) => void {
  let unreported = 0;
  let sentAt = monotonicMs();
  return (bytes) => {
    unreported += bytes;
    if (monotonicMs() - sentAt < HEARTBEAT_MS) return;
    void output.result(encodeProgress(unreported));
    unreported = 0;
    sentAt = monotonicMs();
  };
}

/** Heartbeats follow disk calls instead of a timer, so that a hung disk causes a timeout. */
function withHeartbeat(disk: Disk, beat: (bytes: number) => void): Disk {
  const beating =
    <Args extends unknown[], Result>(call: (...args: Args) => Result) =>
    (...args: Args): Result => {
      beat(0);
      return call(...args);
    };
  return overlay(disk, {
    read: beating(disk.read.bind(disk)),
    write: beating(disk.write.bind(disk)),
    readDirectory: beating(disk.readDirectory.bind(disk)),
  });
}
