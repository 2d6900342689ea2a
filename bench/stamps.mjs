// Measures what verifying the expiry fields of a version 3 manifest adds to the CPU time of `inspect`.
//
// Arguments: [MIB [VALUE_BYTES]] (512 100). Each row inspects one sealed file of that size, on one thread.
//
// The baseline has the same records and a manifest of version 1. The scan counts stamps beside any manifest, so the
// baseline of the stamped file has the header under another name, which is one byte shorter, with one more digit.
// The rows are the medians of the ratios in 7 alternating runs. docs/performance.md has the results.
import { statSync, writeFileSync } from 'node:fs';
import { packBatches } from '../dist/format/batch/pack.js';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { FileContent } from '../dist/format/sidecar/file-content.js';
import { encodeManifest } from '../dist/format/sidecar/file-manifest.js';
import { MIB, RUNS, median, recordsFrom, withDirectory, writeFile } from './files.mjs';
import { MACHINE, bin, newLog, timed } from './processes.mjs';
import { scan } from './scan.mjs';

const [mib = 512, valueBytes = 100] = process.argv.slice(2).map(Number);
const RECORDS_PER_CHUNK = 1000;

const header = (name, value) => ({ key: Buffer.from(name), value: Buffer.from(String(value)) });
const ttl = header('malachi-ttl-ms', 86_400_000);
const expiryOf = (offset) => 1_800_000_000_000n + offset;

const HEADERS = {
  none: () => [],
  stamp: (offset) => [ttl, header('malachi-expires-at-ms', expiryOf(offset))],
  other: (offset) => [ttl, header('malachi-expires-at-m', 10n * expiryOf(offset))],
};

const PACKING = {
  records: (frames) => frames,
  batches: (frames) => [...packBatches(frames, { codec: 'none', batchRecords: 100 })],
};

function writeSealedLog(path, { format, headers, version }) {
  let next = 0n;
  writeFile(path, mib * MIB, () => {
    const records = recordsFrom(next, RECORDS_PER_CHUNK, valueBytes);
    next += BigInt(RECORDS_PER_CHUNK);
    const frames = records.map((record) =>
      encodeFrame({ ...record, headers: HEADERS[headers](record.offset) }),
    );
    return Buffer.concat(PACKING[format](frames));
  });

  const content = new FileContent();
  scan(path, { content });
  const summary = content.summary(statSync(path).size);
  const manifest = encodeManifest(version === 3 ? summary : { ...summary, expiry: null });
  writeFileSync(path.replace(/log$/, 'manifest'), manifest);
  writeFileSync(path.replace(/log$/, 'sealed'), '');
}

function report(name, target, file, baselineFile) {
  withDirectory((directory) => {
    const [path, baseline] = [0, 1].map((segment) => newLog(directory, segment));
    writeSealedLog(path, { ...file, version: 3 });
    writeSealedLog(baseline, { ...baselineFile, version: 1 });
    timed(['sync']);

    const cpuOf = (log) => timed([process.execPath, bin, 'inspect', log, '--jobs', '1'], 0).cpu;
    const ratio = median(Array.from({ length: RUNS }, () => cpuOf(path) / cpuOf(baseline)));
    console.log(`${name}: ${ratio.toFixed(2)}, target ${target}`);
  });
}

console.log(`${MACHINE}; ${mib} MiB, values of ${valueBytes} bytes`);
for (const format of Object.keys(PACKING)) {
  const file = (headers) => ({ format, headers });
  report(`${format} without stamps`, 1.05, file('none'), file('none'));
  report(`${format} with a stamp on each record`, 1.5, file('stamp'), file('other'));
}
