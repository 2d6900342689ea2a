/* An operator who always runs the first `next` command, and checks each list of them. */
import type { Console } from './console.js';

interface Next {
  readonly command: string;
  readonly data_loss: boolean;
  readonly reason: string;
}

interface Document {
  readonly next?: readonly Next[];
  readonly errors?: readonly { readonly message: string }[];
  readonly steps?: readonly { readonly what: string }[];
}

export interface Journey {
  /** The commands that were run, from the first diagnosis. */
  readonly commands: string[];
  readonly faults: string[];
  /** Whether one of the commands was marked `data_loss`. */
  acceptedLoss: boolean;
  /** The last output, if the cluster is not healthy and no command was left. */
  deadEnd: string | null;
}

/** Longer journeys are taken for loops. */
const PATIENCE = 12;

/** @param checksText also runs every command a second time, without `--json`. */
export function followNext(
  console: Console,
  cwd: string,
  diagnose: string,
  checksText: boolean,
): Journey {
  const journey: Journey = { commands: [], faults: [], acceptedLoss: false, deadEnd: null };
  const { commands, faults } = journey;
  const run = (line: string) => {
    const { status, stdout, stderr } = console.run(`${line} --json`, cwd);
    const document = (stdout === '' ? {} : JSON.parse(stdout)) as Document;
    if (![0, 1, 4].includes(status) || !document.next)
      faults.push(`${line}: exit ${status}, ${document.next ? 'with' : 'no'} next: ${stderr}`);
    return { status, ...document, next: document.next ?? [] };
  };
  for (let line = diagnose; ;) {
    commands.push(line);
    const { status, next, errors = [] } = run(line);
    if (next.some((one, at) => !one.data_loss && next[at - 1]?.data_loss))
      faults.push(`${line}: a lossy command precedes a lossless one`);
    if (next.some(({ command }) => command === line)) faults.push(`${line}: suggests itself`);
    const programs = next.flatMap(({ command }) => command.split(/ && |; /));
    if (diagnose.includes(':') && programs.some((one) => !/^(malachi|ssh) /.test(one)))
      faults.push(`${line}: a command for a remote host would run locally`);
    if (checksText && !endsWithCommands(console, cwd, line, next))
      faults.push(`${line}: the text does not end with the same commands`);
    const [first] = next;
    // The nodes are stopped, so none can be asked for the metadata.
    if (!first || first.command.includes(' --url ')) {
      const fresh = run(diagnose);
      const isHealthy = fresh.status === 0;
      if (isHealthy !== (status === 0)) faults.push(`${line}: a fresh diagnosis disagrees`);
      const texts = status === 4 ? errors.map(({ message }) => message) : [];
      const deadEnd = [...texts, ...(fresh.steps ?? []).map(({ what }) => what)].join('\n');
      return { ...journey, deadEnd: isHealthy ? null : deadEnd };
    }
    const sinceApply = commands.slice(commands.findLastIndex(isApply) + 1);
    if (sinceApply.includes(first.command) || commands.length === PATIENCE)
      return { ...journey, faults: [...faults, `loops at ${first.command}`], deadEnd: 'a loop' };
    journey.acceptedLoss ||= first.data_loss;
    line = first.command;
  }
}

const isApply = (line: string): boolean => line.includes(' --apply');

function endsWithCommands(console: Console, cwd: string, line: string, next: readonly Next[]) {
  const { stdout } = console.run(line.replace(/^.* && /, ''), cwd);
  const lines = stdout.trimEnd().split('\n');
  const expected = next.map(({ command }) => command);
  const printed = lines.map((one) => one.trim()).filter((one) => expected.includes(one));
  return (
    next.length === 0 ||
    (printed.join() === expected.join() && lines.at(-1)?.trim() === expected.at(-1))
  );
}
