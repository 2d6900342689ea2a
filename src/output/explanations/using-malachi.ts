import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { ExplanationGroup } from './explanation.js';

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
      summary: 'without --apply nothing is changed',
      what:
        'By default, apply, repair, settle, recover, reindex and restore only report their changes. ' +
        'With --apply, each change is synced to disk before the next. Rerun an interrupted ' +
        'command to resume it.',
    },
    {
      term: 'quarantine',
      summary: 'the directory that stores removed data for undo',
      what:
        'Before removing data, malachi syncs it to the quarantine with a manifest of its ' +
        'origin and checksums. Entries are never overwritten. The quarantine must be outside ' +
        'the log directory. If the quarantine is full, nothing ' +
        'is removed.',
      next:
        'See what was done with "malachi quarantine list DIR". Delete entries that you no longer ' +
        'need with "malachi quarantine prune". See run, undo and prune.',
    },
    {
      term: 'run',
      aliases: ['run ID', 'audit'],
      summary: 'one invocation of apply, repair, settle or recover',
      what:
        'A run has an ID. Its quarantine entries record the time, user, host, command line and ' +
        'sources. An entry from an earlier release counts as a run of its own. A run that makes ' +
        'no backup is not recorded.',
      next:
        'List the runs with "malachi quarantine list DIR". Undo one with "malachi restore DIR ' +
        '--run ID --apply", which also undoes any interrupted run that it resumed.',
    },
    {
      term: 'prune',
      summary: 'delete quarantine entries permanently',
      what:
        '"malachi quarantine prune DIR" selects entries by --older-than, --run or --topic. It ' +
        'keeps entries that an interrupted change may need, entries without a manifest, and ' +
        'anything that is not an entry. Quarantined records outlive a purge of their topic.',
      next: 'Review the dry run, then add --apply. After an interruption, run the command again.',
    },
    {
      term: 'intent marker',
      aliases: ['interrupted', 'REPAIRING', 'SETTLING', 'RESTORING', 'RECOVERING'],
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
        'source is not changed. A Raft salvage instead infers lost metadata (see salvage-raft).',
      node:
        'Nodes count records by position. If the output has gaps, a node would serve later ' +
        'records at the wrong offsets.',
      next:
        'Keep the corrupt file, and check the output with "malachi inspect" and "malachi ' +
        'dump". If offsets are missing, do not put the output in a log directory; export with ' +
        '"--format ndjson" and replay the records. If none are missing and no good replica ' +
        'exists, the output can replace the corrupt file of a stopped node. Name it after its ' +
        `first offset. ${BEFORE_A_STOP}.`,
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
        'process. The lock of a dead process is taken over automatically, unless the process ' +
        'ran on another host or in another container. Diagnoses and dry runs name the holder.',
      next: 'Wait for the holder. Remove the symlink only if you know that its process has ended.',
    },
  ],
};
