import { code, type ExplanationGroup } from './explanation.js';

export const usingMalachi: ExplanationGroup = {
  title: 'Using malachi',
  terms: [
    {
      term: 'exit codes',
      aliases: ['exit', 'exit code', '0', '1', '2', '3', '4', '129', '130', '143'],
      summary: '0 success, 1 findings, 2 invalid input, 3 system error, 4 refused',
      what:
        'The highest applicable code is returned: 0 nothing needs attention; 1 findings, such ' +
        'as corruption, a short copy, a conflict or remaining work; 2 invalid arguments or ' +
        'input; 3 a system error left the result incomplete; 4 refused for safety. SIGHUP ' +
        'gives 129, SIGINT 130 and SIGTERM 143.',
    },
    {
      term: 'dry run',
      aliases: ['--apply', 'apply'],
      summary: 'without --apply nothing is changed',
      what:
        'By default, repair, settle, recover, reindex and restore only report their changes. ' +
        'With --apply, each change is synced to disk before the next. Rerun an interrupted ' +
        'command to resume it.',
    },
    {
      term: 'quarantine',
      summary: 'the directory that stores removed data for undo',
      what:
        'Before removing data, malachi syncs it to the quarantine with a manifest of its ' +
        'origin and checksums. Entries are never overwritten. The quarantine must be outside ' +
        'the log directory, where a node would delete it. If the quarantine is full, nothing ' +
        'is removed.',
      next:
        'Undo a change with "malachi restore ENTRY --apply". Delete entries that you no longer ' +
        'need.',
    },
    {
      term: 'intent marker',
      jsonTerm: 'work that was cut short',
      aliases: [
        'interrupted',
        'cut short',
        'work that was cut short',
        'REPAIRING',
        'SETTLING',
        'RESTORING',
        'RECOVERING',
      ],
      summary: 'a file that records a change in progress',
      what:
        'repair, settle, restore and recover create a REPAIRING, SETTLING, RESTORING or ' +
        'RECOVERING file in the copy and remove it when they finish. A leftover marker means ' +
        'that the command was interrupted.',
      next: 'Rerun the same command before starting the node. Do not remove the marker.',
    },
    {
      term: 'salvage',
      aliases: ['rescued', 'rescued file'],
      summary: 'export every intact record of a corrupt file to a new file',
      what:
        'The output has the intact records before, between and after the corrupt ranges. The ' +
        'source is not changed.',
      node:
        'Nodes count records by position. If the output has gaps, a node would serve later ' +
        'records at the wrong offsets.',
      next:
        'Keep the corrupt file, and check the output with "malachi inspect" and "malachi ' +
        'dump". If offsets are missing, do not put the output in a log directory; export with ' +
        '"--format ndjson" and replay the records. If none are missing and no good replica ' +
        'exists, stop the node and replace the corrupt file with the output, named after its ' +
        'first offset.',
    },
    {
      term: 'scrub',
      aliases: ['scrub state', 'open finding'],
      summary: 'check sealed files for corruption in the background',
      what:
        'malachi scrub reads sealed files, least recently checked first, and saves the results ' +
        'in a state file. The node can be running. A finding stays open (exit code 1) until ' +
        'the file is intact or deleted. A corrupt or incompatible state file is preserved with ' +
        'the suffix .unusable-N, and scrub starts a new one.',
      node: 'The node checks its files only at startup.',
      next: 'Run scrub from a timer. See docs/scrub.md for setup, alerts and remedies.',
    },
    {
      term: 'growing',
      aliases: ['gone'],
      summary: 'a file that was written to, replaced or deleted while it was read',
      what:
        'A running node rolls, backfills and deletes files. Scrub skips a file that is ' +
        'changing and retries it in the next run.',
      next: 'Nothing.',
    },
    {
      term: 'lock',
      aliases: ['malachi-toolkit.lock'],
      summary: 'only one command at a time can write to a log directory',
      what:
        'A command with --apply creates the symlink malachi-toolkit.lock, which identifies its ' +
        'process. The lock of a dead process is taken over automatically.',
    },
  ],
};

/** The error codes in JSON output. */
export const errorCodes: ExplanationGroup = {
  title: 'Error codes',
  terms: [
    code(
      'EINVALID',
      'the input is invalid',
      'The message gives the location and the expected value.',
    ),
    code(
      'EDUPLICATE',
      'an input was specified twice',
      'Specify each node, directory and copy only once.',
    ),
    code(
      'ETOOMANY',
      'too many copies on one node need repair',
      'Check that the correct volume is mounted. To proceed, add --yes or increase ' +
        '--max-mend.',
    ),
    code(
      'ENOSHARD',
      'the data shard of a missing copy is unknown',
      'No supplied node has the topic. Find its shard_<n> directory on another replica and ' +
        'pass the number with --shard.',
    ),
    code(
      'EBADNAME',
      'invalid log file name',
      'A log file name is the 20-digit base offset followed by .log.',
    ),
    code(
      'ELEFTOVER',
      'an interrupted command left temporary files',
      'Nodes ignore .malachi-new and .malachi-tmp files, but the files use disk space. The ' +
        'next command that writes to the copy removes them, unless they are needed to resume ' +
        'the interrupted change.',
    ),
    code(
      'ENOLOG',
      'an index, a seal or a manifest without its log file',
      'If the .log file was removed by mistake, put it back or repair the copy. If no ' +
        'replica has the file, its deletion was interrupted and you can remove the leftover. ' +
        'This is a finding (exit code 1), not a read error.',
    ),
    code(
      'ENORECORD',
      'a donor has no intact records',
      'The --donor path is not a log file or is entirely corrupt. Repair continued without ' +
        'it.',
    ),
    code(
      'EFORMAT',
      'the log directory has an unknown format',
      'malachi.format is malformed or specifies an unsupported version. Use the release that ' +
        'it requires, or add --ignore-format.',
    ),
    code(
      'ENOSTART',
      'a node would not start on this log directory',
      'A node refuses to start if malachi.format, malachi.cluster or malachi.incarnation is malformed. The segment files are ' +
        'not affected. Copy malachi.format or malachi.cluster from another node of the cluster. Move a malformed ' +
        'malachi.incarnation out of the log directory: a node starts without it.',
    ),
    code(
      'ECLUSTER',
      'the log directories belong to different clusters',
      'The malachi.cluster files differ. Segments with the same name may contain unrelated ' +
        'records. Supply the log directories, inventories and donors of one cluster only.',
    ),
    code(
      'EQUARANTINE',
      'expected a quarantine entry, found a quarantine directory',
      'restore accepts either. Given a quarantine directory, it restores all entries.',
    ),
    code('EINUSE', 'a process has a file of the copy open', 'Stop the node first.'),
    code(
      'EUNCHECKED',
      'cannot check whether a file is in use',
      'Make sure that the node is stopped, then add --yes.',
    ),
    code(
      'ELOCKED',
      'another malachi command has locked the log directory',
      'Wait for that command to finish. See lock.',
    ),
    code(
      'EOUTDATED',
      'the files do not match the plan or quarantine entry',
      'Nothing was changed. Create a new plan.',
    ),
    code(
      'EMETADATA',
      'the metadata of a segment is missing or may be stale',
      'Refresh it with "malachi metadata". If it is current, add --trust-metadata SEGMENT.',
    ),
    code(
      'ERAFT',
      'a file in a Raft directory is corrupt, unreadable or unsupported',
      'The metadata is read from another member if one is intact. The node itself may refuse to start.',
    ),
    code(
      'EINSIDE',
      'the path is inside a log directory',
      'Nodes delete unknown entries there. Choose another path.',
    ),
    code(
      'ENOCOPY',
      'the directory is not a segment copy',
      'The quarantine entry was rejected because its target has no log file or SEALED marker, or no --node matches its log directory.',
    ),
    code('EEXIST', 'the path already exists', 'Nothing was overwritten. Choose another name.'),
    code(
      'EUNFINISHED',
      'a settle of the copy was interrupted',
      'First run "malachi settle" again, or restore its quarantine entry.',
    ),
    code(
      'ENOTLAST',
      'the file is not the last in its log',
      'A restart recovers only the last file. Earlier files are sealed.',
    ),
    code(
      'ELINK',
      'a copy or one of its files is a link or special file',
      'malachi does not write through links. Specify the real path.',
    ),
    code(
      'EPIECE',
      'a quarantine entry is incomplete or corrupt',
      'A file is missing or does not match the manifest. Nothing was restored.',
    ),
    code(
      'EUNKEPT',
      'a quarantine entry without its manifest.json',
      'A command was killed before it removed anything, or the manifest was lost. Keep the ' +
        'entry until "malachi compare" shows that the copy is intact. "malachi repair --donor ' +
        'ENTRY" can use its records.',
    ),
    code('EDECLINED', 'the change was not confirmed', 'Nothing was changed.', ['EWANTSYES']),
    code(
      'ECHANGED',
      'a file was written to while it was read',
      'Stop the node, or look at a copy of the file.',
    ),
    code('ENOTREG', 'the path is not a regular file', 'The path is a device, a pipe or a socket.'),
    code(
      'EFBIG',
      'a file is too large for its type',
      'Check that the path refers to the right file.',
    ),
    code(
      'EISDIR',
      'the path has the wrong file type',
      'Expected a file and found a directory, or the reverse.',
      ['ENOTDIR'],
    ),
    code(
      'EHANDLE',
      'a library handle is no longer usable',
      'The handle has failed or is closed. Recover the file again to get a new handle.',
    ),
    code(
      'EFENCED',
      'a fenced directory without a file',
      'The log cannot be opened for appending. See fenced.',
    ),
    code('ENOENT', 'no such file or directory', 'Check the path and that the volume is mounted.'),
    code('EACCES', 'permission denied', 'Run as the same user as the node.', ['EPERM']),
    code(
      'EIO',
      'the device failed to read or to write',
      'Look at the system log; copy the volume before anything else.',
      ['EBADMSG', 'EUCLEAN', 'EREMOTEIO', 'ENODATA'],
    ),
    code(
      'ENOSPC',
      'no space left',
      'No data was removed without being quarantined. Free some space and run the command ' +
        'again.',
    ),
  ],
};
