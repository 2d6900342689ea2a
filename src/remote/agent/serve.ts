/*
 * `malachi agent` answers calls on its standard input and output until the input closes. Calls run
 * concurrently, and only locks and Raft replays outlive a call. The agent does no authentication: whoever
 * can start it can already write to the files.
 */
import type { Disk } from '../../disk/disk.js';
import { overlay } from '../../disk/overlay.js';
import { RaftReplays } from '../../engine/raft/raft-replays.js';
import { nextEventLoopTurn, yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { monotonicMs } from '../../engine/runtime/monotonic.js';
import { InvalidInputError, StorageError, isExpected } from '../../errors.js';
import { autoRunner } from '../../engine/runtime/auto-runner.js';
import { requestHead } from '../messages.js';
import { validated } from '../plan-schema.js';
import { BlockFlow, costOf } from '../transport/flow.js';
import {
  FrameReader,
  NO_CALL,
  buildId,
  encodeWireFrame,
  encodeGreeting,
  isSameBuild,
  protocolError,
  writeWireFrame,
  type Frame,
} from '../transport/frames.js';
import { sharedProgress } from '../transport/host.js';
import type { Agent, Procedure } from './agent.js';

export interface AgentProcess {
  readonly disk: Disk;
  readonly version: string;
  readonly jobs: number;
  readonly onInterrupt: OnInterrupt;
  readonly findProcedure: (name: string) => Promise<Procedure | undefined>;
  readonly input: AsyncIterable<Buffer>;
  readonly output: { result(bytes: Uint8Array): Promise<void>; readonly readerGone: boolean };
}

/** A worker must first compile the code for inventories. An agent reads about this much in that time. */
const MIN_PARALLEL_BYTES = 256 * 1024 * 1024;
const HEARTBEAT_MS = 250;
/**
 * How long to wait for the controller's greeting. A timeout means that the command prefix buffers the output.
 * The agent starts after the login, so a passphrase prompt is never mistaken for buffering.
 */
const ANSWER_MS = 3000;
/** Unless it waits for a block, an agent keeps its locks at least this long after the controller's last byte. */
const MIN_LOCK_SECONDS = 600;
/** A host has at most 1,000 nodes, and each can be a receiver and a source. */
const MAX_OPEN_CALLS = 4000;

/** `silent`: the controller stopped sending without closing, so pending output may never drain. */
type SessionEnd = 'closed' | 'silent';

/** @throws InvalidInputError if the input is not from a controller of the same version. */
export async function serve(host: AgentProcess): Promise<SessionEnd> {
  const { version, output } = host;
  await output.result(encodeGreeting(version));
  const reader = new FrameReader(host.input);
  const controller = await within(ANSWER_MS, reader.greeting());
  const isAnswered = controller !== undefined;
  if (isAnswered && !isSameBuild(controller, version))
    throw new InvalidInputError(
      `agent: expected a request from malachi ${buildId(version)}, found ${controller ?? 'none'}`,
    );
  await output.result(encodeWireFrame({ type: 'message', id: NO_CALL, value: { isAnswered } }));
  // Otherwise the agent exits, which makes the prefix deliver the output.
  return isAnswered ? new Session(host).run(reader) : 'closed';
}

interface OpenCall {
  readonly flow: BlockFlow;
  readonly isSingleUse: boolean;
  /** The procedure has returned. */
  readonly finished: Promise<unknown>;
  /** The response is written. */
  readonly answered: Promise<void>;
}

class Session {
  readonly #host: AgentProcess;
  readonly #locks: Agent['locks'] = new Map();
  readonly #replays = new RaftReplays();
  readonly #calls = new Map<number, OpenCall>();
  /** The number of calls that wait for a block. */
  #receivers = 0;
  #timeoutSeconds = Infinity;
  #silentSeconds = 0;
  /** A response was sent since the last tick. */
  #hasAnswered = true;
  #hasEnded = false;
  #failure: { readonly cause: unknown } | undefined;
  #stop: (end: SessionEnd) => void = () => undefined;

  constructor(host: AgentProcess) {
    this.#host = host;
  }

  async run(reader: FrameReader): Promise<SessionEnd> {
    const watchdog = setInterval(() => this.#tick(), 1000).unref();
    const end = await new Promise<SessionEnd>((resolve) => {
      this.#stop = resolve;
      this.#read(reader).catch((cause: unknown) => this.#fail(cause));
    });
    clearInterval(watchdog);
    this.#hasEnded = true;
    const calls = [...this.#calls.values()];
    // A single call still sends its blocks after the input has closed.
    for (const { flow, isSingleUse } of calls) if (!isSingleUse || this.#receivers > 0) flow.end();
    // No procedure may outlive the locks, and the locks must not wait for the connection.
    await Promise.allSettled(calls.map(({ finished }) => finished));
    for (const session of this.#locks.values()) session.close();
    if (end === 'closed') await Promise.all(calls.map(({ answered }) => answered));
    if (this.#failure) throw this.#failure.cause;
    return end;
  }

  get #lockExpirySeconds(): number {
    return Math.max(this.#timeoutSeconds, MIN_LOCK_SECONDS);
  }

  #fail(cause: unknown): void {
    this.#failure ??= { cause };
    this.#stop('closed');
  }

  /** Gives up on a dead connection, so that the locks are free when the operator tries again. */
  #tick(): void {
    const lockLimit = this.#locks.size > 0 ? this.#lockExpirySeconds : Infinity;
    const limit = this.#receivers > 0 ? this.#timeoutSeconds : lockLimit;
    if (++this.#silentSeconds > limit) this.#stop('silent');
    if (this.#host.output.readerGone) this.#stop('closed');
    // Only a write shows that the output has closed, which may have cut off the last response.
    if (this.#hasAnswered) this.#ping();
    this.#hasAnswered = false;
  }

  #ping(): void {
    void this.#write({ type: 'progress', id: NO_CALL, amount: 0 });
  }

  async #read(reader: FrameReader): Promise<void> {
    const beat = heartbeat(() => this.#ping());
    // On a slow connection, one frame can take longer than the timeout of either side.
    const onPart = (): void => {
      this.#silentSeconds = 0;
      beat(0);
    };
    for (let frame; (frame = await reader.next(onPart)) && !this.#hasEnded;) {
      // While the agent is not reading, the controller cannot be heard.
      this.#silentSeconds = -Infinity;
      const flow = this.#calls.get(frame.id)?.flow;
      if (frame.type === 'message') this.#start(frame.id, frame.value);
      else if (frame.type === 'block') await flow?.put(frame.bytes);
      else if (frame.type === 'credit') flow?.credit(frame.amount);
      else if (frame.type === 'end') flow?.end();
      this.#silentSeconds = 0;
    }
    this.#stop('closed');
  }

  #start(id: number, message: unknown): void {
    if (this.#calls.has(id) || this.#calls.size === MAX_OPEN_CALLS)
      throw protocolError('too many open calls');
    const { kind, target, timeoutSeconds, isSingleUse, body } = validated(
      requestHead,
      message,
      protocolError,
    );
    this.#timeoutSeconds = timeoutSeconds;
    const flow = new BlockFlow({ hasCredits: !isSingleUse });
    const answer = async (): Promise<object> => {
      try {
        const procedure = await this.#host.findProcedure(kind);
        if (!procedure) throw protocolError('an unknown request');
        const input = validated(procedure.request, body, protocolError);
        return {
          result: await procedure.run({ ...this.#services(id, flow), target }, input),
        };
      } catch (error) {
        if (!isExpected(error)) throw error;
        const { code, message, exitCode } = error;
        return { error: { code, message, exitCode } };
      } finally {
        flow.end();
      }
    };
    const finished = answer();
    const answered = finished
      .then((value) => this.#write({ type: 'message', id, value }))
      .catch((cause: unknown) => this.#fail(cause))
      .finally(() => {
        this.#calls.delete(id);
        this.#hasAnswered = true;
      });
    this.#calls.set(id, { flow, isSingleUse, finished, answered });
  }

  #write(frame: Frame<Uint8Array>): Promise<void> {
    return writeWireFrame(frame, (bytes) => this.#host.output.result(bytes));
  }

  #services(id: number, flow: BlockFlow): Omit<Agent, 'target'> {
    const { version, jobs, onInterrupt, output } = this.#host;
    const report = (type: 'progress' | 'total' | 'credit') => (amount: number) =>
      void this.#write({ type, id, amount });
    const beat = heartbeat(report('progress'));
    const disk = withHeartbeat(this.#host.disk, beat);
    return {
      disk,
      version,
      onInterrupt,
      locks: this.#locks,
      replays: this.#replays,
      lockExpirySeconds: this.#lockExpirySeconds,
      runner: autoRunner(disk, jobs, sharedProgress(beat, report('total')), MIN_PARALLEL_BYTES),
      advance: beat,
      send: async (bytes) => {
        if (!(await flow.reserve(bytes))) throw disconnected();
        await flow.flush(this.#write({ type: 'block', id, bytes }));
        if (output.readerGone) throw disconnected();
        await yieldToEventLoop();
      },
      receive: async () => {
        await yieldToEventLoop();
        if (this.#hasEnded) flow.end();
        if (this.#receivers++ === 0) this.#silentSeconds = 0;
        const block = await flow.take();
        this.#receivers--;
        if (!block) throw disconnected();
        report('credit')(costOf(block));
        return block;
      },
    };
  }
}

function disconnected(): StorageError {
  return new StorageError('ECONNRESET', 'connection', 'the controller stopped sending');
}

/** Returns `undefined` if the work takes longer. */
async function within<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  // Input that has already arrived is read first.
  const expiry = new Promise((resolve) => (timer = setTimeout(resolve, ms)))
    .then(nextEventLoopTurn)
    .then(() => undefined);
  try {
    return await Promise.race([work, expiry]);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns a function that collects progress and reports it at a limited rate. */
function heartbeat(report: (bytes: number) => void): (bytes: number) => void {
  let unreported = 0;
  let sentAt = monotonicMs();
  return (bytes) => {
    unreported += bytes;
    if (monotonicMs() - sentAt < HEARTBEAT_MS) return;
    report(unreported);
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
