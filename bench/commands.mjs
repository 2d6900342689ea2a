// Benchmarks the commands against each other and against minimal baselines.
//
// `npm run bench -- ratios search without` runs a `dump` by key and time that matches nothing, on 512 MiB
// of 1 KiB values. A search uses one thread.
import {
  closeSync,
  copyFileSync,
  fsyncSync,
  linkSync,
  openSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packBatches } from '../dist/format/batch/pack.js';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { MIB, compare, rateOver, recordsFrom, withDirectory } from './files.mjs';
import {
  bin,
  largeRoot,
  malachi,
  malachiAbreast,
  newLog,
  node,
  peakMibOver,
  timeOver,
  tinyRoot,
  usageOf,
} from './processes.mjs';
import { sized } from './size.mjs';

const bareDump = fileURLToPath(new URL('./bare-dump.mjs', import.meta.url));
const bareHashes = fileURLToPath(new URL('./bare-hashes.mjs', import.meta.url));
const NODES = ['n1', 'n2', 'n3'];
const nothing = () => node(['-e', '0']);

/** Defines a benchmark that runs in its own temporary directory. */
const row = (name, wanted, measure) => ({
  name,
  ...wanted,
  measure: () => withDirectory(measure),
});

export function* starting() {
  yield row('--version: time over node -e 0', { atMost: 1.2 }, () =>
    timeOver(() => malachi('--version'), nothing),
  );
  yield row('inspect of one small file: time over node -e 0', { atMost: 1.4 }, (directory) => {
    const root = tinyRoot(directory, 1);
    return timeOver(() => malachi('inspect', '--json', root), nothing);
  });
}

export function* dumping() {
  for (const valueBytes of [64, 1024]) {
    for (const [way, args] of Object.entries({
      ndjson: ['--format', 'ndjson'],
      'a table': [],
      'ndjson in reverse': ['--format', 'ndjson', '--reverse'],
    })) {
      yield row(
        `dump as ${way}, values of ${valueBytes} bytes: rate over bare decoding`,
        way === 'ndjson' ? { atLeast: 0.6 } : {},
        (directory) => {
          const root = largeRoot(directory, 1, 128, valueBytes);
          const path = newLog(root, 0);
          const output = join(directory, 'output');
          return timeOver(
            () => node([bareDump, path], output),
            () => node([bin, 'dump', path, ...args], output),
          );
        },
      );
    }
  }
}

const SEARCHED_SEGMENTS = 8;
const SEGMENT_RECORDS = sized((64 * MIB) / 1024, 256);

/** The key has the length and prefix of every stored key, and every timestamp is in range. */
const NO_MATCH = ['--key', 'order-x00000', '--since', '2020-01-01', '--until', '2030-01-01'];

const LAYOUTS = {
  'record frames': (frames) => frames,
  'batches of 100': (frames) => [...packBatches(frames, { codec: 'none', batchRecords: 100 })],
};

function searchOverInspect(directory, pack) {
  const frames = recordsFrom(0n, SEGMENT_RECORDS, 1024).map((record, n) =>
    encodeFrame({ ...record, key: Buffer.from(`order-${String(n).padStart(6, '0')}`) }),
  );
  const first = newLog(directory, 0);
  writeFileSync(first, Buffer.concat(pack(frames)));
  for (let n = 1; n < SEARCHED_SEGMENTS; n++) linkSync(first, newLog(directory, n));
  const { firstMs, secondMs } = compare(
    () => usageOf('dump', directory, ...NO_MATCH),
    () => usageOf('inspect', directory, '--jobs', '1'),
    (measure) => measure().cpuSeconds * 1000,
  );
  const bytes = SEARCHED_SEGMENTS * statSync(first).size;
  return { ...rateOver(bytes, firstMs, secondMs), value: firstMs / secondMs };
}

/** Compares a search that finds nothing with `inspect` of the same log directory. */
export function* searching() {
  for (const [layout, pack] of Object.entries(LAYOUTS)) {
    const name = `search without matches, ${layout}, values of 1024 bytes: CPU time over inspect`;
    yield row(name, { atMost: 3 }, (directory) => searchOverInspect(directory, pack));
  }
}

export function* sharing() {
  for (const [files, fileMib] of [
    [9, 512],
    [4000, 1],
  ]) {
    const what = `inspect of ${files} files of ${fileMib} MiB`;
    const halves = (directory) => {
      const most = Math.ceil(files / 2);
      const roots = [most, files - most].map((count, at) =>
        largeRoot(join(directory, `${at}`), count, fileMib),
      );
      return roots.map((root) => ['inspect', '--json', root, '--jobs', '1']);
    };
    yield row(`${what}: one job over two`, { atLeast: 1.75 }, (directory) => {
      halves(directory);
      return timeOver(
        () => malachi('inspect', '--json', directory, '--jobs', '1'),
        () => malachi('inspect', '--json', directory, '--jobs', '2'),
      );
    });
    // CPUs that share a core or host do not scale linearly. Two processes give the upper bound.
    yield row(`${what}: two processes over two jobs`, { atLeast: 0.95 }, (directory) => {
      const calls = halves(directory);
      return timeOver(
        () => malachiAbreast(...calls),
        () => malachi('inspect', '--json', directory, '--jobs', '2'),
      );
    });
  }
}

/** Creates three identical log directories and returns their `--node` arguments. */
function threeNodes(directory, valueBytes) {
  const roots = NODES.map((name) => join(directory, name));
  largeRoot(roots[0], 8, 64, valueBytes);
  for (const root of roots.slice(1)) {
    for (let n = 0; n < 8; n++) copyFileSync(newLog(roots[0], n), newLog(root, n));
  }
  const nodes = NODES.flatMap((name, at) => ['--node', `${name}=${roots[at]}`]);
  return { roots, nodes };
}

export function* comparing() {
  for (const valueBytes of [64, 1024, 65536]) {
    for (const [what, command] of [
      ['compare of three equal copies', ['compare']],
      ['inventory --records of the same', ['inventory', '--records']],
    ]) {
      const name = `${what}, values of ${valueBytes} bytes: rate over inspect`;
      yield row(name, { atLeast: 0.6 }, (directory) => {
        const { roots, nodes } = threeNodes(directory, valueBytes);
        return timeOver(
          () => malachi('inspect', '--json', ...roots),
          () => malachi(...command, '--json', ...nodes),
        );
      });
    }
  }
}

/** Compares an inventory with its minimum work: verifying the files and hashing them twice. */
export function* recording() {
  for (const valueBytes of [1024, 65536]) {
    const name = `inspect, then MD5 and SHA-256, values of ${valueBytes} bytes: time over inventory --records`;
    yield row(name, { atLeast: 0.6 }, (directory) => {
      const root = largeRoot(directory, 8, 64, valueBytes);
      const files = Array.from({ length: 8 }, (_, n) => newLog(root, n));
      return timeOver(
        () => {
          malachi('inspect', '--json', root, '--jobs', '1');
          node([bareHashes, ...files]);
        },
        () => malachi('inventory', '--records', '--node', `n1=${root}`, '--jobs', '1'),
      );
    });
  }
}

/** Baseline for rewriting a file. */
function copyDurably(from, to) {
  copyFileSync(from, to);
  const file = openSync(to, 'r+');
  fsyncSync(file);
  closeSync(file);
}

export function* rescuing() {
  yield row('recover of 512 MiB: rate over inspect', { atLeast: 0.8 }, (directory) => {
    const root = largeRoot(directory, 1, 512);
    return timeOver(
      () => malachi('inspect', '--json', root),
      () => malachi('recover', root),
    );
  });
  // Salvage also writes the data, so its baseline includes a file copy.
  const name = 'salvage of 512 MiB: rate over inspect and a copy';
  yield row(name, { atLeast: 0.8 }, (directory) => {
    const root = largeRoot(join(directory, 'root'), 1, 512);
    const out = join(directory, 'out.log');
    return timeOver(
      () => {
        rmSync(out, { force: true });
        malachi('inspect', '--json', root);
        copyDurably(newLog(root, 0), out);
      },
      () => {
        rmSync(out, { force: true });
        malachi('salvage', newLog(root, 0), '--out', out);
      },
    );
  });
}

export function* growing() {
  const args = (root) => ['inspect', '--json', root];
  for (const [few, many] of [
    [1000, 10_000],
    [10_000, 100_000],
  ]) {
    const name = `inspect: time a segment, of ${many} over ${few}`;
    yield row(name, { atMost: 1.3 }, (directory) => {
      const [small, large] = [few, many].map((n) => tinyRoot(join(directory, `${n}`), n));
      const ratio = timeOver(
        () => malachi(...args(large)),
        () => malachi(...args(small)),
      );
      return (ratio * few) / many;
    });
  }
  yield row(
    'inspect of 100000 tiny segments: time over inventory',
    { atMost: 2.5 },
    (directory) => {
      const root = tinyRoot(directory, 100_000);
      return timeOver(
        () => malachi(...args(root)),
        () => malachi('inventory', '--node', `n1=${root}`),
      );
    },
  );
  yield row('the same: MiB of memory over node -e 0', { atMost: 200 }, (directory) =>
    peakMibOver(...args(tinyRoot(directory, 100_000))),
  );
}
