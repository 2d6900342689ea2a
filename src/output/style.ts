import { Chalk, type ChalkInstance } from 'chalk';

/** Colour and width settings for the output destination. */
export interface Style {
  readonly chalk: ChalkInstance;
  /** Terminal width, or `Infinity` if the output is not a terminal. */
  readonly columns: number;
}

const PROSE_COLUMNS = 80;

/** Wrap width for prose, even in redirected output. Commands and table rows are never wrapped. */
export function proseColumns({ columns }: Pick<Style, 'columns'>): number {
  return Math.min(columns, PROSE_COLUMNS);
}

export interface ColourChoice {
  /** `--no-color` was given. */
  readonly noColorFlag: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly isTerminal: boolean;
}

/** Returns the colour depth as a chalk level. */
function colourLevel({ noColorFlag, environment, isTerminal }: ColourChoice): 0 | 1 | 2 | 3 {
  const { FORCE_COLOR: force, NO_COLOR: no, TERM: term, COLORTERM: colorTerm } = environment;
  if (noColorFlag) return 0;
  if (force !== undefined) {
    if (force === '0' || force === 'false') return 0;
    return force === '2' ? 2 : force === '3' ? 3 : 1;
  }
  if ((no !== undefined && no !== '') || !isTerminal || term === 'dumb') return 0;
  if (colorTerm === 'truecolor') return 3;
  return term?.includes('256') === true ? 2 : 1;
}

export function createStyle(choice: ColourChoice, columns: number | undefined): Style {
  return { chalk: new Chalk({ level: colourLevel(choice) }), columns: columns || Infinity };
}
