/* An operator who does exactly what `malachi` prints, until the nodes are started. */
import type { Settings } from '../server/settings.ts';
import {
  decide,
  DIAGNOSE,
  settingsIn,
  type Action,
  type GroupPosition,
  type Output,
} from './decide.ts';

/** Advice that takes more rounds is taken for a loop. */
const MAX_ROUNDS = 12;

export interface CommandResult {
  readonly status: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** What the operator can do. */
export interface Controls {
  readonly members: readonly string[];
  run(command: string): Promise<CommandResult>;
  stop(nodes: readonly string[]): Promise<void>;
  start(nodes: readonly string[], settings: Settings): void;
  /** Returns the problems of the nodes that do not become ready. */
  awaitReady(nodes: readonly string[]): Promise<string[]>;
  /** Commits the position with a client. */
  rewind(position: GroupPosition): Promise<void>;
}

/** What the operator knows about the incident. */
export interface Briefing {
  readonly mayAcceptLoss: boolean;
  /** See `Incident.answer`. */
  readonly answer?: string | undefined;
}

export class Operator {
  /** The advised commands that were run, from the first diagnosis. */
  readonly commands: string[] = [];
  readonly #controls: Controls;
  readonly #briefing: Briefing;
  /** The settings that a plan asks for on every node. */
  #planSettings: Settings = {};

  constructor(controls: Controls, briefing: Briefing) {
    this.#controls = controls;
    this.#briefing = briefing;
  }

  /** Throws if the advice fails, loops, or loses data without need. */
  async recover(): Promise<void> {
    let output: Output | undefined = await this.#consult(DIAGNOSE);
    for (let round = 0; output; round++) {
      if (round === MAX_ROUNDS) throw new Error(`the advice loops at: ${this.commands.at(-1)}`);
      const actions = decide(output, this.#controls.members, this.#briefing.answer);
      for (const action of actions) output = await this.#perform(action);
      if (actions.length === 0) return;
    }
  }

  async #perform(action: Action): Promise<Output | undefined> {
    switch (action.kind) {
      case 'consult':
        return this.#consult(action.command);
      case 'run':
        await this.#run(action.command, [0, 1]);
        break;
      case 'stop':
        await this.#controls.stop(action.nodes);
        break;
      case 'start':
        await this.#awaitReady(action.waitFor);
        this.#controls.start(action.nodes, { ...this.#planSettings, ...action.settings });
        break;
      case 'rewind':
        await this.#awaitReady(this.#controls.members);
        await this.#controls.rewind(action.position);
        break;
      case 'accept_loss':
        if (!this.#briefing.mayAcceptLoss)
          throw new Error(`the advice loses data: ${action.warning}`);
        break;
      case 'give_up':
        throw new Error(action.reason);
    }
    return undefined;
  }

  async #awaitReady(nodes: readonly string[]): Promise<void> {
    const problems = await this.#controls.awaitReady(nodes);
    if (problems.length > 0) throw new Error(problems.join(', '));
  }

  async #consult(command: string): Promise<Output> {
    // A refusal exits 4, and can still offer a command.
    const stdout = await this.#run(`${command} --json`, [0, 1, 4]);
    // In a line with several commands, only the last prints JSON.
    const output = JSON.parse(stdout.slice(stdout.lastIndexOf('\n{\n') + 1)) as Output;
    if (output.start_settings) this.#planSettings = settingsIn(output.start_settings.join(' '));
    return output;
  }

  async #run(command: string, expectedCodes: readonly number[]): Promise<string> {
    this.commands.push(command);
    const { status, stdout, stderr } = await this.#controls.run(command);
    if (!expectedCodes.includes(status))
      throw new Error(`"${command}" exits ${status}: ${stderr.trim().split('\n').at(-1)}`);
    return stdout;
  }
}
