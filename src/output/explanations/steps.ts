import type { ExplanationGroup } from './explanation.js';

/** The steps of `diagnose` that are not named after a command or a need. */
export const steps: ExplanationGroup = {
  title: 'Steps of diagnose',
  terms: [
    {
      term: 'step',
      aliases: ['steps'],
      summary: 'one thing to do on the way to a healthy cluster',
      what:
        'In their order: retake, metadata, stop, look, finish, volume, rescue, keep, salvage, copy, unpack, heal, repair, ' +
        'decide, settle, fill, inventory, diagnose, start, seal, check. Each is a term here.',
      next:
        'Run the commands as they stand, on the host that is named if there is one. Commands under a condition are choices: ' +
        'take one at most.',
    },
    {
      term: 'stop',
      summary: 'stop the nodes whose copies are to be changed',
      what: 'No copy is changed under a node that runs, and an active segment is levelled only while none of its nodes writes.',
      next: 'Take the metadata first: only a node that runs tells it. Then stop them, and diagnose again.',
    },
    {
      term: 'volume',
      summary: 'see whether the right volume is mounted',
      what:
        'A log root has no copy at all, or very many that are damaged. A repair would fill the directory below the mount ' +
        'point.',
      next: 'Look with "findmnt --target LOG_ROOT". If the disk is new, or nothing was ever written to it, go on.',
    },
    {
      term: 'rescue',
      aliases: ['malachi-kept'],
      summary: 'records that only a kept copy still has',
      what:
        'A copy in malachi-kept has records that the cluster does not: a start cut them off, or others took their offsets. ' +
        'diagnose looks in the directory that it runs in, and beside the log roots.',
      next:
        '"malachi salvage KEPT_COPY --from-offset A --to-offset B --format ndjson --out=-" prints them, to be produced ' +
        'again; of those past a seal, only their producers know whether they were acknowledged. Then rename or remove the kept copy.',
    },
    {
      term: 'copy',
      aliases: ['malachi-pieces'],
      summary: 'bring a host the files that its commands name',
      what: 'The metadata, and records from other hosts (NODE:PATH). They go into malachi-pieces, beside the log root.',
      next: 'Copy them with scp or the like. Remove malachi-pieces once all is well.',
    },
    {
      term: 'unpack',
      aliases: ['whole-copies'],
      summary: "give a host the other nodes' whole copies of a segment",
      what:
        'Where records are lost or differ, or pieces did not mend a segment (diagnose --whole-copies), each host repairs ' +
        'with all copies at hand. From the same bytes all come to the same end.',
      next: 'Run the commands; they need tar and gzip.',
    },
    {
      term: 'heal',
      summary: 'look for records that are whole in no copy',
      what: 'A backup or a quarantine entry may have them, and --heal-bits and --splice may make them from the damaged bytes.',
      next: 'Give what you find to "malachi repair --donor". If nothing is found, go on: see fill.',
    },
    {
      term: 'fill',
      summary: 'give up lost records, and keep all behind them',
      what:
        'Readers stop at a hole, and an active segment takes no writes. "malachi repair --fill-lost" puts an empty record in' +
        ' each place: see filled.',
      next: 'Tell the consumers the offsets: code that parses every value may fail on an empty one.',
    },
    {
      term: 'inventory',
      summary: 'what a host holds, in a file for another host',
      what:
        '"malachi inventory --records" writes offsets, sizes and digests, and no keys or values. It tells of the moment at ' +
        'which it was taken.',
      next: 'Take it anew after each change, and give it to diagnose with --inventory.',
    },
    {
      term: 'diagnose',
      summary: 'look again, before any node is started',
      what: 'Something was not at hand, or what the steps come to can only be seen afterwards.',
      next: 'If it names steps, follow those. If all is healthy, start the nodes.',
    },
    {
      term: 'start',
      summary: 'start the nodes, in any order',
      what:
        'The primary of a segment leads, whoever is up before it and whoever holds most. Only level copies make a start ' +
        'safe.',
      node: "It waits 60 s for the control plane's quorum (MALACHI_LOG_RING_BOOT_TIMEOUT_MS), then refuses to boot.",
      next: 'Start all, and wait for none to be ready.',
    },
    {
      term: 'seal',
      summary: 'the control plane records where a segment ends',
      what:
        'Only the control plane seals: when a segment rolls (size, age, a split), when its primary stays away, and when its ' +
        "healing finds the primary's copy fenced. No command of this toolkit does; settle brings copies to a seal that is " +
        'recorded already.',
      node: "Healing passes run every 5 s. They seal at the fenced primary's end, and cut longer copies to it.",
      next:
        'For a fenced primary: level the copies, leave its SEALED marker, and start the nodes. Then take the metadata anew: ' +
        'it should call the segment sealed. If it stays active, see whether the primary runs and the control plane has its ' +
        'quorum.',
    },
    {
      term: 'check',
      aliases: ['running'],
      summary: 'see that all is well, with the nodes running',
      what:
        'A node runs if it is seen to have a file of its log root open, or by diagnose --running. Copies of an active ' +
        'segment may then end at different offsets. In log roots, a primary that stays behind, or a follower that lacks over' +
        ' 4,096 records, is still a finding.',
      next: 'Take the metadata anew if segments were sealed meanwhile.',
    },
  ],
};
