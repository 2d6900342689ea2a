import type { CommandCall } from '../policy/commands/command-call.js';
import type { Style } from './style.js';

/** Renders a streamed result as text or JSON. Write each returned string immediately. */
export interface Page<Item, Rest> {
  item(item: Item): string;
  /** Receives an item that a filter hides, in place of `item`. */
  omit?(item: Item): void;
  end(rest: Rest): string;
}

/** The context that a page needs in addition to the result. */
export interface RunView {
  /** The current invocation, from which follow-up commands are derived. */
  readonly call: CommandCall;
  readonly style: Style;
  /** A confirmation prompt follows, so the --apply command is not suggested. */
  readonly willPrompt?: boolean;
  /** The preview that the operator has just seen on the same terminal. */
  readonly previewText?: string | undefined;
  /** Quarantine is disabled, so removed data cannot be restored. */
  readonly quarantineDisabled?: boolean;
}

/** Page context for a command that modifies files. */
export interface ChangeView extends RunView {
  readonly applied: boolean;
}
