/*
 * The names, addresses and environment of the nodes. Each volume is named after its node's host,
 * because nothing else identifies a volume that has lost its Raft state.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';

export const N1 = 'malachi@n1';
export const N2 = 'malachi@n2';
export const N3 = 'malachi@n3';
export const THREE_NODES = [N1, N2, N3];

export const ADMIN = { user: 'admin', password: 'drill-admin-password' };

export type Settings = Readonly<Record<string, string>>;

const COOKIE = randomBytes(16).toString('hex');

const numberOf = (node: string): number => Number(node.at(-1));

export const hostOf = (node: string): string => `n${numberOf(node)}`;

/** The address on which the node talks to its peers. Clients use 127.0.0.1. */
export const peerAddressOf = (node: string): string => `127.0.0.${10 + numberOf(node)}`;

const addressTerm = (node: string): string => `{${peerAddressOf(node).replaceAll('.', ',')}}`;

export function portsOf(node: string) {
  const wire = 4000 + 10 * numberOf(node);
  return { wire, http: wire + 1, console: wire + 2 };
}

/** Erlang's resolver configuration. It finds the nodes, and no other host. */
export const RESOLVER = [
  ...THREE_NODES.map((node) => `{host, ${addressTerm(node)}, ["${hostOf(node)}"]}.`),
  '{lookup, [file]}.\n',
].join('\n');

function vmFlags(node: string): string {
  return [
    // Three nodes share the machine, so none may spin while idle.
    '+S 1:1 +SDcpu 1:1 +sbwt none +sbwtdcpu none +sbwtdio none',
    // All nodes have the same name before the @, which one epmd cannot register.
    '-start_epmd false -erl_epmd_port 9100',
    `-kernel inet_dist_use_interface ${addressTerm(node)}`,
    `-kernel inet_dist_connect_options [{ip,${addressTerm(node)}}]`,
    '-argon2_elixir t_cost 1 m_cost 8 parallelism 1',
  ].join(' ');
}

interface Places {
  readonly volume: string;
  /** A directory for files that are not part of the volume. */
  readonly scratch: string;
  readonly resolver: string;
}

export function environmentOf(node: string, members: readonly string[], places: Places): Settings {
  const ports = portsOf(node);
  return {
    PATH: String(process.env['PATH']),
    HOME: places.scratch,
    LANG: 'C.UTF-8',
    ERL_CRASH_DUMP_SECONDS: '0',
    ERL_FLAGS: vmFlags(node),
    ERL_INETRC: places.resolver,
    RELEASE_COOKIE: COOKIE,
    RELEASE_DISTRIBUTION: 'sname',
    RELEASE_MODE: 'interactive',
    RELEASE_NODE: node,
    RELEASE_TMP: places.scratch,
    MALACHI_ADMIN_PASS: ADMIN.password,
    MALACHI_ADVERTISED_HOST: hostOf(node),
    MALACHI_AUDIT_LOG_OUTPUT: 'ets_only',
    MALACHI_CONSOLE_PORT: String(ports.console),
    MALACHI_COOKIE_DIR: join(places.scratch, 'cookies'),
    MALACHI_DASHBOARD_PORT: String(ports.http),
    MALACHI_DIST_TLS: 'false',
    MALACHI_LOG_DATA_DIR: join(places.volume, 'log'),
    MALACHI_RA_DATA_DIR: join(places.volume, 'ra'),
    MALACHI_RATE_LIMIT_ENABLED: 'false',
    MALACHI_REQUIRE_TLS: 'false',
    MALACHI_RETENTION_INTERVAL_MS: '1000',
    MALACHI_SEGMENT_MAX_BYTES: '2000',
    MALACHI_SEGMENT_PREALLOC_BYTES: '2000',
    MALACHI_SHUTDOWN_GRACE_MS: '0',
    MALACHI_TCP_PORT: String(ports.wire),
    ...(members.length > 1 && {
      MALACHI_CLUSTER_STRATEGY: 'epmd',
      MALACHI_LOG_CLUSTER: 'malachi_log',
      MALACHI_LOG_NODES: members.join(),
    }),
  };
}
