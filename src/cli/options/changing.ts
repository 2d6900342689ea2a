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
import { DEFAULT_QUARANTINE } from '../../policy/commands/plan-defaults.js';

/** Options for commands that default to a dry run. */
export function confirmOptions(
  change: string,
): Record<'apply' | 'dryRun' | 'yes', TypedOption<boolean>> {
  return optionGroup(GROUPS.changes, {
    apply: flagOption('--apply', change),
    dryRun: flagOption(
      '-n, --dry-run',
      'show the changes without making them (the default)',
    ).conflicts('apply'),
    yes: flagOption('-y, --yes', 'do not prompt'),
  });
}
export type ConfirmOptions = ValuesOf<ReturnType<typeof confirmOptions>>;

/** Options for commands that change a log directory, and therefore check that its node is stopped. */
export function applyOptions(
  change: string,
): Record<keyof ConfirmOptions | 'assumeStopped', TypedOption<boolean>> {
  return {
    ...confirmOptions(change),
    assumeStopped: flagOption(
      '--assume-stopped',
      'proceed where a running node cannot be detected, as on NFS or macOS (DATA LOSS if one is running)',
    ).helpGroup(GROUPS.changes),
  };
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
