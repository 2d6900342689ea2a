/* Shows the next commands. They end every page that has any. */
import { DATA_LOSS, type NextCommand } from '../../basics/next-command.js';
import { safeText } from '../../basics/safe-text.js';
import { indented, joinSections, paragraphs } from '../prose.js';
import type { Style } from '../style.js';
import { lowerFirst } from '../words.js';
import { withPrefix } from './step-text.js';

/**
 * The text above each command.
 *
 * @param followsSteps the page has already listed another way to continue.
 */
export function nextTexts(
  next: readonly NextCommand[],
  followsSteps = false,
): { text: string; command: string }[] {
  return next.map(({ command, dataLoss, reason }, at) => {
    const text = dataLoss ? DATA_LOSS + lowerFirst(reason) : reason;
    return { text: at === 0 && !followsSteps ? text : withPrefix('Alternatively,', text), command };
  });
}

export function renderNext(
  next: readonly NextCommand[],
  style: Style,
  followsSteps = false,
): string {
  return joinSections(
    nextTexts(next, followsSteps).map(
      ({ text, command }) => paragraphs([text], style) + indented([safeText(command)]),
    ),
  );
}
