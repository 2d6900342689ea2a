// `npm run bench`: each figure as a ratio within this run, beside what is wanted and what the last run said. The
// figures are kept in bench/results.json. `npm run bench -- WORD…` measures the rows alone whose name has the words.
// Takes 5 GiB of disk, and of memory to cache them; let the machine be idle.
import { readFileSync, writeFileSync } from 'node:fs';
import { batching } from './batches.mjs';
import {
  comparing,
  dumping,
  growing,
  recording,
  rescuing,
  sharing,
  starting,
} from './commands.mjs';
import { RUNS } from './files.mjs';
import { MACHINE as machine } from './processes.mjs';
import { scanning } from './scan.mjs';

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
  sharing,
  comparing,
  recording,
  rescuing,
  growing,
]) {
  for (const { name, atLeast, atMost, measure } of suite()) {
    if (!name.includes(words)) continue;
    const value = measure();
    const wanted = atLeast ? `>= ${atLeast}` : atMost ? `<= ${atMost}` : '';
    const isMissed = value < (atLeast ?? 0) || value > (atMost ?? Infinity);
    if (isMissed) missed++;
    const last = shown(rows[name]?.value);
    console.log(
      `${shown(value).padStart(6)} ${last.padStart(6)}  ${wanted.padEnd(7)} ${isMissed ? 'MISSED ' : ''}${name}`,
    );
    rows[name] = { value: Number(value.toPrecision(3)), atLeast, atMost };
  }
}
writeFileSync(resultsPath, `${JSON.stringify({ machine, runs: RUNS, rows }, null, 2)}\n`);
if (missed > 0) console.log(`${missed} missed.`);
