/**
 * Follows any advice to restore `ra/`. If the restored state lists every segment, no later command can see its age.
 * It has no final period.
 */
export const BACKUP_LACKS =
  'A backup lacks later changes to users, API tokens, rights, policies, legal holds and purges';
