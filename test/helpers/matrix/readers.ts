/* The rows of the reader matrix. A reader must exit nonzero beside every condition that its row does not list. */
import { utimesSync } from 'node:fs';
import type { MatrixCluster } from './cluster.js';
import { CONDITIONS, type Column } from './conditions.js';

export interface Reader {
  /** Returns the command line, after any preparation. A command that can write is a dry run. */
  readonly line: (cluster: MatrixCluster) => string | Promise<string>;
  /** The conditions beside which the command exits 0, by reason. A reason must follow from the documented scope. */
  readonly passes: Readonly<Record<string, readonly Column[]>>;
}

const ALL = Object.keys(CONDITIONS) as Column[];

function except(columns: readonly Column[], ...reported: Column[]): Column[] {
  return columns.filter((column) => !reported.includes(column));
}

/** Each copy is intact by itself. Only another replica or the metadata shows these. */
const BEYOND_ONE_COPY: readonly Column[] = [
  'diverged',
  'wrong sealed size',
  'missing sealed copy',
  'missing active copy',
  'short',
  'orphaned fence',
  'volume not given',
  'behind',
  'stray with an overrun',
  'overrun',
  'blank space after the seal',
  'reused name',
  'records at risk',
  'fenced followers',
  'empty sealed file',
  'unwritten offsets',
  'expired tail',
  'unowned records',
  'end lost on every replica',
  'conflict in an active segment',
  'overrun on every replica',
];

const STALE_INDEXES: readonly Column[] = [
  'index without its first entry',
  'index without its last entries',
];

/** Every record can be read. */
const IN_SIDECARS: readonly Column[] = [
  ...STALE_INDEXES,
  'bad index',
  'bad manifest',
  'records that contradict their manifest',
];

/** In the last file of the active segment, which is unsealed and has no index. */
const IN_UNSEALED_FILES: readonly Column[] = [
  'torn tail',
  'rot in the last file',
  'loss at the start',
  'corrupt end on every replica',
];

const INTENT_MARKERS: readonly Column[] = [
  'interrupted settle',
  'interrupted restore',
  'interrupted recover',
  'interrupted repair',
];

const NO_HISTORY = {
  'keeps no state from an earlier run, and nothing else shows the change': [
    'changed since the last scrub',
  ],
} as const;

const RETRIES = { 'reads the sector again, and gets every record': ['one failed read'] } as const;

/** The scope of the commands that take paths instead of nodes. */
const OF_FILES = {
  ...NO_HISTORY,
  'compares a copy with neither its replicas nor the metadata': BEYOND_ONE_COPY,
};

/** The scope of the commands that read the records of all replicas. */
const OF_RECORDS = {
  ...NO_HISTORY,
  'a stale index is valid, and only makes reads slower': STALE_INDEXES,
  'the folder has no offset that the live files lack': ['backup in a copy'],
} as const;

const DIAGNOSIS = {
  ...OF_RECORDS,
  ...RETRIES,
  'the torn write was never acknowledged, and a start discards only its bytes': ['torn tail'],
} as const;

const DIAGNOSIS_OF_VOLUMES = {
  ...DIAGNOSIS,
  'the replicas have the sealed offsets, so a wrong size in the Raft state needs no action': [
    'wrong sealed size',
  ],
} as const;

const COMPARISON = {
  ...OF_RECORDS,
  'compares records, and these markers change none': [
    'orphaned fence',
    'fenced followers',
    'empty sealed file',
  ],
  'compares the replica set, and only lists a copy outside it': ['stray with an overrun'],
} as const;

/** The scope of the commands that choose copies as the server's overrun plan does. */
const OF_SIZES = {
  'reads no copy that has its sealed size': [
    ...IN_SIDECARS,
    'rot in a sealed segment',
    'unreadable frame',
    'zeroed end',
    'out of sequence',
    'changed since the last scrub',
    'one failed read',
    'unreadable file',
    'diverged',
    'unsure records',
    'unproven records',
  ],
  'an active segment has no sealed size, so only its fences and intent markers are checked': [
    ...IN_UNSEALED_FILES,
    'rot in an earlier file',
    'gap',
    'missing active copy',
    'behind',
    'records at risk',
    'empty sealed file',
    'conflict in an active segment',
    'folder in every active copy',
    'stray file',
    'backup in a copy',
  ],
} as const;

const RECORDS_FACTS = 'records the copies, and the commands that read the inventory judge them';

/** Takes an inventory of all nodes, and gives it to a command instead of the volumes. */
function fromInventories(command: string, inventory = 'inventory --records'): Reader['line'] {
  return async (cluster) => {
    await cluster.malachi(`${inventory} ${cluster.presentNodes} --out inventory.json`);
    return `${command} --inventory inventory.json --metadata metadata.json`;
  };
}

/** A timer refreshes the snapshot between two runs. Only a later snapshot shows that a missing copy has not expired. */
async function secondScrub(cluster: MatrixCluster): Promise<string> {
  const line = `scrub ${cluster.presentNodes} --metadata metadata.json --state scrub.state`;
  await cluster.malachi(line);

  const later = new Date(Date.now() + 1000);
  utimesSync(cluster.at('metadata.json'), later, later);
  return line;
}

export const READERS: Readonly<Record<string, Reader>> = {
  inspect: { line: () => 'inspect v', passes: OF_FILES },
  dump: {
    line: () => 'dump v',
    passes: { ...OF_FILES, ...RETRIES, 'prints every record of the file': IN_SIDECARS },
  },
  salvage: {
    line: ({ segment }) => `salvage v/n1/log/${segment} --out salvaged.log`,
    passes: {
      ...OF_FILES,
      ...RETRIES,
      'exports every record of the file': IN_SIDECARS,
      'reads one copy, and this marker is about the Raft state': ['interrupted plan'],
    },
  },
  recover: {
    line: () => 'recover v',
    passes: {
      ...OF_FILES,
      'reads only the last file of a copy, as a restart does': ['rot in an earlier file'],
      'classifies the tail as a restart does, which decodes no record and checks no sidecar': [
        ...IN_SIDECARS,
        'unreadable frame',
        'lost end',
        'emptied file',
        'zeroed end',
      ],
      'these volumes prove no release whose restart checks offsets': ['out of sequence'],
    },
  },
  reindex: {
    line: () => 'reindex v',
    passes: {
      ...NO_HISTORY,
      'compares each file only with its own sidecars': [
        ...except(BEYOND_ONE_COPY, 'expired tail'),
        'gap',
      ],
      'reads only the files that are sealed or have an index': [
        ...IN_UNSEALED_FILES,
        'unsure records',
        'unproven records',
      ],
    },
  },
  scrub: {
    line: secondScrub,
    passes: {
      'verifies only sealed files': [
        ...IN_UNSEALED_FILES,
        'missing active copy',
        'orphaned fence',
        'behind',
        'records at risk',
        'fenced followers',
        'empty sealed file',
        'conflict in an active segment',
      ],
      'verifies each node by itself': ['diverged', 'volume not given'],
      'the copy has every sealed record, and scrub leaves overruns to settle': [
        'wrong sealed size',
        'stray with an overrun',
        'overrun',
        'blank space after the seal',
        'unowned records',
        'overrun on every replica',
      ],
      'a backfill appends to a sealed file without updating its index': [
        'index without its last entries',
      ],
      'verifies the files that a running node serves, and a node ignores these markers': [
        ...INTENT_MARKERS,
        'interrupted plan',
      ],
    },
  },
  'plan-overrun': { line: () => 'plan-overrun v', passes: OF_SIZES },
  'plan-overrun, from inventories': {
    line: fromInventories('plan-overrun', 'inventory'),
    passes: OF_SIZES,
  },
  settle: { line: () => 'settle v', passes: OF_SIZES },
  compare: { line: () => 'compare v', passes: COMPARISON },
  'compare, from inventories': {
    line: fromInventories('compare'),
    passes: { ...COMPARISON, ...RETRIES },
  },
  repair: {
    line: () => 'repair v',
    passes: {
      ...DIAGNOSIS,
      'only the server can seal the segment, and no copy needs a repair': ['orphaned fence'],
      'repairs the replicas that are given, and lists the others': [
        'volume not given',
        'stray with an overrun',
      ],
      'the copy has exactly the sealed records': ['blank space after the seal'],
      'recover changes only a torn tail, so its marker blocks no repair': ['interrupted recover'],
    },
  },
  diagnose: { line: () => 'diagnose v', passes: DIAGNOSIS_OF_VOLUMES },
  'diagnose, from inventories': { line: fromInventories('diagnose'), passes: DIAGNOSIS },
  report: { line: () => 'report v --format markdown --out -', passes: DIAGNOSIS_OF_VOLUMES },
  explain: { line: ({ segment }) => `explain ${segment} v`, passes: DIAGNOSIS_OF_VOLUMES },
  inventory: {
    line: (cluster) => `inventory ${cluster.presentNodes}`,
    passes: { [RECORDS_FACTS]: except(ALL, 'interrupted plan') },
  },
  'inventory, with records': {
    line: (cluster) => `inventory --records ${cluster.presentNodes}`,
    passes: { [RECORDS_FACTS]: except(ALL, 'interrupted plan', 'unreadable file') },
  },
  metadata: {
    line: () => 'metadata v --out snapshot.json',
    passes: { 'reads only the Raft state of a majority': except(ALL, 'interrupted plan') },
  },
};
