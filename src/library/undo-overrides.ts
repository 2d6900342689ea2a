import type { GivenOption } from '../policy/commands/command-call.js';

interface Overrides {
  readonly ignoreFormat?: boolean | undefined;
  readonly assumeStopped?: boolean | undefined;
}

/** The options of a call that its printed undo repeats, because it is meant for the same stop of the same nodes. */
export function undoOverrides({ ignoreFormat, assumeStopped }: Overrides): GivenOption[] {
  return [
    ...(ignoreFormat ? [{ flag: '--ignore-format' }] : []),
    ...(assumeStopped ? [{ flag: '--assume-stopped' }] : []),
  ];
}
