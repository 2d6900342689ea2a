import type { NextCommand } from '../../basics/next-command.js';
import { InvalidInputError, type MalachiError } from '../../errors.js';
import {
  renderCommand,
  type CommandCall,
  type GivenOption,
} from '../../policy/commands/command-call.js';
import { replacingOptions } from '../../policy/commands/next-calls.js';

/** The refusal of a call without credentials, which is how other commands print `metadata --url`. */
export class LoginRequiredError extends InvalidInputError {
  /** The same call with each kind of credentials. */
  readonly next: readonly NextCommand[];

  /** @param url the URL that the node answered. */
  constructor({ message, code }: MalachiError, call: CommandCall, url: string) {
    super(message, code);
    const retry = (reason: string, ...credentials: GivenOption[]): NextCommand => {
      const options = [{ flag: '--url', value: url }, ...credentials];
      return { reason, command: renderCommand(replacingOptions(call, options)), dataLoss: false };
    };
    this.next = [
      retry('From Malachi 0.30.0 on, save an API token in a file, and run:', {
        flag: '--token-file',
        value: 'FILE',
      }),
      retry(
        'Log in as a user with the viewer role:',
        { flag: '--user', value: 'NAME' },
        { flag: '--password-file', value: 'FILE' },
      ),
    ];
  }
}
