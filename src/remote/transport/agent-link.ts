/* The controller's end of one connection to an agent. Any number of calls share it. */
import * as v from 'valibot';
import { StorageError } from '../../errors.js';
import type { Connection } from '../../network/connection.js';
import { validated } from '../plan-schema.js';
import { BlockFlow, costOf } from './flow.js';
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
} from './frames.js';
import { installAdvice, type Failure } from './host-failure.js';
import type { LinkServices, Transfer } from './link-services.js';

export type LinkFailure = Omit<Failure, 'argv'>;

export interface LinkCall extends Pick<Transfer, 'send' | 'receive'> {
  readonly request: unknown;
  readonly onProgress: (amount: number) => void;
  readonly onTotal: (amount: number) => void;
}

export type Reply = { readonly message: unknown } | { readonly failure: LinkFailure };

interface OpenCall extends LinkCall {
  readonly flow: BlockFlow;
  /** The number of the controller's own tasks that the call waits for, such as a pager or another host. */
  ownWaits: number;
  reply?: { readonly message: unknown };
  sendError?: { readonly cause: unknown };
}

export interface LinkOptions {
  /** Sends one call without waiting for the agent, and then closes the input. */
  readonly isSingleUse: boolean;
  /** Closes the input if the agent has not greeted by then, in case the prefix waits for its end. */
  readonly patienceSeconds: number;
}

const TICK_SECONDS = 0.25;
const handshake = v.object({ isAnswered: v.boolean() });

/** The host answers, but its agent is from another release or build. */
export class OtherBuildError extends StorageError {}

export function hostError(message: string): StorageError {
  return new StorageError('EHOST', 'connection', message);
}

export class AgentLink {
  /** `buffered`: the prefix holds back data until the agent exits. Rejects if the agent is unusable. */
  readonly opened: Promise<'ready' | 'buffered' | LinkFailure>;
  readonly isSingleUse: boolean;
  readonly #connection: Connection;
  readonly #reader: FrameReader;
  readonly #calls = new Map<number, OpenCall>();
  readonly #ticker: NodeJS.Timeout;
  readonly #unregister: () => void;
  #lastId = NO_CALL;
  #hasGreeted = false;
  #isReady = false;
  #hasClosedInput = false;
  #timedOut = false;
  #silentSeconds = 0;
  #secondsSincePing = 0;
  #error: { readonly cause: unknown } | undefined;
  #closed: Promise<LinkFailure> | undefined;

  constructor(connection: Connection, controller: LinkServices, options: LinkOptions) {
    this.isSingleUse = options.isSingleUse;
    this.#connection = connection;
    this.#reader = new FrameReader(this.#incoming());
    this.#unregister = controller.onInterrupt(() => connection.kill());
    const tick = (): void => this.#tick(controller.timeoutSeconds, options.patienceSeconds);
    this.#ticker = setInterval(tick, TICK_SECONDS * 1000).unref();
    if (this.isSingleUse) void connection.write(encodeGreeting(controller.version));
    this.opened = this.#greet(controller.version);
    void this.#read();
  }

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** @throws the error of `send` or `receive`, or a protocol error. */
  async call(request: LinkCall): Promise<Reply> {
    const id = ++this.#lastId;
    const flow = new BlockFlow({ hasCredits: !this.isSingleUse });
    const call: OpenCall = { ...request, flow, ownWaits: 0 };
    const message = encodeWireFrame({ type: 'message', id, value: call.request });
    if (this.isClosed) flow.end();
    this.#calls.set(id, call);
    try {
      void this.#send(id, call, message);
      for (let block; (block = await flow.take());) {
        if (!call.receive) throw protocolError('an unexpected block');
        call.ownWaits++;
        await call.receive(block);
        call.ownWaits--;
        this.#notify({ type: 'credit', id, amount: costOf(block) });
      }
    } catch (error) {
      flow.end();
      this.#notify({ type: 'end', id, amount: 0 });
      throw error;
    } finally {
      this.#calls.delete(id);
      if (this.isSingleUse) await this.close();
    }
    const error = call.sendError ?? (call.reply ? undefined : this.#error);
    if (error) throw error.cause;
    return call.reply ?? { failure: await this.close() };
  }

  /** Ends the agent and every open call. Idempotent. */
  close(): Promise<LinkFailure> {
    this.#closed ??= this.#shutDown();
    return this.#closed;
  }

  async #shutDown(): Promise<LinkFailure> {
    clearInterval(this.#ticker);
    for (const { flow } of this.#calls.values()) flow.end();
    const noise = this.#hasGreeted ? null : this.#reader.noise();
    const end = await this.#connection.close();
    this.#unregister();
    return { ...end, noise, timedOut: this.#timedOut, wasAnswered: this.#isReady };
  }

  async #send(id: number, call: OpenCall, message: Buffer): Promise<void> {
    const write = async (bytes: Buffer): Promise<void> => {
      await this.#connection.write(bytes);
      this.#silentSeconds = 0;
    };
    await write(message);
    const blocks = call.send?.[Symbol.asyncIterator]();
    try {
      while (blocks) {
        call.ownWaits++;
        const block = await blocks.next().finally(() => call.ownWaits--);
        if (block.done === true || !(await call.flow.reserve(block.value))) break;
        await writeWireFrame({ type: 'block', id, bytes: block.value }, write);
      }
    } catch (cause) {
      // The call still waits for its reply, so that the agent can remove its partial files.
      call.sendError = { cause };
    }
    if (blocks) await write(encodeWireFrame({ type: 'end', id, amount: 0 }));
    if (this.isSingleUse) this.#connection.closeInput();
  }

  #notify(frame: Frame): void {
    if (!this.isSingleUse && !this.isClosed) void this.#connection.write(encodeWireFrame(frame));
  }

  async *#incoming(): AsyncGenerator<Buffer> {
    for await (const chunk of this.#connection.output()) {
      // Output before the greeting may be a banner that never ends.
      if (this.#hasGreeted) this.#silentSeconds = 0;
      yield chunk;
    }
  }

  async #greet(version: string): AgentLink['opened'] {
    const greeting = await this.#reader.greeting();
    if (greeting === null) return this.close();
    if (greeting.endsWith('\r'))
      throw hostError(
        'the connection uses a terminal, which alters the data. Remove -t from the prefix, and requiretty from sudoers',
      );
    if (!isSameBuild(greeting, version))
      throw new OtherBuildError(
        'EHOST',
        'connection',
        `the host has malachi ${greeting}, but this is ${buildId(version)}. ${installAdvice(version)}`,
      );
    this.#hasGreeted = true;
    this.#silentSeconds = 0;
    if (this.#hasClosedInput) return 'buffered';
    if (!this.isSingleUse) void this.#connection.write(encodeGreeting(version));
    const frame = await this.#reader.next();
    if (!frame) return this.close();
    if (frame.type !== 'message') throw protocolError('an unexpected frame');
    this.#isReady = validated(handshake, frame.value, protocolError).isAnswered;
    return this.#isReady ? 'ready' : 'buffered';
  }

  /** Reads even while no call is open, so that a lost connection is known before the next call. */
  async #read(): Promise<void> {
    try {
      if ((await this.opened) === 'ready')
        for (let frame; (frame = await this.#reader.next());) await this.#dispatch(frame);
    } catch (cause) {
      this.#error = { cause };
    }
    await this.close();
  }

  async #dispatch(frame: Frame): Promise<void> {
    if (frame.id > this.#lastId) throw protocolError('a frame of an unknown call');
    const call = this.#calls.get(frame.id);
    // The controller has abandoned the call.
    if (!call) return;
    if (frame.type === 'block') await call.flow.put(frame.bytes);
    else if (frame.type === 'message') {
      call.reply = { message: frame.value };
      call.flow.end();
    } else if (frame.type === 'credit') call.flow.credit(frame.amount);
    else if (frame.type === 'total') call.onTotal(frame.amount);
    else call.onProgress(frame.amount);
  }

  /** Counts ticks instead of time, so that a busy or suspended controller does not blame the host. */
  #tick(timeoutSeconds: number, patienceSeconds: number): void {
    const calls = [...this.#calls.values()];
    const isHostsTurn =
      (!this.#isReady && calls.length === 0) || calls.some(({ ownWaits }) => ownWaits === 0);
    this.#silentSeconds = isHostsTurn ? this.#silentSeconds + TICK_SECONDS : 0;
    if (this.#silentSeconds > timeoutSeconds) {
      this.#timedOut = true;
      this.#connection.kill();
    } else if (!this.#hasGreeted && this.#silentSeconds > patienceSeconds) {
      this.#hasClosedInput = true;
      this.#connection.closeInput();
    }
    this.#secondsSincePing += TICK_SECONDS;
    if (!this.#isReady || this.#secondsSincePing < Math.min(timeoutSeconds, 60) / 4) return;
    this.#secondsSincePing = 0;
    this.#notify({ type: 'progress', id: NO_CALL, amount: 0 });
  }
}
