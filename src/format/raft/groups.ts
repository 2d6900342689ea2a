/* The names of Malachi's Raft groups. */

export const METADATA_MACHINE = 'Elixir.Malachi.Cluster.MetadataMachine';
export const DEFAULT_METADATA_GROUP = 'malachi_log';
export const USERS_GROUP = 'Elixir.Malachi.LogUsers';
export const ACLS_GROUP = 'Elixir.Malachi.LogAcls';
export const POLICIES_GROUP = 'Elixir.Malachi.LogPolicies';
export const FLAGS_GROUP = 'Elixir.Malachi.LogClusterFlags';
export const RING_GROUP = 'Elixir.Malachi.LogRing';
/** Only a sharded cluster has it. */
export const LEASE_GROUP = 'Elixir.Malachi.LogLease';

/** The state machines of the groups without topics that every release forms. */
export const FIRST_GROUPS: Readonly<Record<string, string>> = {
  [USERS_GROUP]: 'Elixir.Malachi.Auth.UserMachine',
  [ACLS_GROUP]: 'Elixir.Malachi.Auth.AclMachine',
  'Elixir.Malachi.LogLockouts': 'Elixir.Malachi.Auth.LockoutMachine',
};

/** Those that the releases with `malachi.cluster` form too. Earlier releases ignore them. */
export const LATER_GROUPS: Readonly<Record<string, string>> = {
  [RING_GROUP]: 'Elixir.Malachi.Cluster.RingMachine',
  [POLICIES_GROUP]: 'Elixir.Malachi.Cluster.PolicyMachine',
  [FLAGS_GROUP]: 'Elixir.Malachi.Cluster.ClusterFlagsMachine',
};

/** The state machine of a group that has every node as a member; `undefined` for any other group. */
export function machineOf(group: string): string | undefined {
  if (storesTopics(group)) return isVnodeGroup(group) ? undefined : METADATA_MACHINE;
  return group === LEASE_GROUP
    ? 'Elixir.Malachi.Cluster.LeaseMachine'
    : (FIRST_GROUPS[group] ?? LATER_GROUPS[group]);
}

/** The groups without topics are named after Elixir modules. */
export function storesTopics(group: string): boolean {
  return !group.startsWith('Elixir.');
}

/** The start of the uid that `ra` gives each member of a group. */
export function uidPrefix(group: string): string {
  return group.replace(/\W/g, '').slice(0, 6).toUpperCase();
}

/** A sharded cluster has `<cluster>_vn_<i>`, and `vn_<token>` for each group that a reshard added. */
export function isVnodeGroup(group: string): boolean {
  return /(^|_)vn_\d+$/.test(group);
}

/** Whether only a sharded cluster has this group. */
export function showsSharding(group: string): boolean {
  return isVnodeGroup(group) || group === LEASE_GROUP;
}

/** A ring with commands also indicates sharding, unless an unsharded metadata group survives. */
export function areGroupsSharded(
  groups: readonly { readonly group: string; readonly hasCommands: boolean }[],
): boolean {
  if (groups.some(({ group }) => showsSharding(group))) return true;
  const hasMetadata = groups.some(({ group }) => storesTopics(group));
  return (
    !hasMetadata && groups.some(({ group, hasCommands }) => group === RING_GROUP && hasCommands)
  );
}
