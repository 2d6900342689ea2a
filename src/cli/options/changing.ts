import { safeText } from '../../output/safe-text.js';
import { flagOption, textOption, type TypedOption, type ValuesOf } from './kinds.js';

/** Of a command that is a dry run until it is told to write. */
export function applyOptions(
  change: string,
): Record<'apply' | 'dryRun' | 'yes', TypedOption<boolean>> {
  return {
    apply: flagOption('--apply', change),
    dryRun: flagOption(
      '-n, --dry-run',
      'only tell, which is what happens without --apply',
    ).conflicts('apply'),
    yes: flagOption('-y, --yes', 'ask nothing, and go on where open files cannot be checked for'),
  };
}
export type ApplyOptions = ValuesOf<ReturnType<typeof applyOptions>>;

/** Of a command that cuts. */
export const QUARANTINE_OPTIONS = {
  quarantine: textOption('--quarantine <dir>', 'where what is cut is kept').default(
    './malachi-quarantine',
  ),
  hasQuarantine: flagOption('--no-quarantine', 'keep nothing: what is cut is gone for good'),
};
export type QuarantineOptions = ValuesOf<typeof QUARANTINE_OPTIONS>;

/** What becomes of what is cut, as a question says it. */
export function keptWords({ quarantine }: QuarantineOptions): string {
  return quarantine === null
    ? 'WITHOUT a quarantine: what is cut is gone for good'
    : `what is cut is kept in ${safeText(quarantine)}`;
}
