// Measures time and peak memory of `repair` against `compare` on three 1 GiB copies, each corrupt
// at different positions. Requires 10 GiB of temporary disk space.
//
// npm run bench -- repair [MIB_A_COPY]   (1024)
import { spawnSync } from 'node:child_process';
import {
  closeSync,
  copyFileSync,
  mkdirSync,
  openSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MIB, withDirectory, writeSegment } from './files.mjs';
import { sized } from './size.mjs';

const bin = fileURLToPath(new URL('../bin/malachi.js', import.meta.url));
const copyBytes = Number(process.argv[2] ?? 1024) * MIB;
/** 10 million records in 1 GiB. */
const VALUE_BYTES = 68;
const NODES = ['n1', 'n2', 'n3'];
const DAMAGES = 100;
const RUNS = sized(3, 1);

const report =
  'data:text/javascript,process.on("exit",()=>console.error("peak "+process.resourceUsage().maxRSS/1024))';

function run(...args) {
  const start = performance.now();
  const child = spawnSync(process.execPath, ['--import', report, ...args], { maxBuffer: 1 << 30 });
  const seconds = (performance.now() - start) / 1000;
  const stderr = child.stderr.toString();
  if (child.status > 1) throw new Error(`${args.join(' ')}: ${stderr}`);
  return {
    seconds,
    peakMib: Number(/peak ([\d.]+)/.exec(stderr)?.[1]),
    answer: child.stdout.toString(),
  };
}

/** Corrupts a few bytes, at different positions in each copy. */
function damage(path, copy) {
  const file = openSync(path, 'r+');
  const { size } = statSync(path);
  for (let n = 0; n < DAMAGES; n++) {
    const position = Math.floor((size * (n + (copy + 1) / 4)) / DAMAGES);
    writeSync(file, Buffer.from('damage'), 0, 6, position);
  }
  closeSync(file);
}

const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];

withDirectory((directory) => {
  const paths = NODES.map((node) => {
    const copy = join(directory, node, 'bench-r0-s0');
    mkdirSync(copy, { recursive: true });
    return join(copy, '00000000000000000000.log');
  });
  writeSegment(paths[0], copyBytes, VALUE_BYTES);
  const byteSize = statSync(paths[0]).size;
  const length = byteSize / (VALUE_BYTES + 39);
  for (const path of paths.slice(1)) copyFileSync(paths[0], path);
  const segment = {
    seq: 0,
    state: 'sealed',
    start_offset: 0,
    length,
    byte_size: byteSize,
    sealed_at: 1,
  };
  const replicas = { primary: NODES[0], replica_set: NODES };
  const range = { seq: 0, key_start: 0, key_end: 256, state: 'active', parents: 0 };
  const topic = { name: 'bench', ranges: [{ ...range, segments: [{ ...segment, ...replicas }] }] };
  const metadata = join(directory, 'topics.json');
  writeFileSync(metadata, JSON.stringify(topic));
  spawnSync('sync');

  const given = NODES.flatMap((node) => ['--node', `${node}=${join(directory, node)}`]);
  const args = [...given, '--metadata', metadata, '--json'];
  const apply = ['--apply', '--yes', '--quarantine', join(directory, 'quarantine')];
  const base = median(Array.from({ length: 3 }, () => run('-e', '0').peakMib));
  const show = (name, { seconds, peakMib }, beside) => {
    const ratio = (seconds / beside).toFixed(2);
    const memory = (peakMib - base).toFixed(0);
    console.log(
      `${name.padEnd(34)} ${seconds.toFixed(1).padStart(6)} s  ${ratio.padStart(5)} of compare  +${memory} MiB`,
    );
  };
  const both = (name) => {
    const runs = Array.from({ length: RUNS }, () => [
      run(bin, 'compare', ...args),
      run(bin, 'repair', ...args),
    ]);
    const of = (at) => ({
      seconds: median(runs.map((pair) => pair[at].seconds)),
      peakMib: Math.max(...runs.map((pair) => pair[at].peakMib)),
    });
    show(`compare, ${name}`, of(0), of(0).seconds);
    show(`repair, ${name}`, of(1), of(0).seconds);
    return of(0).seconds;
  };
  console.log(`${NODES.length} copies of ${byteSize} bytes, ${length} records`);
  both('whole copies');
  paths.forEach(damage);
  const beside = both(`${DAMAGES} damages each`);
  const repaired = run(bin, 'repair', ...args, ...apply);
  show('repair --apply, all three repaired', repaired, beside);
  if (JSON.parse(repaired.answer).summary.mended !== NODES.length) throw new Error(repaired.answer);
  rmSync(join(directory, 'quarantine'), { recursive: true });
  both('afterwards');
});
