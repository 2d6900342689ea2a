// Measures how the undo, the put-back and the quarantine commands grow with the number of copies or entries.
//
// npm run bench -- undo [CASE...] [FEW MANY]   (300 3000)
//
// CASE is one of these (default: all):
//
//   settle    one node has an overrun in every segment
//   repair    one node has lost every copy
//   plan      the same loss, with `diagnose --plan-out` and `apply`
//   hosts     the same loss and plan, with each node's agent behind a pipe
//   one-copy  one copy is truncated by one record at a time, so all entries are of that copy
//   inflated  every manifest lists a donor for each copy, as after a put-back of version 0.13.0
//
// Each copy has four small records. The CPU time includes child processes, the memory is that of the largest
// process, and the disk space is what a command adds to the quarantines. Ten times the copies may cost at most
// 12 times the CPU time and disk space, and 250 MiB. The undo of `settle` may cost 1.5 times that `settle`.
// An inflated quarantine itself grows with the square of its entries, to 1 GB, so only its memory has a target.
//
// docs/performance.md has the main results. In the same run on the EPYC machine, ten times the copies multiply
// the CPU time by these factors:
//
//   Case      Undo  quarantine list  Put-back
//   settle     6.4   3.6
//   repair     8.2   3.7             7.1
//   plan       7.2   4.8
//   hosts      6.4   2.5
//   one-copy  10.0
//   inflated  10.7  13.3
//
// Each step that adds to a quarantine adds ten times as much. The put-back has the largest peak.
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runToEnd } from '../dist/format/scan/walk.js';
import { nodeDisk } from '../dist/disk/node-disk.js';
import { sealAtSteps } from '../dist/operations/settle/seal-at.js';
import { NODES, logOf, writeCluster } from './cluster.mjs';
import { MIB, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, bin, timed } from './processes.mjs';

const TARGETS = { growthPerCopy: 1.2, peakMib: 250, undoOverSettle: 1.5 };
const RECORDS = 4;
const QUARANTINE = 'malachi-quarantine';
const CLUSTER = '--cluster cluster.json';
const APPLY = '--apply --yes --json';
const probe = fileURLToPath(new URL('probe.cjs', import.meta.url));
const framesFrom = (offset) => recordFrames(offset, RECORDS, 64);

const readJson = (path) => JSON.parse(fs.readFileSync(path, 'utf8'));
const pathsIn = (directory) => fs.readdirSync(directory).map((name) => join(directory, name));

function editManifests(edit) {
  for (const path of pathsIn(QUARANTINE).map((entry) => join(entry, 'manifest.json'))) {
    const manifest = readJson(path);
    edit(manifest);
    fs.writeFileSync(path, JSON.stringify(manifest, null, 2));
  }
}

function quarantinedBytes() {
  const quarantines = ['.', ...NODES].map((parent) => join(parent, QUARANTINE));
  return quarantines
    .filter((quarantine) => fs.existsSync(quarantine))
    .flatMap((path) => fs.readdirSync(path, { recursive: true }).map((name) => join(path, name)))
    .reduce((sum, path) => sum + fs.lstatSync(path).blocks * 512, 0);
}

/** Runs a shell script in the working directory. Its output is left in `output`. */
function measure(script, maxExitCode = 0) {
  fs.writeFileSync('probe', '');
  fs.writeFileSync('script', script);
  const env = {
    PATH: `${process.cwd()}:${process.env.PATH}`,
    NODE_OPTIONS: `--require ${JSON.stringify(probe)}`,
    BENCH_PROBE: join(process.cwd(), 'probe'),
  };
  const before = quarantinedBytes();
  const { cpu } = timed(['sh', '-e', 'script'], maxExitCode, { toFile: 'output', env });
  const processes = fs.readFileSync('probe', 'utf8').trim().split('\n');
  const peakMib = Math.max(...processes.map((line) => JSON.parse(line).peakMib));
  return { cpu, peakMib, addedMib: Math.max(0, quarantinedBytes() - before) / MIB };
}

/** Writes a healthy cluster, with a volume for each node. */
function writeVolumes(copies, { isRemote = false } = {}) {
  writeCluster('.', { to: copies, records: RECORDS, framesFrom });
  for (const node of NODES) {
    fs.renameSync(node, 'log');
    fs.mkdirSync(node);
    fs.renameSync('log', join(node, 'log'));
  }
  const byNode = (value) =>
    Object.fromEntries(NODES.map((node) => [`malachi@${node}`, value(node)]));
  const host = (node) => ({ exec: ['env', `HOST=${node}`, process.execPath], program: bin });
  const cluster = {
    nodes: byNode((node) => join(process.cwd(), node, 'log')),
    ...(isRemote && { hosts: byNode(host) }),
    metadata: ['metadata.json'],
  };
  fs.writeFileSync('cluster.json', JSON.stringify(cluster));
}

const logOnLastNode = (seq) => logOf('n3', 'log', seq, RECORDS);

function loseCopies(copies) {
  for (let seq = 0; seq < copies; seq++)
    fs.rmSync(dirname(logOnLastNode(seq)), { recursive: true });
}

function settleOverruns(copies) {
  writeVolumes(copies);
  for (let seq = 0; seq < copies; seq++) {
    fs.rmSync(join(logOnLastNode(seq), '../SEALED'));
    fs.appendFileSync(logOnLastNode(seq), framesFrom(BigInt((seq + 1) * RECORDS)));
  }
  return measure(`malachi settle ${CLUSTER} --all ${APPLY}`);
}

/** The arguments that select the run that has made the local quarantine. */
const onlyRun = () =>
  `${QUARANTINE} --run ${readJson(join(pathsIn(QUARANTINE)[0], 'manifest.json')).run.id}`;

function* quarantineCommands(place) {
  yield ['quarantine list', measure(`malachi quarantine list ${place} --json`)];
  yield ['quarantine prune', measure(`malachi quarantine prune ${place} --topic bench ${APPLY}`)];
}

/** Runs the commands that the last undo has printed. */
function putBack(copies) {
  const usage = measure(readJson('output').put_back.join('\n'));
  if (!fs.existsSync(logOnLastNode(copies - 1)))
    throw new Error('the put-back has left a copy out');
  return usage;
}

function* undoOfPlan(copies, options) {
  writeVolumes(copies, options);
  loseCopies(copies);
  measure(`malachi diagnose ${CLUSTER} --plan-out plan.json`, 1);
  yield ['apply', measure(`malachi apply plan.json ${CLUSTER} ${APPLY}`)];
  yield ['quarantine list', measure(`malachi quarantine list ${CLUSTER} --json`)];
  yield ['undo', measure(`malachi restore plan.json ${CLUSTER} ${APPLY}`)];
}

/** Calls the library's settle, because a process for each entry would take minutes. */
function truncateRepeatedly(entries) {
  const logRoot = join(process.cwd(), 'n3/log');
  const directory = join(process.cwd(), dirname(logOnLastNode(0)));
  const frameBytes = recordFrames(0n, 1, 1).length;
  fs.mkdirSync(directory, { recursive: true });
  fs.writeFileSync(logOnLastNode(0), recordFrames(0n, entries + 1, 1));
  const copy = { replica: 'n3', segment: 'bench-r0-s0', logRoot, directory, plannedBytes: null };
  const options = { apply: true, dropRot: false, trustMetadata: true, quarantine: QUARANTINE };
  for (let end = entries; end > 0; end--) {
    const seal = {
      startOffset: 0n,
      endOffset: BigInt(end),
      byteSize: BigInt(end * frameBytes),
      lost: [],
    };
    const { error } = runToEnd(sealAtSteps(nodeDisk, { ...copy, seal }, options));
    if (error) throw new Error(error.message);
  }
}

const CASES = {
  *settle(copies) {
    yield ['settle', settleOverruns(copies)];
    yield ['dry undo', measure(`malachi restore ${onlyRun()} --json`, 1)];
    yield ['undo', measure(`malachi restore ${onlyRun()} ${APPLY}`)];
    yield* quarantineCommands(QUARANTINE);
  },
  *repair(copies) {
    writeVolumes(copies);
    loseCopies(copies);
    yield ['repair', measure(`malachi repair ${CLUSTER} --max-mend ${copies} ${APPLY}`)];
    yield ['undo', measure(`malachi restore ${onlyRun()} ${APPLY}`)];
    yield ['put-back', putBack(copies)];
    yield* quarantineCommands(QUARANTINE);
  },
  plan: (copies) => undoOfPlan(copies),
  hosts: (copies) => undoOfPlan(copies, { isRemote: true }),
  *'one-copy'(entries) {
    const restore = `malachi restore ${QUARANTINE}`;
    truncateRepeatedly(entries);
    yield ['dry undo', measure(`${restore} --json`, 1)];
    editManifests((manifest) => {
      manifest.created_at = new Date(4e12 - Date.parse(manifest.created_at)).toISOString();
    });
    yield ['dry, clock set back', measure(`${restore} --json`, 1)];
    yield ['undo, clock set back', measure(`${restore} ${APPLY}`)];
    yield ['already undone', measure(`${restore} ${APPLY}`)];
    fs.appendFileSync(logOnLastNode(0), 'a later write');
    yield ['nothing matches', measure(`${restore} --json 2>/dev/null`, 4)];
  },
  *inflated(copies) {
    settleOverruns(copies);
    const donors = pathsIn(join(process.cwd(), QUARANTINE));
    editManifests((manifest) => (manifest.run.sources.donors = donors));
    yield ['undo', measure(`malachi restore ${onlyRun()} ${APPLY}`)];
    yield* quarantineCommands(QUARANTINE);
  },
};

function run(name, size) {
  return withDirectory((directory) => {
    process.chdir(directory);
    fs.symlinkSync(bin, 'malachi');
    return new Map(CASES[name](size));
  });
}

function printRow(name, step, small, large) {
  const limit = name === 'inflated' ? Infinity : (TARGETS.growthPerCopy * many) / few;
  const growthOf = (key) => (small[key] > 0 ? large[key] / small[key] : 0);
  const cell = (key, unit) =>
    `${small[key].toFixed(1)} to ${large[key].toFixed(1)} ${unit} = ${growthOf(key).toFixed(1)}`;
  const isMissed =
    Math.max(growthOf('cpu'), growthOf('addedMib')) > limit || large.peakMib > TARGETS.peakMib;
  const cells = [
    `${name}: ${step}`.padEnd(30),
    cell('cpu', 's').padEnd(22),
    `${small.peakMib.toFixed(0)} to ${large.peakMib.toFixed(0)} MiB`.padEnd(14),
    small.addedMib > 0 ? cell('addedMib', 'MiB') : '',
    isMissed ? 'MISSED' : '',
  ];
  console.log(cells.join('  ').trimEnd());
}

const args = process.argv.slice(2);
const named = args.filter((word) => Object.hasOwn(CASES, word));
const sizes = args.filter((word) => !named.includes(word)).map(Number);
if (sizes.some(Number.isNaN))
  throw new Error(`expected sizes or one of: ${Object.keys(CASES).join(', ')}`);
const [few = 300, many = 3000] = sizes;

console.log(`${MACHINE}; CPU time, peak memory and disk space for ${few} and ${many} copies`);
for (const name of named.length > 0 ? named : Object.keys(CASES)) {
  const [small, large] = [run(name, few), run(name, many)];
  for (const [step, usage] of small) printRow(name, step, usage, large.get(step));
  if (name !== 'settle') continue;
  const ratios = [small, large].map((steps) => steps.get('undo').cpu / steps.get('settle').cpu);
  console.log(
    `settle: undo over settle = ${ratios.map((ratio) => ratio.toFixed(2)).join(' and ')}, target ${TARGETS.undoOverSettle}`,
  );
}
