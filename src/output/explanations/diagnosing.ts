import { FETCH_COMMAND } from '../../policy/commands/command-call.js';
import type { ExplanationGroup } from './explanation.js';

export const needs: ExplanationGroup = {
  title: 'Actions recommended by diagnose',
  terms: [
    {
      term: 'keep',
      label: 'back up',
      aliases: ['backup', 'back up', 'backups', 'decide on loss'],
      summary: 'back up a copy that may have the only version of some records',
      what:
        'The segment has unrecoverable or conflicting records, or the copy is not assigned to ' +
        'its node. Starting the node may truncate or delete the copy.',
      next:
        'Run the backup commands from diagnose before starting any node. If records are ' +
        'missing later, diagnose finds the backup in malachi-kept and passes it to repair with ' +
        '--donor.',
    },
    {
      term: 'decide',
      label: 'resolve conflict',
      aliases: ['resolve conflict', 'resolve'],
      summary: 'choose between divergent replicas',
      what:
        'Copies have different intact records at the same offset, and both may have been ' +
        'acknowledged. Neither checksums nor a majority show which is right.',
      node:
        "A seal followed by the server's scrub can permanently delete one version, so back up " +
        'both before starting any node.',
      next:
        "Review both versions with the step's commands, then apply the same choice on every " +
        'host. Records at other offsets are preserved. Produce the discarded records again ' +
        '(see replay).',
    },
    {
      term: 'look',
      label: 'investigate',
      aliases: ['investigate', 'to investigate'],
      summary: 'a copy was not checked, or is not in the metadata',
      what:
        'Either the copy was not supplied or could not be read (see unknown), or the metadata ' +
        'does not list its segment. An unlisted copy can be intact ("good"): the Raft state may ' +
        'have been lost, replaced or restored from an older backup.',
      node: 'A node deletes the segments that its control plane does not list.',
      next:
        'Do not start a stopped node yet. Pass the volume of every node to diagnose, fix any read ' +
        'errors, and run the command that it recommends.',
    },
    {
      term: 'exceeded_seals',
      label: 'exceeded seal',
      aliases: [
        'exceeded seal',
        'confirm the seal',
        'undecided_seals',
        'sizes_only',
        'unmounted',
        'unread',
      ],
      summary: 'a majority of the replicas has records beyond the seal',
      what:
        'A write is acknowledged once a majority has it, so these records may have been ' +
        'acknowledged. One replica is its own majority. The metadata may be old or mistyped. A ' +
        'correct seal can be exceeded too, if the primary has lost unflushed records, or if a late ' +
        'catch-up has spread an overrun. undecided_seals lists the segments with an unreadable ' +
        'copy, an empty log directory (unmounted), a copy that a saved batch has not read (unread), ' +
        'or a copy of which an inventory has only the size (sizes_only). Such a copy counts towards ' +
        'the majority.',
      node: 'The server truncates these records without a backup, once all replicas are live.',
      next:
        'Start no stopped replica yet. Fix any read error, take inventories with --records, and ' +
        'check that the metadata is current. DATA LOSS: to confirm the seal, add --trust-metadata ' +
        'SEGMENT to settle, repair or diagnose --plan-out. The quarantine keeps the records: see ' +
        '"malachi explain replay".',
    },
    {
      term: 'retake',
      label: 'refresh metadata',
      aliases: [
        'refresh',
        'refresh metadata',
        'correct Raft state',
        'refresh the metadata',
        'outdated',
        'rolled',
        'expired',
        'reused',
        'exceeded',
        'contradicted',
      ],
      summary: 'refresh metadata that does not match the files',
      what:
        'The metadata omits the newest segment (outdated), assigns some offsets to no segment ' +
        '(unowned), or has a seal that no copy matches (exceeded). It is probably stale or was ' +
        'edited. A listed segment may also have been sealed (rolled, fenced), removed by retention ' +
        "(expired) or recreated (reused), or the nodes' own Raft state may differ (contradicted). " +
        'repair and settle change such a segment only with --trust-metadata. An expired segment ' +
        'that is no longer listed needs no action: see "malachi explain leftovers".',
      next:
        `Run ${FETCH_COMMAND} against a running node, and diagnose with the new file only. ` +
        'If no node is running, run "malachi metadata TARGET... --out FILE" with the volume ' +
        'of every node, or pass the volumes to diagnose. If the Raft state is not ' +
        'available either, follow the steps of diagnose. Unless a start is forbidden, they back ' +
        'up the unverified copies and start the nodes with all producers blocked.',
    },
    {
      term: 'finish',
      label: 'resume',
      aliases: ['resume'],
      summary: 'resume a command that was interrupted while changing a copy',
      what:
        'An intent marker in the copy identifies the command: settle, restore, recover or ' +
        'repair. The change may be partly applied.',
      next: 'Run the command that diagnose prints. It completes the change or rolls it back.',
    },
    {
      term: 'misplaced',
      summary: 'a copy outside the data shard of its topic',
      what: 'The node does not look there, so it treats the copy as missing.',
      next: 'Move the copy with the command that "malachi diagnose" prints.',
    },
    {
      term: 'replaced disk',
      aliases: ['no_log_directory', 'wrong_owner', 'lost disk'],
      summary: 'a volume that has lost its log directory and Raft state',
      what: "The log directory must exist and belong to the node's user before repair fills it.",
      next: 'Follow the steps of "malachi diagnose", including the advice on starting that node.',
    },
    {
      term: 'markers',
      summary: 'the malachi.* files at the top of a log directory',
      what: 'A node does not start if malachi.format, malachi.cluster or malachi.incarnation is malformed.',
      next: 'Correct the file as "malachi diagnose" describes.',
    },
    {
      term: 'target',
      summary: 'a path that names the files of one or more nodes',
      what: 'A target is a log directory, a volume (with log/ and ra/, or malachi_log/ and malachi_ra/), or a directory of volumes.',
      next: 'Prefix it with [USER@]HOST: to reach it through SSH.',
    },
    {
      term: 'cluster file',
      aliases: ['--cluster', 'cluster', 'MALACHI_CLUSTER'],
      summary: 'a file that lists the nodes and how to reach their hosts',
      what:
        'JSON such as {"nodes": {"malachi@n1": "/mnt/n1"}, "metadata": ["topics.json"]}, ' +
        'optionally with "inventories" and "quarantine". For remote nodes, add "hosts", such as ' +
        '{"malachi@n1": {"ssh": "root@n1"}}, or an "exec" prefix for a container. Local paths ' +
        'are relative to the file. Command-line options take precedence.',
      next: 'Pass the file with --cluster FILE, or set MALACHI_CLUSTER.',
    },
  ],
};
