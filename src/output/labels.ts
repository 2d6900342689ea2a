/** Display names for the JSON values that are not standard terms. `explain` accepts both. */
const LABELS: Readonly<Record<string, string>> = {
  whole: 'intact',
  mended: 'repaired',
  trimmed: 'truncated',
  damaged: 'corrupt',
  unsettled: 'overrun',
  good_after_settle: 'overrun',
};

/** Words that `settle` or `diagnose` prints for only some of the copies that have a JSON value. */
const SPECIAL_LABELS: Readonly<Record<string, readonly string[]>> = {
  fenced: ['truncated', 'would truncate'],
  damaged: ['size mismatch'],
  confirmed: ['rot after seal'],
};

/** The verb for each outcome that changes files. */
const VERBS: Readonly<Record<string, string>> = {
  mended: 'repair',
  healed: 'heal',
  spliced: 'splice',
  filled: 'fill',
  trimmed: 'truncate',
  fenced: 'fence',
  confirmed: 'confirm',
  discarded: 'discard',
  extended: 'extend',
  created: 'create',
  replaced: 'replace',
  removed: 'remove',
};

/** Returns the word that text output uses for a JSON value. */
export function labelOf(value: string): string {
  return LABELS[value] ?? value;
}

/** Returns the JSON values for which text output uses this different word. */
export function jsonValuesOf(label: string): string[] {
  return Object.keys({ ...LABELS, ...VERBS }).filter(
    (value) => value !== label && labelsOf(value).includes(label),
  );
}

function labelsOf(value: string): string[] {
  return [labelOf(value), outcomeLabel(value, false), ...(SPECIAL_LABELS[value] ?? [])];
}

export function changesFiles(outcome: string): boolean {
  return outcome in VERBS;
}

/** Returns the table cell for an outcome: "repaired", or "would repair" in a dry run. */
export function outcomeLabel(outcome: string, isApplied: boolean): string {
  const verb = VERBS[outcome];
  return isApplied || verb === undefined ? labelOf(outcome) : `would ${verb}`;
}
