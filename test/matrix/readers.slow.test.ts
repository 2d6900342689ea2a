/* Every command that reads volumes, against every condition. A command exits 0 only where its row has a reason. */
import { expect, test } from 'vitest';
import type { CommandResult } from '../helpers/cli/in-process.js';
import { nameOf } from '../helpers/gate/metadata.js';
import { ACTIVE, MatrixCluster } from '../helpers/matrix/cluster.js';
import { CONDITIONS, CONTROLS, type Column, type Condition } from '../helpers/matrix/conditions.js';
import { READERS } from '../helpers/matrix/readers.js';

const outputOf = (result?: CommandResult): string => `${result?.stdout}${result?.stderr}`;

/** Causes a condition, runs every reader beside it, and checks that the condition is the one it claims to be. */
async function runReaders(condition: Condition): Promise<Map<string, CommandResult>> {
  const cluster = new MatrixCluster();
  if (condition.isActive) cluster.segment = nameOf(ACTIVE);
  await condition.cause(cluster);
  cluster.backdate();

  const results = new Map<string, CommandResult>();
  for (const [name, { line }] of Object.entries(READERS))
    results.set(name, await cluster.malachi(await line(cluster)));

  const [witness, words] = condition.proof;
  expect.soft(outputOf(results.get(witness)).replaceAll(/\s+/g, ' ')).toMatch(words);
  return results;
}

function reasonToPass(reader: string, column: Column): string | undefined {
  const reasons = Object.entries(READERS[reader]?.passes ?? {});
  return reasons.find(([, columns]) => columns.includes(column))?.[0];
}

test.each(Object.keys(CONDITIONS) as Column[])('reports the condition: %s', async (column) => {
  for (const [reader, result] of await runReaders(CONDITIONS[column])) {
    const reason = reasonToPass(reader, column);
    const output = outputOf(result);

    // Exit code 2 would mean that the command has read nothing.
    if (reason === undefined)
      expect.soft(result.exitCode, `${reader} has no reason:\n${output}`).toBeOneOf([1, 3, 4]);
    else expect.soft(result.exitCode, `${reader} should pass (${reason}):\n${output}`).toBe(0);
  }
});

test.each(Object.entries<Condition>(CONTROLS))('raises no alarm: %s', async (_, control) => {
  for (const [reader, result] of await runReaders(control))
    expect.soft(result.exitCode, `${reader}:\n${outputOf(result)}`).toBe(0);
});
