/* Chooses the configuration that the members of a rebuilt group get. */
import { newConfig, sharedSettings } from '../../../format/raft/config.js';
import { machineOf } from '../../../format/raft/groups.js';
import type { History, SurvivingMember, Survivor } from './histories.js';
import { isMajority } from '../../../basics/majority.js';

/** One member's configuration, which is adapted for the others. */
export interface ConfigModel {
  readonly uid: string;
  readonly config: NonNullable<Survivor['config']>;
}

/** A configuration has no checksum. `initial_members` differs on a member that joined later. */
export function agreedConfig(members: History, comparesVoters: boolean): ConfigModel | undefined {
  const readable = members.flatMap(({ uid, config }) => (config ? { uid, config } : []));
  const keyOf = ({ config }: ConfigModel): string =>
    config.settings + (comparesVoters ? config.voters.toSorted().join() : '');
  return readable.find((one) =>
    isMajority(readable.filter((other) => keyOf(other) === keyOf(one)).length, readable.length),
  );
}

/** Returns `undefined` unless the group's state machine and members are known. */
export function derivedConfig(group: string, voters: readonly string[]): ConfigModel | undefined {
  const [machine, uid] = [machineOf(group), `NEW_${group.replace(/\W/g, '')}`];
  if (machine === undefined || voters.length === 0) return undefined;
  const bytes = newConfig(group, machine, voters, uid);
  return { uid, config: { bytes, voters, settings: sharedSettings(bytes) } };
}

/** The members that most configurations of the cluster-wide groups list; empty if no list has a majority. */
export function usualVoters(members: readonly SurvivingMember[]): string[] {
  const lists = members.flatMap(({ group, config }) =>
    config && group !== undefined && machineOf(group) !== undefined
      ? [config.voters.toSorted()]
      : [],
  );
  const isUsual = (list: readonly string[]): boolean =>
    isMajority(lists.filter((other) => other.join() === list.join()).length, lists.length);
  return lists.find(isUsual) ?? [];
}
