// Compares the CPU time of the core commands with that of another build, such as the last release.
//
// Arguments: BIN [SEGMENTS [RECORDS [RUNS]]] (1000 100 15). BIN is the bin/malachi.js of the other build, or `self`.
//
// The cluster is that of a node of Malachi 0.28: each segment has three sealed copies with manifests of version 1,
// and every tenth has one overrun. `settle` is a dry run. A row is the median of the ratios in alternating runs.
// Run it with `self` to see the noise, which is about 3%. A release should stay within 5% of the one before.
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { FileContent } from '../dist/format/sidecar/file-content.js';
import { manifestToLeave } from '../dist/format/sidecar/file-manifest.js';
import { NODES, commandsOn, logOf, writeCluster } from './cluster.mjs';
import { median, recordFrames, withDirectory } from './files.mjs';
import { MACHINE, bin, timed } from './processes.mjs';

const [other, ...numbers] = process.argv.slice(2);
if (other === undefined) throw new Error('expected the bin/malachi.js of another build, or self');
const otherBin = other === 'self' ? bin : resolve(process.env.INIT_CWD ?? '.', other);
const [segments = 1000, records = 100, runs = 15] = numbers.map(Number);
const framesFrom = (offset) => recordFrames(offset, records, 100);

function seal(log) {
  const content = new FileContent();
  content.addFrames(readFileSync(log));
  const manifest = manifestToLeave(null, content.summary(content.bytes));
  writeFileSync(log.replace(/log$/, 'manifest'), manifest);
  writeFileSync(log.replace(/log$/, 'sealed'), '');
}

function addOverrun(log, seq) {
  rmSync(join(dirname(log), 'SEALED'));
  appendFileSync(log, framesFrom(BigInt((seq + 1) * records)));
}

function writeVolumes(directory) {
  writeCluster(directory, { to: segments, records, framesFrom });
  for (const node of NODES) {
    const marker = 'format=1\nwritten_by=0.28.4\nrequires=0.12.0\n';
    writeFileSync(join(directory, node, 'malachi.format'), marker);
    for (let seq = 0; seq < segments; seq++) {
      const log = logOf(directory, node, seq, records);
      if (node === 'n3' && seq % 10 === 0) addOverrun(log, seq);
      else seal(log);
    }
  }
  timed(['sync']);
}

console.log(`${MACHINE}; ${3 * segments} copies of ${records} records, runs: ${runs}`);
withDirectory((directory) => {
  writeVolumes(directory);
  const commands = commandsOn(directory, directory);
  for (const name of ['inspect', 'plan-overrun', 'settle']) {
    const args = name === 'settle' ? [...commands.settle, '--all'] : commands[name];
    const cpuOf = (program) => timed([process.execPath, program, ...args]).cpu;
    const ratio = median(Array.from({ length: runs }, () => cpuOf(bin) / cpuOf(otherBin)));
    console.log(`${name}: ${ratio.toFixed(2)}, target 1.05`);
  }
});
