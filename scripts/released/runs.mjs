// The writing runs whose stored state is recorded in `fixtures/released/COMMIT/runs`.
import {
  cpSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { root } from '../source.mjs';
import { unpack } from './unpack.mjs';

const NODES = ['n1', 'n2', 'n3'];
const fixture = (path) => join(root, 'fixtures', path);
const count = (paths, pattern) => paths.filter((path) => pattern.test(path)).length;

function halveLog(directory) {
  const name = readdirSync(directory).findLast((one) => one.endsWith('.log'));
  truncateSync(join(directory, name), statSync(join(directory, name)).size >> 1);
}

/** An undo has stored the records that it removes from a copy, and that copy has its intent marker. */
const isHalfUndone = (paths) =>
  count(paths, /\.log\.0\d+-\d+$/) > 0 && count(paths, /RESTORING$/) > 0;

const CLUSTER = ['--cluster', 'cluster.json'];
const EMPTIED = 'n2/log/mail-r0-s0';

/** A plan that replaces the Raft state of a single node. */
const singleNodeRun = (volumes, options) => ({
  prepare: (cwd) => unpack(fixture(`golden-raft/${volumes}/volumes.tar.gz`), cwd),
  plan: ['diagnose', 'n1', '--plan-out', 'plan.json', ...options],
  apply: ['apply', 'plan.json', 'n1'],
  undo: ['restore', 'plan.json', 'n1'],
  killAt: 'renameSync',
  // An old directory has been moved aside, but is not in the quarantine yet.
  isHalfApplied: (paths) => count(paths, /^n1\/ra\/\.malachi-old-[^/]+$/) > 0,
});

/** A plan for the three nodes of a packed outage. */
const planRun = (outage) => ({
  prepare(cwd) {
    unpack(fixture(`${outage}.tar.br`), cwd);
    for (const node of NODES) renameSync(join(cwd, 'v', node), join(cwd, node));
  },
  plan: ['diagnose', ...NODES, '--plan-out', 'plan.json'],
  apply: ['apply', 'plan.json', ...NODES],
  undo: ['restore', 'plan.json', ...NODES],
});

/** A plan that removes `copy` from an outage of `fixtures/golden-ordinary`. */
const removalRun = (outage, copy) => ({
  ...planRun(`golden-ordinary/${outage}`),
  // The copy has lost its log file, but still has its intent marker.
  isHalfApplied: (paths) =>
    paths.includes(`${copy}/REPAIRING`) &&
    !paths.some((path) => path.startsWith(`${copy}/`) && path.endsWith('.log')),
});

/**
 * `prepare` creates the damaged cluster, and `plan`, `apply` and `undo` are command lines. A `repair` has no `plan`.
 * `isHalfApplied` recognizes the state to record from the paths that a killed `apply` left.
 * `isHalfUndone` does the same for a killed `undo`, and is only set if the undo backs up records.
 * `killAt` limits the kills to the calls of one function of `fs`.
 */
export const RUNS = {
  // The plan appends byte ranges of intact copies, and truncates overruns, in place.
  'byte-ranges': {
    prepare(cwd) {
      cpSync(fixture('incident'), cwd, { recursive: true });
      cpSync(fixture('released/place/cluster.json'), join(cwd, 'cluster.json'));
      for (const copy of ['n1/orders-r0-s0', 'n2/orders-r0-s2']) halveLog(join(cwd, copy));
    },
    plan: ['diagnose', ...CLUSTER, '--plan-out', 'plan.json'],
    apply: ['apply', 'plan.json', ...CLUSTER],
    undo: ['restore', 'plan.json', ...CLUSTER],
    isHalfApplied: (paths, sizeOf) =>
      count(paths, /^n2\/orders-r0-s2\/REPAIRING$/) > 0 &&
      sizeOf('n2/orders-r0-s2') >= sizeOf('n1/orders-r0-s2'),
  },
  // The plan takes records that no replica has from a donor, so its undo backs them up.
  'donor-plan': {
    prepare(cwd) {
      cpSync(fixture('incident'), cwd, { recursive: true });
      cpSync(fixture('released/place/cluster.json'), join(cwd, 'cluster.json'));
      cpSync(join(cwd, 'n1/orders-r0-s0'), join(cwd, 'donor/orders-r0-s0'), { recursive: true });
      for (const node of NODES) halveLog(join(cwd, node, 'orders-r0-s0'));
    },
    plan: ['diagnose', ...CLUSTER, '--donor', 'donor', '--plan-out', 'plan.json'],
    apply: ['apply', 'plan.json', ...CLUSTER],
    undo: ['restore', 'plan.json', ...CLUSTER],
    isHalfApplied: (paths) => count(paths, /^n2\/orders-r0-s0\/REPAIRING$/) > 0,
    isHalfUndone,
  },
  // The plan fences the open, preallocated primary of a segment whose followers are fenced.
  'fenced-followers': {
    prepare(cwd) {
      cpSync(fixture('incident'), cwd, { recursive: true });
      cpSync(fixture('released/place/cluster.json'), join(cwd, 'cluster.json'));
      for (const [node, source] of Object.entries({ n1: 'n2', n2: 'n1', n3: 'n1' })) {
        const copy = join(cwd, node, 'orders-r0-s7');
        rmSync(copy, { recursive: true });
        cpSync(fixture(`incident/${source}/orders-r0-s7`), copy, { recursive: true });
      }
    },
    plan: ['diagnose', ...CLUSTER, '--plan-out', 'plan.json'],
    apply: ['apply', 'plan.json', ...CLUSTER],
    undo: ['restore', 'plan.json', ...CLUSTER],
    // The primary has lost its padding, but has no fence yet.
    isHalfApplied: (paths, sizeOf) =>
      count(paths, /^n1\/orders-r0-s7\/SEALED$/) === 0 &&
      sizeOf('n1/orders-r0-s7') === sizeOf('n2/orders-r0-s7'),
  },
  // The plan removes an expired copy that has the name of a live segment.
  'old-copy': removalRun('reused-and-fenced/adopted-leftover', 'n3/log/rolled-r0-s0'),
  // The plan removes three expired copies whose names will be reused.
  'expired-copies': removalRun('expired-ranges/expired-while-down', 'n3/log/idle0-r0-s0'),
  // The plan truncates a copy to length 0, and gives its empty file a manifest.
  'empty-seal': {
    ...planRun('golden-current/seals/sealed-empty'),
    killAt: 'renameSync',
    // The file is empty, and its manifest is still prepared.
    isHalfApplied: (paths, sizeOf) =>
      paths.includes(`${EMPTIED}/00000000000000000000.manifest.malachi-new`) &&
      paths.includes(`${EMPTIED}/REPAIRING`) &&
      sizeOf(EMPTIED) === 0,
  },
  'raft-rebuild': {
    prepare: (cwd) => unpack(fixture('golden-raft/raft-wal-corrupt/volumes.tar.gz'), cwd),
    plan: ['diagnose', ...NODES, '--plan-out', 'plan.json', '--rebuild-raft'],
    apply: ['apply', 'plan.json', ...NODES],
    undo: ['restore', 'plan.json', ...NODES],
    // Between the two renames, the node has no Raft directory.
    isHalfApplied: (paths) => count(paths, /^n\d\/ra\/malachi@n\d$/) < NODES.length,
  },
  'raft-salvage': singleNodeRun('single-wal', ['--salvage-raft']),
  'raft-rename': singleNodeRun('single-hostname-changed', [
    '--rename-node',
    'malachi@n1=malachi@new',
  ]),
  // The repair refills two missing copies, and replaces the log files of one short and two corrupt copies.
  'local-repair': {
    prepare(cwd) {
      cpSync(fixture('incident'), cwd, { recursive: true });
      cpSync(fixture('released/place/cluster.json'), join(cwd, 'cluster.json'));
      halveLog(join(cwd, 'n1/orders-r0-s0'));
      rmSync(join(cwd, 'n2/orders-r0-s2'), { recursive: true });
    },
    apply: ['repair', ...CLUSTER],
    undo: ['restore', ...CLUSTER, '--run'],
    // A missing copy has got its log file, but still has its intent marker.
    isHalfApplied: (paths, sizeOf) =>
      paths.includes('n2/orders-r0-s2/REPAIRING') && sizeOf('n2/orders-r0-s2') > 0,
    isHalfUndone,
  },
  // The volumes have Raft state, so that their nodes can be renamed before the undo.
  'local-settle': {
    prepare: (cwd) => unpack(fixture('golden-raft/fast-producer/volumes.tar.gz'), cwd),
    plan: ['plan-overrun', '--json', ...NODES],
    apply: ['settle', '--plan', 'plan.json', ...NODES],
    undo: ['restore', ...NODES, '--run'],
    isHalfApplied: (paths) => count(paths, /SETTLING$/) > 0,
  },
  'remote-settle': {
    prepare(cwd) {
      for (const node of NODES)
        cpSync(fixture(`incident/${node}`), join(cwd, node, 'log'), { recursive: true });
      cpSync(fixture('incident/metadata.json'), join(cwd, 'metadata.json'));
      const nodes = NODES.map((node) => [`malachi@${node}`, node]);
      const cluster = {
        nodes: Object.fromEntries(nodes.map(([node, host]) => [node, `${host}/log`])),
        hosts: Object.fromEntries(nodes.map(([node, ssh]) => [node, { ssh }])),
        metadata: ['metadata.json'],
      };
      writeFileSync(join(cwd, 'cluster.json'), JSON.stringify(cluster));
    },
    plan: ['plan-overrun', '--json', ...CLUSTER],
    apply: ['settle', '--plan', 'plan.json', ...CLUSTER],
    undo: ['restore', ...CLUSTER, '--run'],
    isHalfApplied: (paths) => count(paths, /SETTLING$/) > 0 && count(paths, /manifest.json$/) > 0,
  },
};

/** Writes an `ssh` that runs its command on this machine, and a `malachi` that runs `argv`. */
export function mockHosts(directory, argv) {
  const script = (name, text) =>
    writeFileSync(join(directory, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  script('ssh', 'while [ "${1#-}" != "$1" ]; do shift; done\nshift\nexec sh -c "$*"');
  script('malachi', `exec ${argv.map((word) => `'${word}'`).join(' ')} "$@"`);
  return `${directory}:${process.env.PATH}`;
}
