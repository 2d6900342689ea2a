/* The part of the drill that runs in the sandbox. `main.ts` has checked the arguments. */
import { cpSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Drill } from './drill.ts';
import { versionOf } from './fixture.ts';
import { INCIDENTS } from './incidents/incidents.ts';
import { prepareNetwork } from './server/sandbox.ts';
import { describeOutcome, formatTable, hasPassed, type Row } from './table.ts';
import { messageOf } from './waiting.ts';

export interface Job {
  readonly release: string;
  readonly scratch: string;
  readonly names: readonly string[];
  readonly saveTo?: string;
}

const { release, scratch, names, saveTo } = JSON.parse(String(process.argv[2])) as Job;
prepareNetwork();

const drill = new Drill(release, scratch);
const rows: Row[] = [];
for (const incident of names.flatMap((name) => INCIDENTS.filter((one) => one.name === name))) {
  const startedAt = performance.now();
  const evidence = join(scratch, 'evidence');
  mkdirSync(evidence);
  const row = await drill.run(incident, evidence).catch((error: unknown): Row => {
    drill.saveLastCluster(evidence);
    const advised = { problems: [`the incident was not staged: ${messageOf(error)}`] };
    const plainRestart = { problems: ['not staged'] };
    return { incident: incident.name, advised, plainRestart, commands: 0 };
  });
  rows.push(row);
  if (saveTo !== undefined) {
    rmSync(join(saveTo, incident.name), { recursive: true, force: true });
    cpSync(evidence, join(saveTo, incident.name), { recursive: true, preserveTimestamps: true });
  }
  rmSync(evidence, { recursive: true, force: true });
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  console.error(`${incident.name} (${seconds} s): ${describeOutcome(row.advised)}`);
}

console.log(`\nMalachi ${versionOf(release)}\n\n${formatTable(rows)}`);
process.exitCode = rows.every(hasPassed) ? 0 : 1;
