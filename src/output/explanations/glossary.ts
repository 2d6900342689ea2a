import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { ExplanationGroup } from './explanation.js';

const SNAPSHOT_EXAMPLE = `{
  "name": "orders",
  "ranges": [{
    "seq": 0,
    "segments": [
      {"seq": 0, "state": "sealed", "start_offset": 0,
       "length": 30, "byte_size": 1520,
       "replica_set": ["malachi@n1", "malachi@n2", "malachi@n3"]},
      {"seq": 1, "state": "active", "start_offset": 30,
       "replica_set": ["malachi@n1", "malachi@n2", "malachi@n3"]}
    ]
  }]
}`;

export const glossary: ExplanationGroup = {
  title: 'Basic terms',
  terms: [
    {
      term: 'log directory',
      aliases: ['log root', 'LOG_DIR'],
      summary: 'the directory in which a node stores its segments',
      what:
        'It has one subdirectory per segment copy, optionally grouped into shard directories. ' +
        'Store nothing else there: the node deletes any directory that has a segment name and is not in the metadata.',
    },
    {
      term: 'segment',
      aliases: ['range'],
      summary: 'a run of consecutive records that is replicated as a unit',
      what:
        'A topic is divided into ranges, similar to Kafka partitions. Each range is a sequence ' +
        'of segments: orders-r0-s4 is segment 4 of range 0 of the topic orders.',
    },
    {
      term: 'replica',
      aliases: ['follower'],
      summary: 'a node that stores a segment',
      what:
        "A replica's files for one segment are called a copy. The primary accepts writes, and " +
        'the other replicas follow it.',
    },
    {
      term: 'control plane',
      summary: 'the part of the server that keeps the metadata',
      what: 'It assigns segments to nodes, seals them, and records both in the Raft state (see member).',
    },
    {
      term: 'member',
      aliases: ['raft group'],
      summary: "one node's copy of a Raft group",
      what:
        'A Raft group is a replicated log, such as that of the metadata or of the users. It needs ' +
        "a majority of its members. A node's members together are its Raft state, in ra/NODE.",
    },
    {
      term: 'Raft directory',
      aliases: ['ra', 'malachi_ra'],
      summary: "the directory with a node's Raft state",
      what: "It is ra/ beside log/ in the server's deployment templates, and malachi_ra/ beside malachi_log/ by default.",
    },
    {
      term: 'WAL',
      aliases: ['write-ahead log'],
      summary: 'the write-ahead log of the Raft state',
      what:
        "It has the newest entries of all the node's Raft groups. A node processes and deletes " +
        'it when it starts, even if the start then fails.',
    },
    {
      term: 'vnode',
      summary: "a Raft group with part of a sharded cluster's metadata",
      what: 'A node that has lost its Raft state does not rejoin these groups (see rebuild).',
    },
    {
      term: 'retired range',
      summary: 'a range that was split or merged',
      what: 'It keeps its segments until they expire, and gets no new ones.',
    },
    {
      term: 'leftover',
      summary: 'a copy of a segment that has expired or was deleted',
      what: 'Its node was down at the time, and deletes the copy after it starts. If a new segment can get its name first, a plan removes it. Otherwise no action is needed. See also deleted-topic.',
    },
    {
      term: 'deleted-topic',
      label: 'deleted topic',
      summary: 'a topic that was deleted, but whose directories are still on disk',
      what: 'Every node keeps the directories until its orphan sweep removes them, as early as 5 minutes after the deletion, or about 10 minutes after its start. They need no action, and no repair changes them. The deletion cannot be undone.',
      next:
        'If the deletion was a mistake, export the records at once, while the nodes run or before you start them: ' +
        '"malachi dump VOLUME... --topic TOPIC --format ndjson >TOPIC.ndjson", with the volume of every node. ' +
        'If the topic was created again, use the command that "malachi diagnose" prints, which omits the new records. ' +
        'See "Exporting a deleted topic" in docs/finding-records.md.',
    },
    {
      term: 'frame',
      summary: 'the unit of storage in a log file',
      what: 'A frame contains one record or one batch, with a length and a checksum.',
    },
    {
      term: 'intact',
      aliases: ['whole'],
      summary: 'complete, with a valid checksum',
      what:
        'Repair can restore any record that is intact in at least one copy, even after ' +
        'corruption in the same file. A copy is intact if it needs no repair.',
    },
    {
      term: 'truncate',
      aliases: ['truncated', 'truncation', 'cut'],
      summary: 'remove bytes from the end of a log',
      what:
        '"malachi settle" truncates an overrun, and "malachi recover" truncates a torn tail. ' +
        'Both save the removed bytes in the quarantine (see undo). A restarting node truncates ' +
        'a torn tail without saving it. The JSON of settle has "trimmed" for an overrun and ' +
        '"fenced" for a torn or blank tail. Its "cut" says where the files were truncated.',
    },
    {
      term: 'snapshot',
      aliases: ['sealed_at'],
      summary: 'a JSON file with the metadata, for --metadata',
      what:
        'It lists the segments of each topic, with their replicas and sealed lengths. Save one with ' +
        '"malachi metadata", or write one like the example. All its keys are required.\n' +
        'If you know the time of a seal, add it as sealed_at, in milliseconds since 1970. It shows when a segment name has been reused. ' +
        'Never guess it: settle can refuse a seal that is older than the first record.\n' +
        'The name and the two seq numbers identify a directory: orders-r0-s1 is segment 1 of range 0. length counts ' +
        'records. byte_size is the total size of their frames, including frame headers. The first replica is the primary.\n' +
        "Take the lengths from the cluster's metadata, never from a copy, and list every segment of each range. " +
        'For several topics, write an array of such objects, or repeat --metadata.',
      example: SNAPSHOT_EXAMPLE,
    },
    {
      term: 'cursor',
      summary: 'the last copy of a batch, as SEGMENT/NODE',
      what:
        'plan-overrun and settle print it as next_after. Pass it as --after for the next batch, ' +
        'until is_last is true. With --no-wrap, the batches cover each copy exactly once.',
    },
    {
      term: 'extra records',
      aliases: ['extra bytes'],
      summary: 'columns of settle and plan-overrun: the overrun',
      what: 'The records and bytes after the sealed end, which settle removes.',
    },
    {
      term: 'data loss',
      summary: 'the label of a step that discards records',
      what:
        'The step inserts placeholders, discards one version of conflicting records, or starts ' +
        'nodes that will discard records. Complete the backup steps first. See fill, decide ' +
        'and undo.',
    },
    {
      term: 'undo',
      aliases: ['restore', 'rollback', 'roll back', 'revert'],
      summary: 'roll back a plan, repair, settle or recover',
      what:
        'Run "malachi restore DIR --run ID --apply", as printed at the end of ' +
        'the command. The copy must not have changed since that command. To undo a plan ' +
        'on every host, run "malachi restore PLAN --apply" before any node starts. ' +
        `An undo cannot change a running node. ${BEFORE_A_STOP}.`,
    },
  ],
};
