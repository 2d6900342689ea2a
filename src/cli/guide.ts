import type { Help } from 'commander';

/** The help sections that follow the options. Also used in the man page. */
export interface Guide {
  readonly notes?: readonly GuideNote[];
  /** Printed verbatim. */
  readonly examples: readonly string[];
  readonly exitCodes: Readonly<Record<number, string>>;
}

/** A paragraph to wrap, or lines to print verbatim. */
export type GuideNote = string | readonly string[];

const COLUMNS = 80;

export function guideText({ notes = [], examples, exitCodes }: Guide, help: Help): string {
  const indent = (lines: readonly string[]): string => lines.map((line) => `  ${line}`).join('\n');
  const codes = Object.entries(exitCodes).flatMap(([code, meaning]) =>
    help
      .boxWrap(`${code} ${meaning}`, COLUMNS - 4)
      .replaceAll('\n', '\n  ')
      .split('\n'),
  );
  const sections = [
    ...notes.map((note) => (typeof note === 'string' ? help.boxWrap(note, COLUMNS) : indent(note))),
    `Examples:\n${indent(examples)}`,
    `Exit codes:\n${indent(codes)}`,
  ];
  return `\n${sections.join('\n\n')}`;
}
