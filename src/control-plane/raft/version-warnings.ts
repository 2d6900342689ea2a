import { NEWEST_MACHINE_VERSION } from './command-shapes.js';

/** Warns if a release newer than any known one wrote the Raft state. Returns at most one line. */
export function versionWarnings(groups: readonly { readonly machineVersion: number }[]): string[] {
  const version = Math.max(...groups.map(({ machineVersion }) => machineVersion));
  if (version <= NEWEST_MACHINE_VERSION) return [];
  return [
    `Warning: the Raft state has machine version ${version}, but this malachi knows versions up to ${NEWEST_MACHINE_VERSION}. Known commands are assumed to keep their meaning. Upgrade malachi when you can.`,
  ];
}
