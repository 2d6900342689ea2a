/** One-sentence definitions of simple JSON values. */
export const jsonValueMeanings: Readonly<Record<string, string>> = {
  absent: 'There is no sidecar index. This is not an error.',
  add_nodes: 'Add the missing nodes to the cluster file before creating a plan.',
  bad: 'Its entries are wrong: see bad_index.',
  base64: 'Bytes written as Base64.',
  binding: 'A salvage could not keep the binding of a topic to its retention policy.',
  cache: 'A manifest of a file that is not sealed: nodes do not rely on it.',
  crc: 'The checksum of a record.',
  create: 'The plan creates a missing copy. For a step: create a plan.',
  created: 'The file is recreated.',
  damaged_end: 'The records were in a corrupt tail. Repair restores them from another replica.',
  early_purge: 'A salvage keeps a purge that may hide records, which the plan names.',
  shortened_purge:
    'A salvage ends a purge at the end of its range, so that it hides no new record.',
  forbidden:
    'No node may start: no majority has intact Raft state, a group has conflicting logs, or a Raft directory is unreadable.',
  first: 'The first record is not listed in the index.',
  full: 'The volume has no free space, so its node cannot start.',
  hold: 'A salvage could not keep the legal hold of a topic.',
  holes: 'The byte ranges of a file that cannot be read.',
  interval: 'The index entries do not match any index interval.',
  grant_access: 'A Raft directory must be made readable before any node starts.',
  intact: 'The node can resume every Raft member with all its entries.',
  invalid: 'The test case is invalid and was not run.',
  joined_topic:
    'A salvage keeps the lower ranges of a topic that may have been deleted and created again.',
  journal: 'The results that scrub has recorded since it last saved its state.',
  keep_stopped: 'The step forbids a start because of the Raft state.',
  magic: 'The two bytes that each record starts with: 4d 51.',
  members: 'No file confirms the node names of a salvaged Raft group.',
  move_aside:
    'The step moves damaged Raft state aside, so that its node copies the state from its peers.',
  ndjson: 'One JSON document per line.',
  none: 'No value, or no action.',
  nothing:
    'The copy needs no action. In after_seal: an interrupted settle has already truncated the copy.',
  ok: 'No problem was found.',
  order: 'The index entries are out of order.',
  other:
    'The index is valid, but a rebuild would write different entries. For an unresolved segment: see the steps of diagnose.',
  updated: 'check --update rewrote the expectations of the case.',
  passed: 'Everything is as expected.',
  added: 'In check: an array of the output has an element that the case does not expect.',
  modified: 'In check: a value in an element of an array differs from the expected value.',
  payload: 'The part of a frame after its header.',
  purge:
    "A purge deletes a topic's records before they expire. A Raft salvage reports one that it could not keep in effect.",
  read_only: 'The volume is mounted read-only, so its node cannot start.',
  record: 'The file format with one frame per record. See also batch.',
  recover: 'The malachi recover operation.',
  rewound: 'A salvage moves a consumer group back, because it would skip new records.',
  remove: 'The plan moves the copy to the quarantine.',
  remove_stray_files: 'The step removes files that ra would mistake for its logs.',
  set_aside:
    'A copy must leave the log directory before its node starts. The running nodes then refill it.',
  stop_cluster: 'The node cannot return while its peers run. The stop step gives the reason.',
  wait: 'The node must not start until its running peers have sealed the segments of which it is the primary.',
  readmit:
    'All nodes start at the same time, and the running nodes admit those without Raft state. The steps prepare those nodes first.',
  removed:
    'The file is deleted. In a plan: bytes that may have been records are dropped. In check: the output lacks an expected element of an array.',
  replaced: 'The file is rewritten.',
  restore_name: 'The step gives a node the name under which it has the metadata.',
  same: 'There is no difference.',
  saved: 'The Raft state must be saved as a metadata file for use with inventories.',
  staged: 'The nodes with intact Raft state start first, and the others once those are ready.',
  together: 'All nodes start at the same time.',
  trust: 'Plan again with --trust-metadata if refreshed metadata gives the same result.',
  unchecked:
    'The index was not checked because the records are corrupt. For a node: its Raft directory was not supplied or cannot be read.',
  used: 'The metadata was read from the Raft state.',
  utf8: 'Bytes written as text.',
};
