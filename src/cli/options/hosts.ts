import {
  DEFAULT_HOST_TIMEOUT_SECONDS,
  DEFAULT_PARALLEL_HOSTS,
} from '../../policy/commands/plan-defaults.js';
import {
  defaultOption,
  flagOption,
  GROUPS,
  optionGroup,
  textOption,
  type ValuesOf,
} from './kinds.js';
import { integerParser, parseSeconds } from './parsers.js';

/** Options for commands that reach remote targets or the `hosts` of a cluster file. */
export const HOST_OPTIONS = optionGroup(GROUPS.hosts, {
  sudo: flagOption('--sudo', 'run malachi through "sudo -n" on SSH hosts'),
  remoteProgram: textOption('--remote-program <path>', 'the path of malachi on remote hosts'),
  parallel: defaultOption(
    '--parallel <n>',
    'hosts to work on at once',
    integerParser(1),
    `${DEFAULT_PARALLEL_HOSTS}`,
  ),
  timeoutSeconds: defaultOption(
    '--timeout <time>',
    'give up on a host that is silent for this long',
    parseSeconds,
    `${DEFAULT_HOST_TIMEOUT_SECONDS}s`,
  ),
});
export type HostOptions = ValuesOf<typeof HOST_OPTIONS>;
