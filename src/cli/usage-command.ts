import { Command, type ErrorOptions } from 'commander';
import { maskCredentials } from '../basics/urls.js';

/**
 * Commander's error for an unknown option with a value in the same word, such as `--name=value` or `-pvalue`.
 * Of `-y=value`, it quotes only `-=value`.
 */
const OPTION_WITH_VALUE = /^error: unknown option '(--[\w-]*(?![\w-])|-(?==)|-[^-]).+'/s;

/**
 * A command whose usage errors omit excess arguments and the value of an unknown option: either may be a password,
 * as in `--user kit PASSWORD`. The error itself is changed, because it is printed and also written to the JUnit report of `check`.
 */
export class UsageCommand extends Command {
  override error(message: string, options?: ErrorOptions): never {
    if (options?.code === 'commander.excessArguments')
      return super.error(message.replace(`: ${this.args.join(', ')}.`, '.'), options);
    const [quoted, flag] = OPTION_WITH_VALUE.exec(message) ?? [];
    if (quoted === undefined || flag === undefined)
      return super.error(maskQuoted(message), options);
    if (flag === '-')
      return super.error("error: the short option before '=' takes no value", options);
    // Commander also reports `--apply=true` as unknown, although only the value is wrong.
    if (hasOption(this, flag))
      return super.error(`error: option '${flag}' takes no value`, options);
    const suggestion = message.slice(quoted.length);
    return super.error(`error: unknown option '${flag}'${suggestion}`, options);
  }
}

/** Commander quotes an unknown command or an invalid argument, which may be a URL. */
function maskQuoted(message: string): string {
  return message.replace(/(?<=').*(?=')/s, maskCredentials);
}

/** Includes hidden options, `--help`, and the options of the program. */
function hasOption(command: Command, flag: string): boolean {
  const options = [...command.options, ...command.createHelp().visibleOptions(command)];
  if (options.some(({ long, short }) => flag === long || flag === short)) return true;
  return command.parent !== null && hasOption(command.parent, flag);
}
