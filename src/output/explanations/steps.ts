import { DATA_LOSS } from '../../basics/next-command.js';
import type { ExplanationGroup } from './explanation.js';
import { RECREATE_CONTAINER } from '../../policy/common/server-settings.js';

/** The steps of `diagnose` that are not named after a command or a need. */
export const steps: ExplanationGroup = {
  title: 'Steps of diagnose',
  terms: [
    {
      term: 'step',
      aliases: ['steps'],
      summary: 'one action in a recovery plan',
      what:
        'The kinds, in order: retake, metadata, stop, look, finish, volume, rescue, keep, ' +
        'salvage, copy, unpack, heal, repair, decide, settle, fill, inventory, diagnose, ' +
        'start, seal, check. explain describes each kind.',
      next:
        'Run the commands as printed, on the named host if there is one. Commands under a ' +
        'condition are choices: pick at most one. Adapt the example scp commands to your hosts.',
    },
    {
      term: 'stop',
      summary: 'the step of a diagnosis that lists the nodes to stop',
      what:
        'A copy cannot be changed while its node is running. If one node has every fault and its ' +
        'peers can replace its copies, diagnose stops only that node. Lag and blank tails need no stop. ' +
        'If a majority serves, a stop of all nodes comes with its reason.',
      next:
        'If you use a metadata file, refresh it while a node is still running. Then follow the ' +
        'step, only for the nodes that it lists, and diagnose again.',
    },
    {
      term: 'volume',
      summary: "a node's data directory, or the step that checks its mount",
      what:
        'A volume contains the log directory (log/) and the Raft state (ra/) of one node. diagnose ' +
        'adds the volume step if a log directory is empty or has many corrupt copies. If the ' +
        'volume is not mounted, a repair would write to the underlying file system.',
      next:
        'For the step, run "findmnt --target LOG_DIR". Continue if the disk is new or has never ' +
        'been written to.',
    },
    {
      term: 'rewind',
      summary: 'move a consumer group back, so that it skips no records',
      what:
        'The group has committed an offset beyond the end of the range, so it would skip new records. ' +
        'Placeholders cannot close the gap, because the last segment is sealed or the gap is too large. ' +
        'A position from before the range expired, or from a deleted topic, has the same effect, although no record is lost.',
      next: 'Stop the consumers. Once the nodes are running, commit the reported end offset for the group with a client, or offset 0 if the position has expired. Then restart the consumers.',
    },
    {
      term: 'rescue',
      label: 'replay',
      aliases: ['replay', 'malachi-kept', 'PLAN.discarded'],
      summary: 'replay records that survive only in a backup or a quarantine',
      what:
        'A backup in malachi-kept has records that a restart truncated or whose offsets were ' +
        'reused. diagnose searches for backups in the current directory and next to the log ' +
        'directories. A plan writes the records that it discards to PLAN.discarded, and the quarantine ' +
        'keeps the files that a change replaced. Expired records are only in the quarantine: read them ' +
        'with "malachi dump QUARANTINE/PLAN_ID/ENTRY".',
      next:
        'Export the records with "malachi salvage BACKUP --from-offset A --to-offset B ' +
        '--format ndjson --out=-", where BACKUP can be a quarantine entry, and produce them again with your own client: ' +
        'see "Producing records again" in docs/finding-records.md. ' +
        'A corrupt record is never listed: to try to reconstruct it, include its offset and add --heal-bits. ' +
        'PLAN.discarded needs no export. If malachi 0.8.0 wrote it, skip the lines marked "expired". For records after a seal, only the ' +
        'producer knows whether they were acknowledged. If diagnose lists a directory, then rename or remove it.',
    },
    {
      term: 'copy',
      aliases: ['exported range', 'exported ranges', 'transfer', 'scp', 'piece', 'malachi-pieces'],
      summary: "a replica's files for one segment; as a step, a file transfer",
      what:
        'The step transfers the metadata and exported ranges (records that salvage wrote on ' +
        'another host, listed as NODE:PATH) to malachi-pieces, next to the log directory.',
      next: 'Use scp or a similar tool. Remove malachi-pieces when the cluster is healthy.',
    },
    {
      term: 'unpack',
      aliases: ['whole-copies'],
      summary: "extract the other nodes' full copies of a segment",
      what:
        'If records are lost or conflicting, or exported ranges were not enough (diagnose ' +
        '--whole-copies), each host repairs from all copies. Identical inputs give every host ' +
        'the same result.',
      next: 'Run the commands; they need tar and gzip.',
    },
    {
      term: 'heal',
      summary: 'try to recover records that are corrupt on every replica',
      what:
        'A backup or quarantine entry may have the records. --heal-bits and --splice may ' +
        'reconstruct them from the corrupt bytes.',
      next: 'Pass any source that you find to "malachi repair --donor". If there is none, see fill.',
    },
    {
      term: 'fill',
      aliases: ['accept the loss', 'give up'],
      summary: 'replace unrecoverable records with placeholders',
      what:
        'Consumers cannot read past a lost record, and an affected active segment refuses ' +
        `writes. ${DATA_LOSS}"malachi repair --heal-bits --splice --fill-lost" inserts an empty record at each offset ` +
        'that it cannot reconstruct (see placeholder).',
      next:
        'Report the offsets to the owners of the consumers, which may fail to parse an empty ' +
        'value.',
    },
    {
      term: 'inventory',
      summary: "a summary of a host's copies, for diagnosis on another host",
      what:
        '"malachi inventory --records" writes offsets, sizes and digests, but no keys or ' +
        'values. Later changes are not reflected.',
      next: 'Take a new inventory after each change, and pass it to diagnose with --inventory.',
    },
    {
      term: 'diagnose',
      aliases: ['diagnose again'],
      summary: 'diagnose again before you start a stopped node',
      what: 'An input was unavailable, or the result of earlier steps must be verified.',
      next: 'Follow any new steps. Start the nodes only when and as the diagnosis says.',
    },
    {
      term: 'start',
      summary: 'start the nodes, in the order that diagnose gives',
      what:
        'The assigned primary leads a segment regardless of start order or copy length, so the ' +
        'copies must be in sync. Given only log directories and a snapshot, diagnose cannot ' +
        'check the Raft state (ra/), and assumes that every node still has it. Unless a majority ' +
        'has intact Raft state, no node may start.',
      node:
        'A node waits 60 s for a control plane quorum (MALACHI_LOG_RING_BOOT_TIMEOUT_MS), then ' +
        'refuses to boot. Before 0.30, a node without Raft state can replace the metadata of peers that are ' +
        'still booting. The orphan sweep then deletes every segment.',
      next:
        'To check the Raft state, run "malachi diagnose" on the volumes. If every node has its ' +
        'state, start all nodes together. Do not wait for one node to become ready before ' +
        'starting the next.\n' +
        'If a minority has lost it, set MALACHI_RETENTION_ORPHAN_SWEEP=report on every node until ' +
        'the cluster is verified. Start the other nodes together and wait until they are ready. ' +
        'Then start each remaining node once with MALACHI_ADOPT_ORPHANED_LOG_DIR=true. ' +
        'If the volumes prove 0.30, the steps need only that last setting, and start all nodes together. ' +
        `${RECREATE_CONTAINER}\n` +
        'If all nodes have lost it, or the only node has, start none. Plan with --salvage-raft, and ' +
        'keep --metadata if you have a recent snapshot. Each log directory must be named log, as on a volume.',
    },
    {
      term: 'seal',
      aliases: ['wait for the seal'],
      summary: 'the control plane records where a segment ends',
      what:
        'The control plane seals a segment when it rolls (size, age or a split), when its ' +
        'primary stays down, or when a healing pass finds the primary fenced. malachi never ' +
        'seals a segment; settle only applies an existing seal.',
      node:
        "Healing passes run every 5 s. They seal at the fenced primary's end and truncate " +
        'longer copies.',
      next:
        'For a fenced primary, resync the copies, leave the SEALED marker in place, and start ' +
        'the nodes. Then refresh the metadata. If the segment is still active, check that the ' +
        'primary is running and the control plane has a quorum.',
    },
    {
      term: 'check',
      aliases: ['running'],
      summary: 'verify the cluster while the nodes are running',
      what:
        'A node is known to run if its Raft WAL or a log file is open, or a copy grows. diagnose ' +
        '--running assumes that the other nodes run too, unless one is seen stopped beside a running peer. ' +
        'Copies of an active segment may then end ' +
        'at different offsets, and segments may be newer than the metadata. diagnose rereads such ' +
        'segments. It reports a primary that is still behind, and a follower that has stalled or ' +
        'lags by more than 4,096 records. Lag alone leads to another check, not to a stop. ' +
        'Inventory files cannot be reread.',
      next: 'If a node is only assumed to run, check that it does. Otherwise diagnose without --running.',
    },
  ],
};
