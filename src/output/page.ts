import type { CommandCall } from '../policy/common/command-call.js';
import type { Style } from './style.js';

/** An answer as text or as JSON, for items that come one at a time: each piece is to be written at once. */
export interface Page<Item, Rest> {
  item(item: Item): string;
  end(rest: Rest): string;
}

/** What a page has to know of the run beside its answer. */
export interface RunView {
  /** This run, to make the next one of. */
  readonly call: CommandCall;
  readonly style: Style;
  /** A question follows, instead of the command that would do it. */
  readonly asks?: boolean;
  /** There is no quarantine: what is cut would be gone for good. */
  readonly keepsNothing?: boolean;
}

/** The same of a command that changes files. */
export interface ChangeView extends RunView {
  readonly applied: boolean;
}
