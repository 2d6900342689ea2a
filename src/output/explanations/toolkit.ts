import { code, type ExplanationGroup } from './explanation.js';

/** How the toolkit works. */
export const toolkit: ExplanationGroup = {
  title: 'This toolkit',
  terms: [
    {
      term: 'exit codes',
      aliases: ['exit', 'exit code', '0', '1', '2', '3', '4', '129', '130', '143'],
      summary: '0 fine, 1 findings, 2 invalid input, 3 the system failed, 4 refused',
      what:
        'The largest that applies: 0 nothing needs attention; 1 findings, such as damage, a short copy, a ' +
        'disagreement, work left over; 2 a wrong command line or input; 3 the system failed and the answer is not ' +
        'complete; 4 refused for safety. An interrupt ends with 130, a termination with 143, a terminal hangup with 129.',
    },
    {
      term: 'dry run',
      aliases: ['--apply', 'apply'],
      summary: 'without --apply nothing is changed',
      what:
        'settle, recover, reindex and restore tell what they would do. With --apply they do it, one step after ' +
        'the other, each on disk before the next: cut short, the same command goes on.',
    },
    {
      term: 'quarantine',
      summary: 'where everything that is cut is kept',
      what:
        'Before anything is cut, it is copied to the quarantine directory and is on disk there, with a manifest ' +
        'that says what it is, where it comes from, and the checksums. It is never overwritten, and refused inside ' +
        'a log root, where a node would delete it. If there is no space for it, nothing is cut.',
      next: '"malachi restore ENTRY --apply" puts it back. Remove it when nobody asks for it any more.',
    },
    {
      term: 'work that was cut short',
      aliases: ['REPAIRING', 'SETTLING', 'RESTORING', 'RECOVERING'],
      summary: 'a note in a copy: a run that was changing it did not come to its end',
      what:
        'A command that changes a copy leaves a file by this name in it until all is done: REPAIRING is of repair, ' +
        'SETTLING of settle, RESTORING of restore, RECOVERING of recover. If it is still there, the run was killed.',
      next: 'Before the node starts, run that command again as it was given: it goes on. Do not remove the note.',
    },
    {
      term: 'salvage',
      aliases: ['rescued', 'rescued file'],
      summary: 'gets every whole record out of a damaged file, into a new one',
      what:
        'The rescued file holds the whole records in front of, between and behind damages, as they were written. ' +
        'The damaged file is not changed.',
      node:
        'It counts records by their place: where offsets are missing from a rescued file, it would read all the ' +
        'later records under wrong ones.',
      next:
        'Keep the damaged file. Look at the rescued one with "malachi inspect" and "malachi dump". Where salvage ' +
        'says that offsets are missing, do not put it into a log root: have its records written to the topic ' +
        'again ("--format ndjson" gives them to a program). Where none is missing, and no other copy is good, it ' +
        "may take the damaged file's place, under the name of its first offset, while the node is stopped.",
    },
    {
      term: 'scrub',
      aliases: ['scrub state', 'open finding'],
      summary: 'looks for damage in sealed files before a reader does',
      what:
        'malachi scrub reads the sealed files of a node that may be running, the longest unchecked first, and ' +
        'remembers what it saw in its state file. A finding stays open, with exit code 1, until a check finds ' +
        'the file sound again or gone. A state that is cut, damaged or of another version is kept beside under ' +
        'a name that ends in .unusable-N, and a new one is begun.',
      node: 'It looks at its files when it starts, and not again.',
      next: 'Run it from a timer; docs/scrub.md has one, with alerts and what to do for each finding.',
    },
    {
      term: 'growing',
      aliases: ['gone'],
      summary: 'a file that was written to, replaced or deleted while it was read',
      what:
        'A running node rolls, backfills and deletes its files. A scrub that meets one in the middle of that has no ' +
        'finding: it skips the file, and comes back to it in the next run.',
      next: 'Nothing.',
    },
    {
      term: 'lock',
      aliases: ['malachi-toolkit.lock'],
      summary: 'one writing run of the toolkit on a log root at a time',
      what:
        'A run with --apply leaves a link named malachi-toolkit.lock in the log root that says which process it ' +
        'is. The lock of a process that has ended is taken over.',
    },
  ],
};

/** Codes of errors in a JSON answer. */
export const errorCodes: ExplanationGroup = {
  title: 'Error codes',
  terms: [
    code(
      'EINVALID',
      'the input is not what was expected',
      'The message names the thing and the place in it.',
    ),
    code(
      'EDUPLICATE',
      'a thing was given twice',
      'A node, a directory or a copy has to be named once.',
    ),
    code(
      'ETOOMANY',
      'very many copies of one node would be mended',
      'Most likely the wrong volume is mounted, or none. If it is meant, add --yes or a larger --max-mend.',
    ),
    code(
      'ENOSHARD',
      'it is not known in which data shard a missing copy belongs',
      'No given node has its topic. See in which shard_<n> another replica has it, and add --shard with that number.',
    ),
    code(
      'EBADNAME',
      'a name is not one that the system writes',
      'A log file is named by 20 digits and .log: its first offset. Other names cannot be read as one.',
    ),
    code(
      'ELEFTOVER',
      'a run that was killed has left files behind',
      'Files that end in .malachi-new or .malachi-tmp were made ready and never put in place. A node ignores them, and they take ' +
        'room. The next writing run on the copy removes them; where they are needed to finish what was begun, they stay until then.',
    ),
    code(
      'ENOLOG',
      'an index, a seal or a manifest without its log file',
      'An .idx, a .sealed or a .manifest is there, and the .log that it belongs to is not. Where the log file was taken away, ' +
        'put it back, or let a good copy replace this one. Where other copies have no such file either, the removal ' +
        'of it was cut short: the leftover can go. It is a finding, exit code 1: all that is there was read.',
    ),
    code(
      'ENORECORD',
      'a donor gave nothing',
      'What was named with --donor holds no whole record: it is no log file, or is damaged all over. The repair went on ' +
        'without it.',
    ),
    code(
      'EFORMAT',
      'a log root of a format that is not known',
      'Its malachi.format is above 1, or is no marker. ' +
        'Use the release that it asks for, or add --ignore-format to read it all the same.',
    ),
    code(
      'ENOSTART',
      'a node would not start on this log root',
      'A node refuses to start if malachi.format, malachi.cluster or malachi.incarnation is malformed. The segment files are ' +
        'not affected. Copy malachi.format or malachi.cluster from another node of the cluster. Move a malformed ' +
        'malachi.incarnation out of the log directory: a node starts without it.',
    ),
    code(
      'ECLUSTER',
      'log roots of different clusters',
      'Their malachi.cluster names them. Their segments may have the same names, but hold other records: give the log roots, ' +
        'inventories and donors of one cluster at a time.',
    ),
    code(
      'EQUARANTINE',
      'a whole quarantine stood where one of its entries was expected',
      'restore takes both: of a whole quarantine, all entries.',
    ),
    code('EINUSE', 'a process has a file of the copy open', 'Stop the node first.'),
    code(
      'EUNCHECKED',
      'whether a file is in use cannot be seen',
      'Make sure that the node is stopped, then add --yes.',
    ),
    code(
      'ELOCKED',
      'another run of the toolkit works on the log root',
      'Wait for its end; see lock.',
    ),
    code(
      'EOUTDATED',
      'the files are not what the plan or the entry says',
      'Nothing was changed. Plan again.',
    ),
    code(
      'EMETADATA',
      'the metadata of a segment is missing or may be stale',
      'Refresh it with "malachi metadata". If it is current, add --trust-metadata SEGMENT.',
    ),
    code(
      'EINSIDE',
      'the place lies inside a log root',
      'A node deletes there what it does not know. Give another place.',
    ),
    code(
      'ENOCOPY',
      'the directory holds no copy of a segment',
      'Neither a log file nor a SEALED is in it, so what the quarantine entry says of it is not believed.',
    ),
    code('EEXIST', 'the name is taken', 'Nothing is overwritten. Give a new name.'),
    code(
      'EUNFINISHED',
      'a settle of the copy was cut short',
      'Run "malachi settle" again, or restore its quarantine entry, before anything else.',
    ),
    code(
      'ENOTLAST',
      "the file is not its log's last one",
      'A restart recovers the last file alone; those before it are sealed.',
    ),
    code(
      'ELINK',
      'a copy, or a file in it, is a link or no regular file',
      'Nothing is changed behind a link: name the place itself.',
    ),
    code(
      'EPIECE',
      'a quarantine entry is not whole',
      'A piece is missing or is not what the manifest says. Nothing was put back.',
    ),
    code(
      'EUNKEPT',
      'a quarantine entry without its manifest.json',
      'A run was killed before it cut anything, or the manifest was lost since. Keep the entry until "malachi compare" ' +
        'finds the copy whole; "malachi repair --donor ENTRY" takes the records in it.',
    ),
    code('EDECLINED', 'the question was answered with no', 'Nothing was changed.', ['EWANTSYES']),
    code(
      'ECHANGED',
      'a file was written to while it was read',
      'Stop the node, or look at a copy of the file.',
    ),
    code('ENOTREG', 'the path is no regular file', 'It is a device, a pipe or a socket.'),
    code('EFBIG', 'a file is larger than one of its kind can be', 'It is not what its name says.'),
    code(
      'EISDIR',
      'the path is another kind of thing than expected',
      'A directory stands where a file is expected, or a file where a directory is.',
      ['ENOTDIR'],
    ),
    code(
      'EHANDLE',
      'a handle of the library is not to be used any more',
      'It failed, or is closed: recover the file anew.',
    ),
    code(
      'EFENCED',
      'a fenced directory without a file',
      'The log cannot be opened for appending. See fenced.',
    ),
    code('ENOENT', 'there is no such file or directory', 'See whether the volume is mounted.'),
    code('EACCES', 'the system does not permit it', 'Run as the user that the node runs as.', [
      'EPERM',
    ]),
    code(
      'EIO',
      'the device failed to read or to write',
      'Look at the system log; copy the volume before anything else.',
      ['EBADMSG', 'EUCLEAN', 'EREMOTEIO', 'ENODATA'],
    ),
    code(
      'ENOSPC',
      'no space left',
      'Nothing was cut without its copy in the quarantine. Make room, and run again.',
    ),
  ],
};
