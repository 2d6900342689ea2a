// Measures each command's read amplification on 3 x 8 copies, two of them corrupt. Linux only.
//
// npm run bench -- reading [MIB_A_COPY [VALUE_BYTES]]   (64 1024)
//
// A copy that differs from its peers is read twice, so a diagnosis reads 1.09 times the size of the files.
import { closeSync, openSync, statSync, writeSync } from 'node:fs';
import { NODES, commandsOn, logOf, writeCluster } from './cluster.mjs';
import { MIB, median, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, usageOf } from './processes.mjs';
import { sized } from './size.mjs';

const SEGMENTS = 8;
const RUNS = sized(3, 1);
const WANTED = { compare: 1.1, inspect: 1.1, diagnose: 1.1, report: 1.1, repair: 1.5, scrub: 1.1 };
const [copyMib = 64, valueBytes = 1024] = process.argv.slice(2).map(Number);
const records = Math.ceil((copyMib * MIB) / (valueBytes + 39));

function damage(path, share) {
  const file = openSync(path, 'r+');
  writeSync(file, Buffer.from('damage'), 0, 6, Math.floor(statSync(path).size * share));
  closeSync(file);
}

withDirectory((directory) => {
  const framesFrom = (offset) => recordFrames(offset, records, valueBytes);
  writeCluster(directory, { to: SEGMENTS, records, framesFrom });
  damage(logOf(directory, 'n1', 2, records), 0.3);
  damage(logOf(directory, 'n3', 5, records), 0.6);
  const storedBytes = SEGMENTS * NODES.length * statSync(logOf(directory, 'n1', 0, records)).size;
  console.log(`${MACHINE}; ${(storedBytes / MIB).toFixed(0)} MiB, values of ${valueBytes} bytes`);
  console.log('command   read  wanted  processor time over that of compare');
  let compareSeconds;
  for (const [name, atMost] of Object.entries(WANTED)) {
    const runs = Array.from({ length: RUNS }, () =>
      withDirectory((out) => usageOf(...commandsOn(directory, out)[name])),
    );
    const read = median(runs.map(({ readBytes }) => readBytes)) / storedBytes;
    const seconds = median(runs.map(({ cpuSeconds }) => cpuSeconds));
    compareSeconds ??= seconds;
    const time = (seconds / compareSeconds).toFixed(2);
    const verdict = read > atMost ? '  MISSED' : '';
    console.log(`${name.padEnd(8)}  ${read.toFixed(2)}  <= ${atMost}  ${time}${verdict}`);
  }
});
