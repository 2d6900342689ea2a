import { RefusedError } from '../../errors.js';

const RESTORE_RAFT = 'Restore ra/ from a backup. malachi dump can read the records without it';

export function refuseSalvage(reason: string, advice = RESTORE_RAFT): RefusedError {
  return new RefusedError('ERAFT', `refused to salvage the Raft state: ${reason}. ${advice}`);
}

/** For a contradiction between the log and one segment's directories. */
export function refuseSegment(segment: string, finding: string): RefusedError {
  return refuseSalvage(
    `${segment} ${finding}`,
    `Restore ra/ from a backup, or move ${segment} out of every log directory and export its records with malachi dump`,
  );
}

export function isRaftRefusal(error: unknown): error is RefusedError {
  return error instanceof RefusedError && error.code === 'ERAFT';
}
