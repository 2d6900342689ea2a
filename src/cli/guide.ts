import type { Help } from 'commander';

/** What the help of a command says behind its options, and its manual page in sections of their own. */
export interface Guide {
  readonly notes?: readonly GuideNote[];
  /** Lines that are shown as they stand. */
  readonly examples: readonly string[];
  readonly exitCodes: Readonly<Record<number, string>>;
}

/** A paragraph, or lines that are shown as they stand. */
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
