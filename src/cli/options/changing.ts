import { safeText } from '../../basics/safe-text.js';
import {
  defaultOption,
  flagOption,
  GROUPS,
  optionGroup,
  textOption,
  type TypedOption,
  type ValuesOf,
} from './kinds.js';
import { DEFAULT_QUARANTINE } from '../../policy/common/plan-defaults.js';

/** Options for commands that default to a dry run. */
export function applyOptions(
  change: string,
): Record<'apply' | 'dryRun' | 'yes', TypedOption<boolean>> {
  return optionGroup(GROUPS.changes, {
    apply: flagOption('--apply', change),
    dryRun: flagOption(
      '-n, --dry-run',
      'show the changes without making them (the default)',
    ).conflicts('apply'),
    yes: flagOption(
      '-y, --yes',
      'do not prompt, and proceed even if the check for open files is unavailable',
    ),
  });
}
export type ApplyOptions = ValuesOf<ReturnType<typeof applyOptions>>;

/** Options for commands that remove or replace data. */
export const QUARANTINE_OPTIONS = optionGroup(GROUPS.changes, {
  quarantine: textOption('--quarantine <dir>', 'directory for backups of removed data').default(
    DEFAULT_QUARANTINE,
  ),
  hasQuarantine: flagOption('--no-quarantine', 'make no backup: removed data is lost permanently'),
});
export type QuarantineOptions = ValuesOf<typeof QUARANTINE_OPTIONS>;

/** Describes the backup, or its absence, for a confirmation prompt. */
export function describeBackup({ quarantine }: QuarantineOptions): string {
  return quarantine === null
    ? 'NO BACKUP: removed data is lost permanently'
    : `removed data is backed up in ${safeText(quarantine)}`;
}

export const PLAN_QUARANTINE = defaultOption(
  '--quarantine <dir>',
  'directory of the backups; on a remote host, a relative path starts beside the log directory',
  String,
  DEFAULT_QUARANTINE,
).helpGroup(GROUPS.changes);
