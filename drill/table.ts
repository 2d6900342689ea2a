/* The result of the drill, as a Markdown table. */

export interface Outcome {
  /** Empty if the recovery is complete. */
  readonly problems: readonly string[];
  /** What was given up on the advice of `malachi`, or destroyed by the incident. */
  readonly loss?: string;
}

export interface Row {
  readonly incident: string;
  readonly advised: Outcome;
  readonly plainRestart: Outcome;
  /** The advised commands and the final check, without stops and starts. */
  readonly commands: number;
}

export const hasPassed = ({ advised }: Row): boolean => advised.problems.length === 0;

export function describeOutcome({ problems, loss }: Outcome): string {
  if (problems.length > 0) return `FAILED: ${problems.join('; ')}`;
  return loss === undefined ? 'Complete' : `Complete, without ${loss}`;
}

export function formatTable(rows: readonly Row[]): string {
  const header = ['Incident', 'With malachi', 'Plain restart', 'Commands'];
  const body = rows.map(({ incident, advised, plainRestart, commands }) =>
    [incident, describeOutcome(advised), describeOutcome(plainRestart), String(commands)].map(
      (cell) => cell.replaceAll(/\s+/g, ' ').replaceAll('|', '\\|'),
    ),
  );
  const lines = [header, header.map(() => '---'), ...body];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
