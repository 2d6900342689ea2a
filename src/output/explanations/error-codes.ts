import { DATA_LOSS } from '../../basics/next-command.js';
import { ASSUME_STOPPED_RISK, BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { FETCH_COMMAND } from '../../policy/commands/command-call.js';
import { code, type ExplanationGroup } from './explanation.js';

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
      'EPADDING',
      'a committed offset is too far beyond the end of its segment',
      'The offset is wrong, or is from a deleted topic of the same name. repair exits 4, but still pads up to ' +
        'the offsets of other groups. See "malachi explain rewind".',
    ),
    code(
      'ERECONSTRUCTIBLE',
      'a repair would truncate corrupt records that it can reconstruct',
      'Add --heal-bits --splice, or make a plan, which uses both by default. See "malachi explain healed".',
    ),
    code(
      'ENOSHARD',
      'the data shard of a missing copy is unknown',
      'No supplied node has the topic. Find its shard_<n> directory on another replica and ' +
        'pass the number with --shard.',
    ),
    code(
      'ELOSTOFFSETS',
      'a manifest declares lost offsets',
      'Such a copy is never truncated, and no copy of its segment is repaired with metadata that omits those offsets. No option overrides that. Use current metadata. See "malachi explain lost_offsets".',
    ),
    code(
      'EBADNAME',
      'invalid log file name',
      'A log file name is the 20-digit base offset followed by .log. Move an unrelated .log file out of the log directory. ' +
        'If a log file was renamed, restore its name only if no file has that name: a replaced file may have newer records.',
    ),
    code(
      'ELEFTOVER',
      'an interrupted command left temporary files',
      'Nodes ignore .malachi-new and .malachi-tmp files, but the files use disk space. The ' +
        'next command that writes to the copy removes them, unless they are needed to resume ' +
        'the interrupted change.',
    ),
    code(
      'ENOVOLUMELOG',
      'a volume or a folder was not read',
      'The disk may be unmounted or replaced. If the node keeps its copies under another name ' +
        'than log, name that directory. For a folder with deeper log files, run the printed command. ' +
        'If a folder is too large to search, inspect it separately, or give only the other directories. ' +
        'This is a finding (exit code 1).',
    ),
    code(
      'ENOLOG',
      'an index, a seal, a manifest or a nested copy without its log file',
      'A nested copy (SEGMENT/SEGMENT) may have the only records: move its files up. ' +
        'If the .log file was removed by mistake, put it back or repair the copy. If no ' +
        'replica has the file, its deletion was interrupted and you can remove the leftover index, seal or manifest. ' +
        'This is a finding (exit code 1), not a read error.',
    ),
    code(
      'ERECORDS',
      'a log file lacks records, although its frames are valid',
      'Its index or manifest lists later records (see lost_end), or its offsets are not consecutive (see out_of_sequence). ' +
        'Keep the index and the manifest as evidence, and run "malachi diagnose" on all volumes. This is a finding (exit code 1).',
    ),
    code(
      'EROTATED',
      'a stray file may have records that the log lacks',
      'Nodes only read SEGMENT/NAME.log, and neither NAME.log.1, a subdirectory, nor a directory such as SEGMENT.bak. ' +
        'Never replace the log file, which may have newer records. For a stopped ' +
        'cluster, "malachi diagnose" prints the commands that make the stray file a --donor, or restore the name of a corrupt saved copy. Until then, repairs ' +
        'that accept a loss are refused. DATA LOSS: to go on without its records, move the file out of the log directory.',
    ),
    code('EEXTRALOG', 'a stray file, in an inventory of version 0.4.0', 'Take a new inventory.'),
    code(
      'ENORECORD',
      'a donor has no intact records',
      'The --donor path is not a log file or is entirely corrupt. Repair continued without ' +
        'it.',
    ),
    code(
      'EDONOR',
      'a plan cannot use the records of a donor without a decision',
      'The replicas agree, but the donor has other records, or records that may have expired. Review them with "malachi dump".',
    ),
    code(
      'EARCHIVE',
      'a donor archive cannot be used',
      'The archive is truncated, corrupt or unsupported, or has none of the segments. Nothing ' +
        'was changed. If the error gives a zstd command, run it and pass the result as --donor. ' +
        'Otherwise use another backup, or extract what tar can read and pass that directory.',
    ),
    code(
      'EFORMAT',
      'the log directory has an unknown format',
      'malachi.format is malformed. Replace the file with a copy from another node of the cluster. To only read the files, add --ignore-format. ' +
        `${DATA_LOSS}with --ignore-format and --apply, records of a newer format can be truncated as corrupt.`,
    ),
    code(
      'ENEWER',
      'data from a newer server',
      'A manifest, a batch, malachi.format, a Raft file or a Raft command is well formed, but has a version that this malachi does not know. ' +
        'Upgrade malachi. Until then, no command changes that data, and the other data can still be checked and repaired. ' +
        'In place of newer Raft state, pass a snapshot from a running node with --metadata.\n' +
        'To read a newer log directory, add --ignore-format. ' +
        `${DATA_LOSS}with that option, --apply or a plan can truncate its records as corrupt.\n` +
        'No checksum covers the version of a Raft .wal, .segment or snapshot file. If no newer server has run, the version is corrupt. ' +
        `${DATA_LOSS}in that case, move that file out of ra/ and diagnose again. A rebuild then lacks whatever no other member has.`,
    ),
    code(
      'ENOSTART',
      'a node would not start on this log directory',
      'A node refuses to start if malachi.format, malachi.cluster or malachi.incarnation is malformed. The segment files are ' +
        'not affected. Copy malachi.format from another node of the cluster. Move a malformed ' +
        'malachi.cluster or malachi.incarnation out of the log directory: a node starts without it.',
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
    code(
      'EINUSE',
      'a process has a file of the copy open',
      `Usually that process is the node. ${BEFORE_A_STOP}.`,
    ),
    code(
      'EUNCHECKED',
      'a running node could not be detected here',
      `If permission was denied, run malachi as the files' owner or as root. In a container, install Perl or Python. ` +
        `On a shared file system or outside Linux, check yourself that no node runs on the volume. ${BEFORE_A_STOP}. ` +
        `${DATA_LOSS}${ASSUME_STOPPED_RISK}.`,
    ),
    code(
      'ELOCKED',
      'another malachi command has locked the log directory',
      'Wait for that command to finish. See lock.',
    ),
    code(
      'EOUTDATED',
      'the files do not match the plan or quarantine entry',
      'A file or the metadata has changed, usually because a node was running. The affected copies ' +
        'were not changed. Run "malachi diagnose" with --plan-out again. If the message says so, first undo ' +
        'the old plan with "malachi restore PLAN". An undo is refused after a node has written, ' +
        'because it could lose records.',
    ),
    code(
      'EREPLACED',
      'the plan to undo was replaced by a later diagnosis',
      'Nothing was undone. The applied plan is kept beside the new one, as NAME.PLAN_ID.json. ' +
        'Run "malachi restore" with that file.',
    ),
    code(
      'ESOURCE',
      'a replica that the plan copies from is unreadable',
      'The message gives the host, the file and the bytes. The receiving copy was not changed. ' +
        'Create a new plan, which uses the other replicas and also repairs the unreadable file.',
    ),
    code(
      'EPLANSTOPPED',
      'a plan has not finished changing the Raft state',
      'Some nodes may have the new Raft state and others the old one, so no node may start. Run ' +
        '"malachi diagnose" on all volumes. It prints the commands that resume or undo the plan. If ' +
        'neither is possible, it prints the commands that abandon the plan without deleting any state.',
    ),
    code(
      'EMETADATA',
      'the metadata of a segment is missing or may be stale',
      'Follow the advice in the message, or run "malachi diagnose" on all volumes. If a node is running, refresh the metadata with ' +
        `${FETCH_COMMAND}. That does not help if the Raft state is an old backup. ` +
        `${DATA_LOSS}only if you have verified the seal, add --trust-metadata SEGMENT.`,
    ),
    code(
      'ERAFT',
      'a Raft directory is damaged, unreadable or unsupported',
      'A start can fail or delete entries. Run "malachi diagnose" on the volumes, and start nodes only as its steps say.',
    ),
    code(
      'EINSIDE',
      'the path is inside a log directory',
      'It is reserved for the files of its node, which deletes any unlisted directory with a segment name. Choose another path.',
    ),
    code(
      'ENOCOPY',
      'restore cannot match a backup with a segment copy',
      'A quarantine entry is rejected if another volume is at its path, if its target has no log file or ' +
        'SEALED marker, if its volume seems to be unmounted, or if no --node matches its log directory. A plan cannot be undone if the quarantine has no backup of ' +
        'a changed copy: use the same quarantine as for apply.',
    ),
    code(
      'ENOTEMPTY',
      'the directory is not empty',
      'Nothing was removed. Move its contents aside.',
    ),
    code('EEXIST', 'the path already exists', 'Nothing was overwritten. Choose another name.'),
    code(
      'EUNFINISHED',
      'a change of the copy was interrupted',
      'First run the interrupted command again, or restore its quarantine entry. "malachi diagnose" prints the command.',
    ),
    code(
      'ENOTLAST',
      'the file is not the last in its log',
      'A restart recovers only the last file. Earlier files are sealed.',
    ),
    code(
      'ELINK',
      'a copy or one of its files is a link or special file',
      'malachi does not write through links. Specify the real path. A volume under /proc/PID/root ' +
        'can only be read: to change it, mount it where malachi runs.',
    ),
    code(
      'ECONFINED',
      'a test case tried to change a file or host outside its temporary copy',
      'malachi check never changes other files. Use local, relative paths in the case and its files.',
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
    code(
      'ENOBACKUP',
      'an undo cannot back up the records that it would remove',
      'They may exist nowhere else, so they were not removed. Give the quarantine free space and inodes, or make ' +
        `it writable, and run the command again. ${DATA_LOSS}to undo without that backup instead, add --discard-recoverable.`,
    ),
    code(
      'ENEEDED',
      'an interrupted change may still need the quarantine entry',
      'Resume or undo the interrupted change, then prune again. If the log directory is missing, ' +
        "empty or another node's, mount the volume at the path in the message. If the volume is permanently " +
        'gone, delete the entry with "rm -r".',
    ),
    code('EDECLINED', 'the change was not confirmed', 'Nothing was changed.'),
    code(
      'EWANTSYES',
      'the change needs explicit confirmation',
      'Nothing was changed. A plan needs confirmation for a log directory that is empty or seems to ' +
        'belong to another node: check that the right volume is mounted, then add --confirm-volume NODE. ' +
        'For log directories that look swapped, repair needs --yes. ' +
        `If you gave --no-quarantine, omit it. ${DATA_LOSS}to discard the removed data permanently instead, add --yes.`,
    ),
    code(
      'ECRASHED',
      'the command of a test case did not finish normally, so it has no result',
      'Read the stderr of the case, and check any preload in NODE_OPTIONS.',
    ),
    code(
      'ECHANGED',
      'a file was written to while it was read',
      `Look at a copy of the file. ${BEFORE_A_STOP}.`,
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
    code(
      'EDAMAGED',
      'a log with a corrupt tail cannot be sealed',
      'The seal would end at the corruption. Repair the copy from a replica, or truncate it first.',
    ),
    code('ENOENT', 'no such file or directory', 'Check the path and that the volume is mounted.'),
    code('EACCES', 'permission denied', 'Run as the same user as the node. Over SSH, use --sudo.', [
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
      'No data was removed without being quarantined. Free some space and run the command ' +
        'again.',
      ['EDQUOT'],
    ),
    code(
      'EROFS',
      'the file system is read-only',
      'Check the mount options and the system log. Linux can remount a file system read-only after an error.',
    ),
    code(
      'EMFILE',
      'too many open files',
      'Raise the limit with "ulimit -n" and run the command again.',
    ),
  ],
};
