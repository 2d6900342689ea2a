/* `npm run test:server`: proves the recovery advice on whole nodes of a server release. */
import { existsSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { INCIDENTS } from './incidents/incidents.ts';
import type { Job } from './sandboxed.ts';
import { runSandboxed, sandboxProblem } from './server/sandbox.ts';
import { messageOf } from './waiting.ts';

const USAGE = `Usage: MALACHI_SERVER_RELEASE=DIR npm run test:server -- [--save DIR] [INCIDENT...]

INCIDENT is a name, or the start of several names. --save keeps each incident's volumes from before
the repair, with the ledger, a transcript and the nodes' output, and replaces DIR/INCIDENT.

${INCIDENTS.map(({ name, story }) => `${name}\n    ${story}`).join('\n')}`;

const NO_RELEASE = `Set MALACHI_SERVER_RELEASE to a release of the Malachi server: the directory with bin/malachi and releases/.
The server publishes it only as /app in its container image, which needs Alpine Linux to run.
For another system, use the output of "mix release" in the server's source, as its documentation describes.`;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { save: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
  });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const names = selectIncidents(positionals);
  const release = process.env['MALACHI_SERVER_RELEASE'];
  if (!release) throw new Error(NO_RELEASE);
  if (!existsSync(join(release, 'releases', 'start_erl.data')))
    throw new Error(`${release} is not a release. ${NO_RELEASE}`);
  const problem = sandboxProblem();
  if (problem !== undefined) throw new Error(problem);

  using scratch = mkdtempDisposableSync(join(tmpdir(), 'malachi-drill-'));
  const job: Job = {
    release: resolve(release),
    scratch: scratch.path,
    names,
    ...(values.save !== undefined && { saveTo: resolve(values.save) }),
  };
  return await runSandboxed(join(import.meta.dirname, 'sandboxed.ts'), [JSON.stringify(job)]);
}

function selectIncidents(words: readonly string[]): string[] {
  const all = INCIDENTS.map(({ name }) => name);
  if (words.length === 0) return all;
  return words.flatMap((word) => {
    const matches = all.includes(word) ? [word] : all.filter((name) => name.startsWith(word));
    if (matches.length === 0) throw new Error(`No incident is named ${word}.\n\n${USAGE}`);
    return matches;
  });
}

process.exitCode = await main().catch((error: unknown) => {
  console.error(messageOf(error));
  return 2;
});
