/* Builds the commands that return the records which an undo has removed and backed up. */
import { basename, dirname } from 'node:path';
import { groupBy, itemAt } from '../../basics/lists.js';
import { shellWord } from '../../basics/safe-text.js';
import { shardOf } from '../../format/layout/names.js';
import {
  optionsOf,
  renderCommand,
  withOptions,
  withoutOptions,
  type CommandCall,
  type GivenOption,
} from '../../policy/common/command-call.js';
import type { Host } from '../../remote/transport/host.js';

/** An entry in which an undo has backed up records. */
export interface KeptEntry {
  /** The path on its host. */
  readonly entry: string;
  /** The copy's directory on that host. */
  readonly directory: string;
  readonly node: string | null;
  readonly segment: string;
  /** Absent for this host. */
  readonly host?: Host | undefined;
}

/** The options of a diagnosis that `repair` takes too. */
const REPAIR_INPUTS = ['--node', '--metadata', '--without', '--ignore-format'];
const PLAN_FILE = 'put-back.json';

/**
 * For a cluster on this host, `repair` reads the entries in place. It takes one shard for the copies that it creates,
 * so each shard gets its own command.
 *
 * @param diagnosis the command that diagnoses the cluster, which supplies the nodes and the metadata.
 */
export function putBackLocally(kept: readonly KeptEntry[], diagnosis: CommandCall): string[] {
  const inputs = (diagnosis.options ?? []).filter(({ flag }) => REPAIR_INPUTS.includes(flag));
  const byShard = groupSegments(kept, ({ directory }) => shardOf(directory));

  return [...byShard].map(([shard, entries]) => {
    const segments = new Set(entries.map(({ segment }) => segment));
    const options = [
      ...inputs,
      ...optionsOf('--segment', segments),
      ...optionsOf('--donor', new Set(entries.map(({ entry }) => entry))),
      ...optionsOf('--shard', shard === null ? [] : [`${shard}`]),
      // The default limit takes many missing copies, or an empty log directory, for an unmounted volume.
      { flag: '--max-mend', value: `${segments.size}` },
      { flag: '--apply' },
    ];
    return renderCommand({ ...diagnosis, name: 'repair', options });
  });
}

/** Groups entries by the key of their segment's first entry, because a segment may need all its entries at once. */
export function groupSegments<T extends KeptEntry, Key>(
  kept: readonly T[],
  keyOf: (entry: T) => Key,
): Map<Key, T[]> {
  const segments = [...groupBy(kept, ({ segment }) => segment).values()];
  const groups = groupBy(segments, (entries) => keyOf(itemAt(entries, 0)));
  return new Map([...groups].map(([key, group]) => [key, group.flat()]));
}

/**
 * Only a plan reaches other hosts, and it reads its donors on this one. So the entries are first copied to the
 * working directory. Their names are distinct, because they start with the node's.
 *
 * @param earlier the options with which an undone plan was made and applied, if the new plan needs them too.
 */
export function putBackWithPlan(
  kept: readonly KeptEntry[],
  diagnosis: CommandCall,
  earlier: Record<'planning' | 'applying', readonly GivenOption[]> = { planning: [], applying: [] },
): string[] {
  const remote = kept.filter(({ host }) => host?.isRemote);
  const byDirectory = groupBy(remote, ({ host, entry }) => `${host?.name}:${dirname(entry)}`);
  const fetches = [...byDirectory.values()].map(fetchCommand);

  const donors = kept.map(({ host, entry }) => (host?.isRemote ? basename(entry) : entry));
  const planning = withOptions(diagnosis, [
    ...earlier.planning,
    ...optionsOf('--donor', donors),
    { flag: '--plan-out', value: PLAN_FILE },
  ]);
  // The plan records the other options.
  const nodes = withoutOptions(diagnosis, ['--without', '--backfill', '--ignore-format']);
  const applying = withOptions(
    { ...nodes, name: 'apply', operands: [PLAN_FILE, ...(nodes.operands ?? [])] },
    [...earlier.applying, { flag: '--apply' }],
  );
  return [...fetches, renderCommand(planning), renderCommand(applying)];
}

/** @param entries in one directory of one host. */
function fetchCommand(entries: readonly KeptEntry[]): string {
  const { host, entry } = itemAt(entries, 0);
  const pack = [
    'tar',
    '-cf',
    '-',
    '-C',
    dirname(entry),
    ...entries.map((one) => basename(one.entry)),
  ];
  return `${(host?.programLine(pack) ?? pack).map(shellWord).join(' ')} | tar -xf -`;
}
