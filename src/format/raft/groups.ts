/* The names of Malachi's Raft groups. */

export const USERS_GROUP = 'Elixir.Malachi.LogUsers';
export const RING_GROUP = 'Elixir.Malachi.LogRing';

/** The groups without topics are named after Elixir modules. */
export function storesTopics(group: string): boolean {
  return !group.startsWith('Elixir.');
}

/** A sharded cluster has `<cluster>_vn_<i>`, and `vn_<token>` for each group that a reshard added. */
export function isVnodeGroup(group: string): boolean {
  return /(^|_)vn_\d+$/.test(group);
}
