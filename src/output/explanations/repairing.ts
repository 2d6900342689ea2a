import type { Explanation } from '../../policy/findings/finding.js';
import type { ExplanationGroup } from './explanation.js';

const CHECK_IT =
  'That can be wrong, if rarely: "malachi dump" the record at its offset, and look whether it makes sense.';

/** Outcomes that leave something to do, and are no kind of finding. */
export const OUTCOME_TERMS = {
  healed: {
    term: 'healed',
    aliases: ['heal-bits', 'flipped bit'],
    summary: 'a record was whole nowhere, and is with one bit flipped back',
    what:
      'With --heal-bits the ONE bit is looked for that explains why a record is damaged. It is believed only if the ' +
      'record then has its checksum, parses, carries its offset and if no other bit would do. Damage of more bits ' +
      'can look like that too: for a record of 1 KiB in two of a million damages. docs/healing.md has the numbers.',
    next: CHECK_IT,
  },
  spliced: {
    term: 'spliced',
    aliases: ['splice'],
    summary: 'a record was damaged in every copy, and put together from what still stands',
    what:
      'With --splice the parts in which the damaged versions differ are tried from each of them, in 256 combinations ' +
      'at most. One is believed only if it has its checksum, parses, carries its offset and is the only one: wrong ' +
      'in 0.06 of a million records at most.',
    next: CHECK_IT,
  },
  incomplete: {
    term: 'incomplete copy',
    aliases: ['missing records'],
    summary: 'a record is whole in no copy and no donor',
    what: 'The missing offsets are named, with the times of the records around them.',
    next:
      'Look for the records elsewhere (a backup, a quarantine entry, a replica that was not given) and give ' +
      'them with --donor. Without them the copy stays as it is, and this stays a finding. Where nothing else ' +
      'is left, --heal-bits and --splice try to make them from what is damaged; at last --fill-lost gives them up, ' +
      'and keeps all behind them.',
  },
} satisfies Record<string, Explanation>;

/** What `repair` makes of copies. */
export const repairing: ExplanationGroup = {
  title: 'Outcomes of repair (also filled, conflict, unsettled, refused, failed, stale)',
  terms: [
    {
      term: 'mended',
      aliases: ['whole', 'repair', 'mend'],
      summary: 'a copy that was damaged, short or missing, and holds all its records again',
      what:
        'Every record that it should hold was whole in some copy or donor, and was taken from there byte for byte. ' +
        'The files that it replaced are kept whole in the quarantine. The copies of an active segment are levelled: each is ' +
        'to end where the longest one does.',
      next: 'Look at a dry run of "malachi repair" first; "malachi restore" gives the old copy back.',
    },
    {
      term: 'level',
      aliases: ['levelled', 'levelling', 'not at hand', 'without'],
      summary: 'all copies of an active segment end at the same record',
      what:
        'The control plane says which node leads an active segment, whatever its copy holds. If it is shorter than ' +
        "another, readers lose the other's records, and the longer copy stores none of the new ones. So repair has every " +
        'copy end where the longest one does; then it does not matter which node starts first. Copies that hold different ' +
        'records at one offset are a conflict, and stay as they are. A copy that is not at hand may be the longest: the ' +
        'others are "short", or end alike and still may lack records.',
      next:
        'Give the log roots of all nodes of the replica set with --node. --without NODE levels the others where its copy ' +
        'is lost for good: that node must never start with it again.',
    },
    ...Object.values(OUTCOME_TERMS),
    {
      term: 'skipped',
      summary: "a copy that is none of this run's to mend",
      what:
        'The metadata do not list its segment, the node is not of the replica set, or there is no record to give it. ' +
        'What such a copy holds is still taken for the others.',
    },
    {
      term: 'donor',
      summary: 'a file that repair takes records from, and never changes',
      what:
        'A log file, a salvaged file, a segment directory or a quarantine entry. Of its names only the base offset ' +
        'of a log file is believed; what counts is what its bytes hold.',
    },
  ],
};
