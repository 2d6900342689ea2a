// Prints each ratio with its target and previous value, and saves the results in
// bench/results.json. Arguments select ratios by name. Requires an idle machine
// with 5 GiB of disk and 5 GiB of memory for the page cache.
import { readFileSync, writeFileSync } from 'node:fs';
import { batching } from './batches.mjs';
import {
  comparing,
  dumping,
  growing,
  recording,
  rescuing,
  searching,
  sharing,
  starting,
} from './commands.mjs';
import { RUNS } from './files.mjs';
import { MACHINE as machine } from './processes.mjs';
import { scanning } from './scan.mjs';
import { IS_TINY } from './size.mjs';

const resultsPath = new URL('./results.json', import.meta.url);

function lastResults() {
  try {
    return JSON.parse(readFileSync(resultsPath, 'utf8')).rows;
  } catch {
    return {};
  }
}

const shown = (value) => (value === undefined ? '' : value.toFixed(value < 10 ? 2 : 0));

const rows = lastResults();
const words = process.argv.slice(2).join(' ');
console.log(`${machine}, medians of ${RUNS} alternating runs`);
console.log(`${'   now'} ${'  last'}  wanted`);
let missed = 0;
for (const suite of [
  starting,
  scanning,
  batching,
  dumping,
  searching,
  sharing,
  comparing,
  recording,
  rescuing,
  growing,
]) {
  for (const { name, atLeast, atMost, measure } of suite()) {
    if (!name.includes(words)) continue;
    const result = measure();
    const { value, remark = '' } = typeof result === 'number' ? { value: result } : result;
    const wanted = atLeast ? `>= ${atLeast}` : atMost ? `<= ${atMost}` : '';
    const isMissed = value < (atLeast ?? 0) || value > (atMost ?? Infinity);
    if (isMissed) missed++;
    const last = shown(rows[name]?.value);
    console.log(
      `${shown(value).padStart(6)} ${last.padStart(6)}  ${wanted.padEnd(7)} ${isMissed ? 'MISSED ' : ''}${name}${remark}`,
    );
    rows[name] = { value: Number(value.toPrecision(3)), atLeast, atMost };
  }
}
if (!IS_TINY)
  writeFileSync(resultsPath, `${JSON.stringify({ machine, runs: RUNS, rows }, null, 2)}\n`);
if (missed > 0) console.log(`${missed} missed.`);
