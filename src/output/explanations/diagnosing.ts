import { METADATA_LINE } from '../command-line.js';
import type { ExplanationGroup } from './explanation.js';

/** What `diagnose` calls copies, and what they need. */
export const needs: ExplanationGroup = {
  title: 'What diagnose says that a copy needs',
  terms: [
    {
      term: 'keep',
      summary: 'a copy that may hold the last of some records',
      what:
        'Some records of the segment are whole in no copy, or copies hold different ones, or the control plane ' +
        'does not list the copy for its node. A node that starts may discard what is left, and deletes what is not listed.',
      next:
        'Copy its directory out of the log root, as diagnose says, before any node starts. Where records are lacking ' +
        'later, diagnose finds it in malachi-kept and gives it to repair with --donor.',
    },
    {
      term: 'decide',
      summary: 'copies hold different records at the same offset',
      what: 'Each version is whole, and both may have been acknowledged: neither a checksum nor a majority tells which is right.',
      node: 'A seal and one scrub can delete one of them for good, so both are kept before any node starts.',
      next:
        'Read both with the commands of the step, and take one of its choices, the same on every host. Records at other offsets ' +
        'stay, whichever node has them. Produce the replaced ones again: see rescue.',
    },
    {
      term: 'retake',
      aliases: ['outdated', 'rolled', 'expired', 'reused'],
      summary: 'the metadata does not fit the files',
      what:
        'It ends before the newest segment (outdated), gives the offsets of some records to no segment (unowned), or records ' +
        'another size than every copy has. Most likely it is old, or was changed. A listed segment may also have been sealed (rolled), ' +
        'removed by retention (expired) or recreated (reused). repair and settle change such a segment only with --trust-metadata.',
      next:
        `Take it anew from a node that runs, and diagnose with that alone: "${METADATA_LINE}". If none runs, take the newest ` +
        'file that the service malachi-metadata has kept in /var/lib/malachi-metadata on any host. If none fits, copy every log ' +
        'root aside, keep producers away, start the nodes, take the metadata and stop them: repair takes what that start has ' +
        'discarded from those copies, with --donor.',
    },
    {
      term: 'finish',
      summary: 'a copy on which a command of the toolkit was cut short',
      what: 'A note in it says which: settle, restore, recover or repair. It may be half changed.',
      next: 'Run the command again, as diagnose says. It ends the work, or undoes it.',
    },
    {
      term: 'misplaced',
      summary: 'a copy outside the data shard of its topic',
      what: 'The node does not look there, so it treats the copy as missing.',
      next: 'Move the copy with the command that "malachi diagnose" prints.',
    },
    {
      term: 'markers',
      summary: 'the malachi.* files at the top of a log directory',
      what: 'A node does not start if malachi.format, malachi.cluster or malachi.incarnation is malformed.',
      next: 'Correct the file as "malachi diagnose" describes.',
    },
    {
      term: 'cluster file',
      aliases: ['--cluster', 'cluster', 'MALACHI_CLUSTER'],
      summary: 'names log roots, inventories, metadata and quarantine once',
      what:
        'JSON such as {"nodes": {"malachi@n1": "/mnt/n1"}, "metadata": ["topics.json"]}; also "inventories" and ' +
        '"quarantine". Paths are relative to the file. Options on the command line win over it.',
      next: 'Give it with --cluster FILE, or set MALACHI_CLUSTER.',
    },
  ],
};
