/**
 * Follows any advice to restore `ra/`. If the restored state lists every segment, no later command can see its age.
 * It has no final period.
 */
export const BACKUP_LACKS =
  'A backup lacks later changes to users, rights, policies, legal holds and purges';

/** Accompanies the offer of a Raft salvage, if the cluster may have these features. */
export const SALVAGE_REFUSES =
  "On Malachi 0.30, the salvage is refused after a topic's deletion, a deletion by TTL, a seal of a blocked range or a declared loss";
