/*
 * What differs between releases of the Malachi server. Code asks for a property of a row, and never
 * compares release numbers. To follow a new release, add a row with the properties that it changes.
 */

/** The behaviour of the releases from `since` up to the next row. */
export interface ServerRules {
  /** The first release with these rules. */
  readonly since: string;
  /** The name in `other_rules`. Rows that differ only in details share a name. */
  readonly name: RulesName;
  /** A rest that is shorter than a header and starts with a zero is blank space or corruption, and not a torn write. */
  readonly knowsShortBlanks: boolean;
  /** The scan of a record file rejects an unexpected offset, and no longer parses the payloads. */
  readonly checksOffsets: boolean;
  /** The magic decides how a tail's frame size is read, and a partial header counts as the start of a frame. */
  readonly knowsBatches: boolean;
  /** Recovery extends an unsealed file to the preallocation size. */
  readonly extendsInRecovery: boolean;
  /** An append takes over a log file of 0 bytes, even a sealed one. A fence truncates a file without records to that size. */
  readonly adoptsEmptyFile: boolean;
  /** The member starts although its last Raft segment file has only a header of zeros. `ra` 3.3.0 ignores that file. */
  readonly ignoresBlankRaftSegment: boolean;
  /** A checksum that matches in another format overrules the file's first magic. */
  readonly provesFormat: boolean;
  /** The shape of a tail covers all of a frame that is larger than the tail window. */
  readonly readsLargeFrames: boolean;
  /** A tail that looks torn is rot if its first frame was provably written completely. */
  readonly provesRot: boolean;
  /** Each sealed file gets a manifest of version 3, which counts the expiry stamps. */
  readonly recordsExpiry: boolean;
  /** The metadata gives each segment's format and lost offsets. */
  readonly listsFormatAndLoss: boolean;
  /** A failover seals an active segment that has a fenced replica, at the end of its longest copy. */
  readonly sealsFencedSegments: boolean;
  /** A node without Raft state forms no group over its peers. It waits until they have admitted it to each group. */
  readonly readmitsMembers: boolean;
  /** An operator can delete a topic, and a TTL can delete a segment before older ones. */
  readonly deletesTopics: boolean;
  /** The `malachi.format` of a node that stores batches. */
  readonly batchFormat: number;
}

export const RULES_NAMES = ['older', 'newer', '0.30'] as const;
export type RulesName = (typeof RULES_NAMES)[number];

/** The rules that apply without any evidence of the release. */
export const DEFAULT_RULES: ServerRules = {
  since: '0.0.0',
  name: 'older',
  knowsShortBlanks: false,
  checksOffsets: false,
  knowsBatches: false,
  extendsInRecovery: true,
  adoptsEmptyFile: false,
  ignoresBlankRaftSegment: false,
  provesFormat: false,
  readsLargeFrames: false,
  provesRot: false,
  recordsExpiry: false,
  listsFormatAndLoss: false,
  sealsFencedSegments: false,
  readmitsMembers: false,
  deletesTopics: false,
  batchFormat: 2,
};

const SINCE_0_9_1: ServerRules = { ...DEFAULT_RULES, since: '0.9.1', knowsShortBlanks: true };

const SINCE_0_26: ServerRules = {
  ...SINCE_0_9_1,
  since: '0.26.0',
  name: 'newer',
  checksOffsets: true,
  knowsBatches: true,
};

const SINCE_0_28_3: ServerRules = { ...SINCE_0_26, since: '0.28.3', extendsInRecovery: false };

const SINCE_0_29_1: ServerRules = { ...SINCE_0_28_3, since: '0.29.1', adoptsEmptyFile: true };

const SINCE_0_29_2: ServerRules = {
  ...SINCE_0_29_1,
  since: '0.29.2',
  ignoresBlankRaftSegment: true,
};

const SINCE_0_30: ServerRules = {
  ...SINCE_0_29_2,
  since: '0.30.0',
  name: '0.30',
  provesFormat: true,
  readsLargeFrames: true,
  provesRot: true,
  recordsExpiry: true,
  listsFormatAndLoss: true,
  sealsFencedSegments: true,
  readmitsMembers: true,
  deletesTopics: true,
  batchFormat: 3,
};

export const NEWEST_RULES = SINCE_0_30;

/** Oldest first. */
export const SERVER_RULES: readonly ServerRules[] = [
  DEFAULT_RULES,
  SINCE_0_9_1,
  SINCE_0_26,
  SINCE_0_28_3,
  SINCE_0_29_1,
  SINCE_0_29_2,
  SINCE_0_30,
];

/** One row for each name. `other_rules` reports the first that gives another result. */
export const COMPARED_RULES: readonly ServerRules[] = [SINCE_0_28_3, SINCE_0_9_1, SINCE_0_30];

/** The first release that starts on a log directory of this format. */
export function releaseOfFormat(format: number): string {
  if (format >= 3) return '0.30.0';
  return format === 2 ? '0.26.0' : '0.12.0';
}

/** The first release that writes a manifest of this version. A corrupt manifest has no version. */
export function releaseOfManifest(version = 1): string {
  return version >= 2 ? '0.30.0' : '0.26.0';
}

/** The first release of each machine version that starts a row, newest first. */
const RELEASES_OF_MACHINE_VERSIONS = [
  [14, '0.30.0'],
  [13, '0.29.2'],
  [10, '0.26.0'],
] as const;

/** A release that a node must at least run once its Raft groups have reached this machine version. */
export function releaseOfMachineVersion(version: number): string {
  return (
    RELEASES_OF_MACHINE_VERSIONS.find(([since]) => version >= since)?.[1] ?? DEFAULT_RULES.since
  );
}

/** Returns a node's rules. Finding them can take I/O, so call it only if the releases differ on the case at hand. */
export type RulesChoice = () => ServerRules;

const RELEASE = /^v?(\d+)\.(\d+)(?:\.(\d+)\S*)?$/;

export function isRelease(text: string): boolean {
  return RELEASE.test(text);
}

/**
 * Chooses the row of the newest of these releases. A release without a patch number, such as `0.28`, stands
 * for the last one of its series. Text that is no release proves nothing.
 */
export function rulesOf(...releases: readonly string[]): ServerRules {
  const isReached = ({ since }: ServerRules): boolean =>
    releases.some((release) => isRelease(release) && isAtLeast(release, since));
  return SERVER_RULES.findLast(isReached) ?? DEFAULT_RULES;
}

/**
 * Chooses the row that a caller names: a release, or a name from `other_rules`.
 * @throws RangeError for any other text.
 */
export function namedRules(text: string): ServerRules {
  if (isRelease(text)) return rulesOf(text);
  const rules = SERVER_RULES.find(({ name }) => name === text);
  if (!rules) throw new RangeError(`rules must be a release such as 0.30, found ${text}`);
  return rules;
}

function isAtLeast(release: string, least: string): boolean {
  const [ours, theirs] = [numbersOf(release), numbersOf(least)];
  const part = (['major', 'minor', 'patch'] as const).find((key) => ours[key] !== theirs[key]);
  return part === undefined || ours[part] > theirs[part];
}

function numbersOf(release: string): Record<'major' | 'minor' | 'patch', number> {
  const [, major, minor, patch = Infinity] = RELEASE.exec(release) ?? [];
  return { major: Number(major), minor: Number(minor), patch: Number(patch) };
}
