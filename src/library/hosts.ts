import { buildVersion } from '../cli/version.js';
import { readHosts } from '../control-plane/cluster-file.js';
import { JsonNode } from '../control-plane/json-node.js';
import { nodeDisk } from '../disk/node-disk.js';
import { connect } from '../network/connection.js';
import {
  DEFAULT_HOST_TIMEOUT_SECONDS,
  DEFAULT_PARALLEL_HOSTS,
} from '../policy/common/plan-defaults.js';
import type { ClusterRequest } from '../operations/plan/survey-hosts.js';
import type { Controller } from '../remote/transport/host.js';
import {
  atExit,
  requireInteger,
  textOf,
  type ClusterOptions,
  type HostOptions,
} from './cluster-options.js';

type Options = HostOptions & Pick<ClusterOptions, 'nodes' | 'jobs' | 'progress'>;

/**
 * The hosts of a request. The commands in its recovery steps refer to a cluster file, because no
 * other option can name a remote log directory.
 *
 * @throws InvalidInputError
 */
export function hostsOf({
  hosts = {},
  nodes = {},
  sudo,
  remoteProgram,
}: Options): Pick<ClusterRequest, 'hosts' | 'inputs'> {
  const access = readHosts(new JsonNode(hosts, 'hosts', null, ''), Object.keys(nodes));
  const hostOptions = [
    ...(sudo === true ? [{ flag: '--sudo' }] : []),
    ...(remoteProgram === undefined ? [] : [{ flag: '--remote-program', value: remoteProgram }]),
  ];
  const inputs = [{ flag: '--node', cluster: 'cluster.json', hostOptions }];
  return { hosts: access, ...(access.size > 0 && { inputs }) };
}

/** @throws InvalidInputError */
export function controllerOf(options: Options): Controller {
  const {
    jobs = 1,
    remoteProgram,
    parallel = DEFAULT_PARALLEL_HOSTS,
    timeoutSeconds = DEFAULT_HOST_TIMEOUT_SECONDS,
  } = options;
  return {
    disk: nodeDisk,
    connect,
    version: buildVersion(nodeDisk),
    jobs: requireInteger('jobs', jobs, 1),
    sudo: options.sudo,
    remoteProgram: remoteProgram === undefined ? null : textOf('remoteProgram', remoteProgram),
    parallel: requireInteger('parallel', parallel, 1),
    timeoutSeconds: requireInteger('timeoutSeconds', timeoutSeconds, 1),
    onInterrupt: atExit,
    progress: options.progress,
    note: options.onNote ?? (() => undefined),
  };
}
