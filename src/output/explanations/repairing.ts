import { DATA_LOSS } from '../../basics/next-command.js';
import type { Explanation } from '../../policy/segment/findings/finding.js';
import type { ExplanationGroup } from './explanation.js';

const REVIEW_ADVICE =
  'Reconstruction can be wrong in rare cases. Review the record with "malachi dump".';

/** Outcomes that need follow-up and have no entry in the registry of findings. */
export const OUTCOME_TERMS = {
  healed: {
    term: 'healed',
    aliases: ['heal-bits', 'flipped bit'],
    summary: 'a corrupt record or batch was reconstructed by flipping one bit',
    what:
      '--heal-bits searches for a single flipped bit. The result must be unique, pass its ' +
      'checksum, parse and have the expected offset. Multi-bit corruption passes these ' +
      'checks in about 2 cases per million for a 1 KiB record. A batch of up to 16 MiB is ' +
      'corrected as a whole. Compression adds a second check. Without compression, the risk ' +
      'rises to 1 in 4,096 at 128 KiB, and larger payloads are skipped. So are records over ' +
      '4 KiB. See docs/internals/healing.md.',
    next: REVIEW_ADVICE,
  },
  spliced: {
    term: 'spliced',
    aliases: ['splice'],
    summary: 'a record or batch was reconstructed from several corrupt copies',
    what:
      '--splice tries up to 256 combinations of the parts in which the copies differ. The ' +
      'result must be unique, pass its checksum, parse and have the expected offset. At most ' +
      '0.06 results per million are wrong. Batches over 16 MiB are skipped.',
    next: REVIEW_ADVICE,
  },
  incomplete: {
    term: 'incomplete copy',
    aliases: ['missing records'],
    summary: 'a record is not intact in any copy or donor',
    what:
      'Repair lists the missing offsets and the timestamps of the adjacent records, and ' +
      'leaves the copy unchanged.',
    next:
      'Search backups, quarantine entries and other replicas, and pass them with --donor. ' +
      '--heal-bits and --splice can reconstruct records, within the limits that "malachi explain ' +
      `healed" gives. ${DATA_LOSS}as a last resort, add --fill-lost to both options. It inserts placeholders so that later records become readable.`,
  },
} satisfies Record<string, Explanation>;

export const repairing: ExplanationGroup = {
  title: 'Outcomes of repair (also filled, conflict, unsettled, refused, failed, stale)',
  terms: [
    {
      term: 'mended',
      label: 'repaired',
      aliases: ['repaired', 'repair', 'mend'],
      summary: 'a corrupt, short or missing copy was repaired',
      what:
        'Every expected record was copied byte for byte from a replica or donor. The replaced ' +
        'files are in the quarantine. Copies of an active segment are resynced to the longest ' +
        'copy.',
      next: 'Review a dry run of "malachi repair" first. To undo a repair, run "malachi restore".',
    },
    {
      term: 'level',
      label: 'in sync',
      aliases: ['in sync', 'resync', 'sync', 'out of sync', 'without'],
      summary: 'all copies of an active segment end at the same record',
      what:
        'The control plane assigns the primary regardless of its contents. If the primary is ' +
        'shorter than a follower, consumers lose the extra records and that follower stores no ' +
        'new ones. Repair therefore extends every copy to match the longest, after which start ' +
        'order does not matter. Divergent replicas are left unchanged. An unavailable copy may ' +
        'be the longest, so the others may lack records even if they agree.',
      next:
        `Pass every replica's log directory with --node. ${DATA_LOSS}only if a copy is permanently lost, resync ` +
        'the others with --without NODE, and never start that node with its old copy.',
    },
    ...Object.values(OUTCOME_TERMS),
    {
      term: 'skipped',
      summary: 'a copy that this run does not repair',
      what:
        'The segment is not in the metadata, the node is not a replica, or there are no ' +
        'records to write. A copy of an active segment is also skipped if it only lags behind its ' +
        'running primary, and cannot be extended. The copy is still used as a source for other copies.',
    },
    {
      term: 'donor',
      summary: 'a read-only source of records for repair',
      what:
        'A donor is a log file, a salvaged file, a quarantine entry, or a backup with segment ' +
        'directories at any depth: a directory, or a .tar, .tar.gz or .tar.zst archive. ' +
        "Repair uses its contents and the base offset in a log file's name, and ignores other " +
        'names.',
    },
  ],
};
