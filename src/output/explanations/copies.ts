import type { Explanation } from '../../policy/findings/finding.js';
import type { ExplanationGroup } from './explanation.js';

export const staleCopy: Explanation = {
  term: 'stale',
  summary: 'the copy changed since it was planned',
  what: 'An outcome of settle and repair: its files are not what the plan saw. Nothing was done to it.',
  next: 'Make sure that the nodes are stopped, and run it again; make a saved plan anew.',
};

/** Copies of segments, and how they stand to what the control plane recorded. */
export const copies: ExplanationGroup = {
  title: 'Copies and seals',
  terms: [
    {
      term: 'sealed',
      aliases: ['.sealed'],
      summary: 'no more records come: of a file, or of a segment',
      what:
        'A file is sealed by its .sealed marker, when its log went on in a new file. A segment is sealed by the ' +
        'control plane, which records its length and size; most copies on disk carry no sign of that.',
    },
    {
      term: 'fenced',
      aliases: ['SEALED', 'fence'],
      summary: 'a copy that accepts no appends any more',
      what:
        'The directory has a SEALED marker. A copy of a sealed segment is to be fenced at the recorded end. As an ' +
        'outcome of settle: the copy held exactly the records, its blank or torn tail was given up, and it is ' +
        'fenced now.',
      node: 'It refuses appends. A backfill still writes to the copy.',
    },
    {
      term: 'active',
      summary: 'a segment that is written to',
      what:
        'The control plane has recorded no end for it. Its copies may differ in length at any moment; settle and ' +
        'the plan leave them alone.',
    },
    {
      term: 'backfill',
      summary: 'a node fills its copy from another replica',
      what:
        'A node that lacks records of a sealed segment in whose replica set it is fetches them from a replica that has ' +
        'them. A copy that is not there at all is fetched as a whole. A fence does not stop it. Nothing fills ' +
        'the primary of an active segment.',
      next:
        'See with "malachi diagnose" that another copy is good and that a start costs no other segment anything. Keep ' +
        'the good copy until the backfill is done.',
    },
    {
      term: 'seal_at',
      aliases: ['seal at', 'sealed at', 'settle'],
      summary: "the node's call that ends a copy at the recorded length; settle does the same",
      what:
        'It gives up what a copy holds past the end of its segment, and fences the copy. A plan is a list of such ' +
        'calls: the copy, the offset where the segment starts, and the one where it ends.',
      next: '"malachi settle" does it offline, with a quarantine.',
    },
    {
      term: 'held',
      aliases: ['measured'],
      summary: 'in a plan: copies compared with their seal; in settle: records of a copy',
      what:
        'A plan holds the bytes of each copy of a sealed segment against the bytes that the control plane ' +
        'recorded; copies that it skips are not held against anything. HELD in settle is the number of whole ' +
        'records that were found in the copy.',
    },
    {
      term: 'trimmed',
      summary: 'outcome of settle: records past the end were cut off',
      what:
        'The copy held records past the recorded end. They went to the quarantine, the copy was cut at the last ' +
        'record that belongs to it, and fenced.',
      next: 'Nothing. "malachi restore" undoes it while the copy is as the cut left it.',
    },
    {
      term: 'confirmed',
      aliases: ['SETTLED'],
      summary: 'outcome of settle: the records are right, rot behind them was left',
      what:
        'The copy holds exactly the recorded records, and rot behind them. Rot is not discarded. The copy is ' +
        'fenced, and a SETTLED file says that it was looked at, so that the next plan leaves it out. A node leaves ' +
        'such a file too, an empty one, and believes it however the copy changed since; so do plans.',
      next: 'Nothing; "malachi settle --drop-rot" also gives up the bytes behind the end.',
    },
    {
      term: 'finished',
      summary: 'of a recovery that was cut short: this run goes on with it',
      what:
        'The copy is as the quarantine entry says, before the cut or on the way to its end, so what goes is kept ' +
        'already.',
    },
    {
      term: 'dropped',
      summary: 'of a recovery that was cut short: it is left, and the copy judged afresh',
      what:
        'The copy was changed since (the node ran), or the quarantine entry is not whole. The entry stays where it ' +
        'is.',
    },
    {
      term: 'refused',
      summary: 'outcome of settle and recover: it is not safe, or makes no sense',
      what:
        'For settle, a file of the copy is open, the log root is locked, or the recorded end is below the start ' +
        'of the segment. For recover, the tail that a restart would discard has whole records in it. Nothing was ' +
        'changed.',
      next: 'Do what the reason says: stop the node, take the metadata anew, or salvage the records first.',
    },
    {
      term: 'failed',
      aliases: ['latched', 'latch'],
      summary: 'outcome of settle: the system said no; in a plan: left out by --failed',
      what:
        'Reading or writing failed. The copy is a readable log that holds every record below the end, and the ' +
        'same command goes on from there. In a plan, a copy is latched as failed when --failed names it: it is ' +
        'left out, so that it does not stand in the way of the others.',
      next: 'Mend the cause that the error names, and run the command again.',
    },
    staleCopy,
  ],
};

/** Reasons that plans alone have. */
export const SKIP_TERMS = {
  replica_not_supplied: {
    term: 'replica_not_supplied',
    summary: "a replica's log root was not given, so the segment waits",
    what: 'A segment is judged when all its replicas can be seen.',
    next: 'Give the other nodes with --node, or their inventories, or add --partial to plan the other replicas.',
  },
  under_replicated: {
    term: 'under_replicated',
    summary: 'the segment has fewer replicas than it should',
    what: 'Nothing is cut while copies are missing: they may be needed to fill others.',
    next: 'Let the cluster restore the replicas first. --replication-factor sets what is expected.',
  },
  foreign_id: {
    term: 'foreign_id',
    summary: 'the segment has an id that names no directory',
    what: 'Its topic or its number does not make a directory name that can be read back.',
  },
  not_in_metadata: {
    term: 'not_in_metadata',
    summary: 'a copy whose segment the metadata do not list',
    what: 'The metadata are older than the copy, lack its topic, or the segment was deleted.',
    node: 'It deletes directories that the control plane does not list, after about ten minutes.',
    next: 'Take the metadata of every topic anew.',
  },
  not_a_replica: {
    term: 'not_a_replica',
    summary: 'a copy on a node that the replica set does not name',
    what: 'It is measured against no seal, for it is no copy that the cluster counts on.',
    node: 'It deletes the directory once the control plane does not list it there.',
  },
} satisfies Record<string, Explanation>;

/** Why a plan passes a copy over. */
export const skips: ExplanationGroup = {
  title: 'Why a plan leaves a copy out (see also active, failed)',
  terms: [...Object.values(SKIP_TERMS)],
};
