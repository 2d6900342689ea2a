import { DATA_LOSS } from '../../basics/next-command.js';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { Explanation } from '../../policy/segment/findings/finding.js';
import type { ExplanationGroup } from './explanation.js';
import { FETCH_COMMAND } from '../../policy/commands/command-call.js';

export const staleCopy: Explanation = {
  term: 'stale',
  summary: 'the copy changed since it was planned',
  what: 'Settle or repair skipped the copy because its files changed after they were checked.',
  next: `Regenerate any saved batch, and run the command again. If the files change again, a node may be running. ${BEFORE_A_STOP}.`,
};

export const copies: ExplanationGroup = {
  title: 'Copies and seals',
  terms: [
    {
      term: 'sealed',
      aliases: ['sealed length', 'sealed size', '.sealed'],
      summary: 'a file or segment that accepts no more records',
      what:
        'A file gets a .sealed marker when the log rolls to a new file. A segment is sealed by ' +
        'the control plane, which records its sealed length (offsets) and sealed size (bytes). ' +
        'Most copies on disk do not show that their segment is sealed.',
    },
    {
      term: 'fenced',
      aliases: ['SEALED', 'fence'],
      summary: 'a copy that no longer accepts appends',
      what:
        'The directory has a SEALED marker. Copies of a sealed segment should be fenced at the ' +
        'sealed length. As an outcome of settle: the copy had exactly the sealed records and was ' +
        'fenced. If it keeps rot after the seal, the JSON outcome is "confirmed". ' +
        'If a blank or torn tail was removed too, the text says "truncated".',
      node: 'The node refuses appends. A backfill can still write to the copy.',
    },
    {
      term: 'active',
      summary: 'a segment that accepts writes',
      what:
        'The control plane has not sealed the segment, so its copies can differ in length. ' +
        'It cannot be overrun, so settle and plan-overrun skip it. Their JSON lists it as skipped.',
    },
    {
      term: 'backfill',
      summary: 'a node fetches missing records from another replica',
      what:
        'A running replica fetches the records that it lacks of a sealed segment, even if its ' +
        'copy is fenced or missing entirely. The primary of an active segment is never ' +
        'backfilled.',
      next:
        'Run "malachi diagnose" to confirm that another copy is good and that starting is ' +
        'safe. Keep the good copy until the backfill finishes.',
    },
    {
      term: 'seal_at',
      aliases: ['seal at', 'sealed at', 'settle'],
      summary: 'truncate a copy to the sealed length and fence it',
      what:
        'seal_at is the server operation that removes an overrun. A batch lists these ' +
        'operations, each with a copy, a start offset and an end offset.',
      next: '"malachi settle" does the same offline and quarantines the removed bytes.',
    },
    {
      term: 'after seal',
      aliases: ['looks blank', 'looks_blank', 'torn or corrupt', 'torn_or_corrupt'],
      summary: 'column of plan-overrun: what an overrun is',
      what:
        'plan-overrun samples each copy of the batch at its seal. The JSON key is after_seal.\n' +
        '"records": an intact record follows the seal. The rest of the overrun may be damaged.\n' +
        '"looks blank" ("looks_blank"): the first 64 KiB after the sealed size and the last bytes of the file are zeros.\n' +
        '"torn or corrupt" ("torn_or_corrupt"): a torn write or corruption starts at the seal. Intact records may follow it.\n' +
        '"nothing": an interrupted settle has already truncated the copy.\n' +
        '"unknown": the sample cannot tell, as with a large frame, a wrong sealed size or an inventory.',
      next: 'Run "malachi settle" without --apply. It reads every record, including those before the seal.',
    },
    {
      term: 'logical size',
      aliases: ['logical', 'stored'],
      summary: 'the size of a copy that a node compares with the sealed size',
      what:
        'A file of record frames counts in full, including a preallocated tail. A batch file counts as its ' +
        'records, uncompressed and with one frame each, or as 0 if it fails verification. plan-overrun shows the ' +
        'logical size as STORED (stored_bytes), and a different size on disk as FILES (file_bytes).',
      next: 'To check the size of a batch file, see its logical_bytes in "malachi inspect --json".',
    },
    {
      term: 'held',
      aliases: ['measured'],
      summary: 'in a batch: copies compared with their seal; in settle: records of a copy',
      what:
        "plan-overrun compares each copy's size with the sealed size; skipped copies are not " +
        'counted. In settle, held is the number of intact records found in the copy.',
    },
    {
      term: 'trimmed',
      label: 'truncated',
      summary: 'outcome of settle: the overrun was truncated',
      what:
        'The data after the sealed length was moved to the quarantine, and the copy was ' +
        'fenced. With --json, "cut" says where the files were truncated.',
      next: 'Nothing. "malachi restore" can undo the truncation until the copy changes again.',
    },
    {
      term: 'confirmed',
      label: 'rot after seal',
      aliases: ['rot after seal', 'rot after the seal', 'SETTLED'],
      summary: 'the sealed records, followed by rot',
      what:
        'The copy has exactly the sealed records. settle shows it as "fenced", keeps the rot after ' +
        'the seal, and writes a SETTLED marker so that later batches skip it. Nodes write an empty ' +
        'SETTLED marker, which nodes and batches trust even if the copy changes later. The JSON of ' +
        'diagnose sets "keeps_rot".',
      next: 'Run "malachi settle --drop-rot". Until then, diagnose reports the copy and exits 1.',
    },
    {
      term: 'size mismatch',
      summary: 'outcome of settle: the records do not add up to the sealed size',
      what:
        'The length or byte_size in the snapshot may be mistyped, especially if every replica is reported. ' +
        'Otherwise the copy has different records. The copy was not changed.',
      next: 'Correct or refresh the snapshot. If it is right, run "malachi diagnose".',
    },
    {
      term: 'finished',
      summary: 'an interrupted recovery was resumed',
      what:
        'The copy still matches the quarantine entry, which already contains the bytes to be ' +
        'removed.',
    },
    {
      term: 'dropped',
      summary: 'an interrupted recovery was abandoned and the copy reassessed',
      what:
        'The copy has changed since the interruption, or the quarantine entry is incomplete. ' +
        'The entry is preserved.',
    },
    {
      term: 'refused',
      summary: 'outcome of settle and recover: the change is unsafe or invalid',
      what:
        'For settle, a file is open, the log directory is locked, the volumes contradict the ' +
        'seal, the sealed end is before the start of the segment, or the saved batch lists the ' +
        'copy as refused. For recover, the tail contains intact records or a full-length frame. The copy was not changed.',
      next:
        'Depending on the reported reason, run "malachi diagnose", refresh the metadata, or salvage the ' +
        `records first. ${DATA_LOSS}only if a contradicted seal is right, add --trust-metadata SEGMENT.`,
    },
    {
      term: 'failed',
      aliases: ['latched', 'latch'],
      summary: 'outcome of settle: an I/O error; in a batch: excluded by --failed',
      what:
        'A read or write failed. The copy is still readable and has every sealed record. In a ' +
        'batch, --failed excludes (latches) a copy so that it does not block the others.',
      next: 'Fix the reported error and run the command again to resume.',
    },
    staleCopy,
  ],
};

/** Skip reasons specific to batches. */
const SKIP_TERMS = {
  replica_not_supplied: {
    term: 'replica_not_supplied',
    summary: "a replica's log directory was not supplied",
    what: 'A segment is planned only when all its replicas are available.',
    next:
      'Supply the other nodes with --node or --inventory, or add --partial to plan the ' +
      'available replicas.',
  },
  uncertain: {
    term: 'uncertain',
    aliases: ['uncommitted', 'unknown_rules', 'ambiguous'],
    summary: 'the Raft state does not prove the metadata of this segment',
    what: 'Its entry is not known to be committed, or the server may have applied the log differently. No command changes such a segment. A rebuild commits such entries, and counts them under UNCOMMITTED.',
    next: 'Supply the Raft directories of all nodes. For unknown_rules, upgrade malachi instead. If it is still uncertain, follow the steps of "malachi diagnose".',
  },
  lost_offsets: {
    term: 'lost_offsets',
    aliases: [
      'lost offsets',
      'declared holes',
      'upper_bound',
      'declared_losses',
      "operator's seal",
      'excluded_records',
      'blocked range',
      'blocked_segments',
    ],
    summary: 'the seal of this segment declares some offsets lost',
    what:
      'Since 0.30, the server seals a single corrupt copy without its corrupt frames, and an operator can seal a blocked range. ' +
      "The sealed length then includes offsets that have no record: 1,099,511,627,776 of them after an operator's seal. " +
      'A count that is an upper bound is not a number of records. A declared loss is no finding, and no command changes a file for it. ' +
      'The manifest of the corrupt file lists its holes. Other copies have a gap between two files instead, which only the metadata explains.',
    node: "The node skips the lost offsets. After an operator's seal, it truncates each returning copy where they start, without a backup.",
    next:
      'Leave the files as they are: do not truncate a file with holes, or delete its manifest. "malachi salvage COPY --heal-bits --format ndjson --out=-" exports the records that it can recover from a hole. ' +
      'Run "malachi diagnose" before you seal a blocked range, and again before you start a node that was down.',
  },
  under_replicated: {
    term: 'under_replicated',
    summary: 'the segment has fewer replicas than it should',
    what:
      'Nothing is truncated while replicas are missing, because the remaining copies may be ' +
      'needed to restore them.',
    next:
      'Let the cluster restore the replicas first. Set the expected count with ' +
      '--replication-factor.',
  },
  foreign_id: {
    term: 'foreign_id',
    summary: 'the segment ID does not map to a directory',
    what: 'The topic or segment number does not form a parseable directory name.',
  },
  not_in_metadata: {
    term: 'not_in_metadata',
    summary: 'a copy whose segment the metadata does not list',
    what: 'The metadata is stale or omits the topic, or the segment was deleted. A saved copy such as SEGMENT.bak is never listed.',
    node: 'The node deletes unlisted directories after about ten minutes, unless no segment can have their name.',
    next: `Refresh the metadata of all topics with ${FETCH_COMMAND}.`,
  },
  not_a_replica: {
    term: 'not_a_replica',
    summary: 'a copy on a node outside the replica set',
    what: 'The cluster does not use this copy. It is skipped if it has no record beyond the seal, or if its node runs.',
    node: 'The node keeps the copy while the segment name is listed. Healing can make it a replica again. With no more nodes than the replication factor, that happens as soon as the node starts.',
  },
} satisfies Record<string, Explanation>;

export const skips: ExplanationGroup = {
  title: 'Why a batch skips a copy (see also active, failed)',
  terms: [...Object.values(SKIP_TERMS)],
};
