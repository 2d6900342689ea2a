/* Parses a member's `config` file: one Erlang map, as text. The file has no checksum. */
import { elementsOf, fieldOf, keyOf, pairsOf, textOf, type MaybeTerm } from './term-access.js';
import { RaftFormatError, type Term } from './term.js';
import { FIRST_GROUPS, LATER_GROUPS, METADATA_MACHINE } from './groups.js';

export interface MemberConfig {
  readonly group: string;
  readonly node: string;
  /** The members when the group was formed, or before this member was admitted. */
  readonly voters: readonly string[];
  /** The module of the state machine. */
  readonly machine: string;
}

export { METADATA_MACHINE };

/** Later releases have more, so a module that is not listed here is not a fault. */
const KNOWN_MACHINES = [METADATA_MACHINE, ...Object.values({ ...FIRST_GROUPS, ...LATER_GROUPS })];

const TOKEN =
  /\s*('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|#\{|<<|>>|=>|[a-z][\w@]*|-?\d+(?:\.\d+)?|\S)/gy;
const CLOSING: Readonly<Record<string, string>> = { '#{': '}', '{': '}', '[': ']', '<<': '>>' };
const MAX_DEPTH = 64;

/**
 * @param uid the name of the member's directory.
 * @returns also why `ra` cannot resume a member whose configuration is otherwise readable. `isAdmitted` means that the
 *   peers admitted the member after the group was formed. It then votes only once the log promotes its own uid, and its
 *   node does not serve before. The key `membership` stays after the promotion.
 * @throws RaftFormatError if the file does not identify a member.
 */
export function parseConfig(
  bytes: Buffer,
  uid: string,
): { config: MemberConfig; fault: string | null; isAdmitted: boolean } {
  const term = parseTerm(bytes.toString('latin1'));
  const field = (name: string): MaybeTerm => fieldOf(term, name);
  const [kind, machine, options, ...rest] = elementsOf(field('machine'));
  const members = field('initial_members');
  if (kind !== 'module' || typeof machine !== 'string' || !Array.isArray(members))
    throw new RaftFormatError('expected a configuration with id, machine and initial_members');
  const [[group, node], ids] = [memberId(field('id')), members.map(memberId)];
  const checks = {
    uid: textOf(field('uid')) === uid,
    log_init_args: textOf(fieldOf(field('log_init_args'), 'uid')) === uid,
    cluster_name: field('cluster_name') !== undefined,
    machine:
      pairsOf(options) !== null &&
      rest.length === 0 &&
      /^[\w.]+$/.test(machine) &&
      !KNOWN_MACHINES.some((name) => isMisspelling(machine, name, 2)),
    initial_members: ids.every(([name]) => name === group),
  };
  const timers = (pairsOf(term) ?? []).flatMap(([key, value]) =>
    typeof key === 'string' && /_(time|timeout)$/.test(key)
      ? [[key, value === 'infinity' || (typeof value === 'bigint' && value > 0n)] as const]
      : [],
  );
  const invalid = [...Object.entries(checks), ...timers].find(([, isValid]) => !isValid);
  return {
    config: { group, node, machine, voters: ids.map(([, voter]) => voter) },
    fault: invalid ? `${invalid[0]} is missing or invalid` : null,
    isAdmitted: (field('membership') ?? 'voter') !== 'voter',
  };
}

/** Whether a name differs from the correct one, but in no more than `limit` characters. */
export function isMisspelling(name: string, correct: string, limit: number): boolean {
  const differences = [...correct].filter((character, at) => character !== name[at]).length;
  return name.length === correct.length && differences > 0 && differences <= limit;
}

function memberId(term: MaybeTerm): [group: string, node: string] {
  const [group, node, ...rest] = elementsOf(term);
  if (typeof group !== 'string' || typeof node !== 'string' || rest.length > 0)
    throw new RaftFormatError('expected a member as {group, node}');
  return [group, node];
}

/** Parses the terms that `ra` writes to this file. Strings and floats become `null`. */
function parseTerm(text: string): Term {
  if (text.length === 0) throw new RaftFormatError('the file is empty');
  const tokens = [...text.matchAll(TOKEN)].flatMap((match) => match.slice(1)).reverse();
  const expect = (isValid: boolean): void => {
    if (!isValid) throw new RaftFormatError('the configuration has a syntax error');
  };
  const accept = (token: string): boolean => tokens.at(-1) === token && tokens.pop() === token;
  const items = <T>(closing: string, item: () => T): T[] => {
    const list: T[] = [];
    if (accept(closing)) return list;
    do list.push(item());
    while (accept(','));
    expect(accept(closing));
    return list;
  };
  const value = (depth: number): Term => {
    const [token = '.'] = tokens.splice(-1);
    const closing = CLOSING[token];
    if (typeof closing !== 'string') {
      expect(/^([a-z\d]|['"-].)/s.test(token));
      return scalar(token);
    }
    expect(depth < MAX_DEPTH);
    const next = (): Term => value(depth + 1);
    if (token === '<<') return { text: items(closing, () => tokens.pop()?.slice(1, -1)).join('') };
    if (token !== '#{')
      return token === '[' ? items(closing, next) : { tuple: items(closing, next) };
    const pair = (): [Term, Term] => {
      const key = next();
      expect(accept('=>'));
      return [key, next()];
    };
    return { pairs: items(closing, pair) };
  };
  const term = value(0);
  expect(accept('.') && tokens.length === 0);
  return term;
}

function scalar(token: string): Term {
  if (/^-?\d+$/.test(token)) return BigInt(token);
  if (token.startsWith("'")) return token.slice(1, -1);
  return /^[a-z]/.test(token) ? token : null;
}

const MEMBER_KEYS = ['id', 'uid', 'initial_members', 'membership'];

/** A string that is equal for the configurations of all members of a group. */
export function sharedSettings(bytes: Buffer): string {
  const canonical = (term: Term): string => {
    const pairs = pairsOf(term)?.filter(([key]) => !MEMBER_KEYS.some((name) => name === key));
    if (pairs)
      return `#{${pairs
        .map((pair) => pair.map(canonical).join('=>'))
        .sort()
        .join()}}`;
    const items = Array.isArray(term) ? term : elementsOf(term);
    return items.length > 0 ? `{${items.map(canonical).join()}}` : keyOf(term);
  };
  return canonical(parseTerm(bytes.toString('latin1')));
}

const ID_FIELD = /(?<![\w'])(id\s*=>\s*\{[^,]+,)[^}]+\}/;
/** With one of its commas. */
const MEMBERSHIP_FIELD = /(?<=#\{\s*)membership\s*=>\s*\w+\s*,\s*|,\s*membership\s*=>\s*\w+/;

/** Adapts a valid configuration to a voting member of its group, and keeps every other key. */
export function configFor(bytes: Buffer, oldUid: string, uid: string, node: string): Buffer {
  const text = bytes
    .toString('latin1')
    .replaceAll(`"${oldUid}"`, `"${uid}"`)
    .replace(MEMBERSHIP_FIELD, '')
    .replace(ID_FIELD, (_, start: string) => `${start}${quoted(node)}}`);
  return Buffer.from(text, 'latin1');
}

/** Replaces atoms in a valid configuration, all at once. */
export function renameInConfig(bytes: Buffer, names: ReadonlyMap<string, string>): Buffer {
  const text = bytes.toString('latin1').replace(TOKEN, (match, token: string) => {
    const atom = scalar(token);
    const name = typeof atom === 'string' ? names.get(atom) : undefined;
    return name === undefined ? match : match.slice(0, -token.length) + quoted(name);
  });
  return Buffer.from(text, 'latin1');
}

function quoted(atom: string): string {
  return `'${atom.replace(/['\\]/g, '\\$&')}'`;
}

/** The configuration with which Malachi forms a group, for its first voter. */
export function newConfig(
  group: string,
  machine: string,
  voters: readonly string[],
  uid: string,
): Buffer {
  const ids = voters.map((node) => `{${quoted(group)},${quoted(node)}}`);
  const fields = {
    id: ids[0],
    uid: `<<"${uid}">>`,
    cluster_name: quoted(group),
    machine: `{module,${quoted(machine)},#{}}`,
    initial_members: `[${ids.join()}]`,
    log_init_args: `#{uid => <<"${uid}">>}`,
    broadcast_time: 100,
    tick_timeout: 1000,
    install_snap_rpc_timeout: 120000,
    await_condition_timeout: 30000,
  };
  const pairs = Object.entries(fields).map(([key, value]) => `${key} => ${value}`);
  return Buffer.from(`#{${pairs.join(',\n  ')}}.`, 'latin1');
}
