import { DATA_LOSS } from '../../basics/next-command.js';
import { code, type ExplanationGroup } from './explanation.js';
import { BACKUP_LACKS } from '../../policy/common/old-raft-state.js';

export const plans: ExplanationGroup = {
  title: 'Plans and remote hosts',
  terms: [
    {
      term: 'plan',
      aliases: ['plan-out', 'stale plan'],
      summary: 'a file that lists the changes that repair a cluster',
      what:
        '"malachi diagnose --plan-out FILE" writes a plan without changing any node. The plan ' +
        'lists the files of each affected copy before and after the repair, by digest. It ' +
        'contains no commands. The data that the nodes lack is stored in FILE.blocks, which ' +
        'contains records. A plan becomes stale when a log directory or the metadata changes.',
      next:
        'Review the plan with "malachi apply FILE", and start no node until it is applied. Keep both files ' +
        'together. Do not edit a plan: create a new one with other options.',
    },
    {
      term: 'apply',
      summary: 'review a plan, or install its files on every node',
      what:
        '"malachi apply PLAN" lists the changes, with data loss first. With --apply, it checks ' +
        'every host, installs the repaired files and diagnoses the cluster again. Replaced files ' +
        'are backed up in the quarantine of each host. The change is not atomic across hosts. ' +
        'For the --apply option of other commands, see dry run.',
      next:
        'After an interruption, run the same command again to resume. Start the nodes only when ' +
        'the final diagnosis says so. Until then, "malachi restore PLAN --apply" undoes the plan.',
    },
    {
      term: 'quick',
      summary: 'a diagnosis that checks old sealed segments by size only',
      what:
        'With --quick, a sealed segment is not read if every copy has the sealed size and was last ' +
        'written well before the outage. Corruption in such a segment is not found.',
      next: 'Use it after a crash or a power cut, not after a disk fault. Run "malachi scrub" once the nodes are up.',
    },
    {
      term: 'rebuild',
      aliases: ['rebuild-raft', 'raft-history'],
      summary: 'a plan that writes new Raft directories from the surviving entries',
      what:
        '"malachi diagnose --plan-out FILE --rebuild-raft" merges the surviving entries of each Raft ' +
        'group. Applying the plan replaces the Raft directory of each node that needs it, and moves ' +
        `the old directory to the quarantine. ${DATA_LOSS}if the members have unrelated logs, keep only one with --raft-history. ` +
        `${DATA_LOSS}if entries are lost on every member, use --salvage-raft.`,
      next: 'Give the volumes of all nodes, including empty ones. Protect FILE.blocks: it contains password hashes.',
    },
    {
      term: 'salvage-raft',
      aliases: ['raft-group', 'presumed expiry', 'raft salvage'],
      summary: 'a rebuild that infers lost Raft entries from the segments',
      what:
        '"malachi diagnose --plan-out FILE --salvage-raft" keeps the surviving entries of each Raft ' +
        'group, and inserts the topics, splits, merges, segments and seals that later entries and ' +
        'the log directories prove. An oldest segment without a copy can be presumed to have expired. ' +
        'Lost changes to users, API tokens, rights, holds, purges and consumer positions cannot be inferred. If ' +
        'nothing needs inferring, the plan is that of --rebuild-raft. A sharded cluster is refused.',
      next: `Prefer a recent backup of ra/. ${BACKUP_LACKS}. After a salvage is planned, the dry run of apply lists what can be lost.`,
    },
    {
      term: 'rename-node',
      summary: 'a rebuild that writes the Raft state for other node names',
      what:
        'A node finds its Raft state only under its own name. "malachi diagnose --plan-out FILE ' +
        '--rename-node OLD=NEW" replaces the name in every entry and configuration. The old ' +
        'directory, and any that a failed start under the new name left, move to the quarantine.',
      next: 'Repeat the option for each node whose name changes, and give the volumes of all nodes.',
    },
    {
      term: 'hosts',
      aliases: ['ssh', 'exec', 'remote host', 'controller'],
      summary: 'the cluster file key that says how to reach remote nodes',
      what:
        'Each entry maps a node to {"ssh": "USER@HOST"}, or to {"exec": [WORDS]} for a command ' +
        'prefix such as "kubectl exec -i POD --". Optionally, "program" is the path of malachi on ' +
        'the host and "ra_dir" is the Raft directory there. A node without an entry is local. The ' +
        'machine on which you run the command is the controller.',
      next: 'Install the same build of malachi on the controller and on every host. "Installing on the hosts" in docs/packages.md has a loop that copies it.',
    },
    {
      term: 'agent',
      summary: "the process that does a command's work on a remote host",
      what:
        'A command with remote targets runs "malachi agent" through the ssh destination or ' +
        'command prefix of each host. The agent uses standard input and output, opens no port, ' +
        'and exits when the command ends.',
      next: 'Nothing. Do not run the agent yourself.',
    },
    {
      term: 'staging',
      aliases: ['staging area', 'staging-size', 'malachi-staging'],
      summary: 'temporary space in which diagnose repairs copies of the affected segments',
      what:
        'diagnose fetches the affected segments in batches that fit --staging-size. A larger ' +
        'segment gets a batch of its own. Healthy segments are not fetched. With --plan-out FILE, ' +
        "the directory is FILE.malachi-staging. The plan's data needs space in addition to the " +
        'limit. The directory is removed at the end, or by the next run after a kill.',
      next: 'If space is short, write the plan to a larger disk or lower --staging-size.',
    },
    code(
      'EHOST',
      'a host could not be reached, or has no matching malachi',
      'The command in the message failed, timed out (see --timeout), or started another version ' +
        'of malachi. Check that the command works without a password prompt, then run malachi ' +
        'again. An interrupted apply or restore resumes. See hosts.',
    ),
    code(
      'EPROTO',
      'a host or node sent an invalid response',
      'For a remote host, check that the command prefix passes binary data unchanged and does ' +
        'not allocate a terminal (-t). For "malachi metadata", check that the URL has the scheme ' +
        "and port of the node's dashboard.",
    ),
  ],
};
