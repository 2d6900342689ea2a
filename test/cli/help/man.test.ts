import { describe, expect, test } from 'vitest';
import { commandTable } from '../../../src/cli/command-table.js';
import { MalachiCommand } from '../../../src/cli/command.js';
import { manualPages } from '../../../src/cli/man/pages.js';
import { manualProgram } from '../../../src/cli/man/program.js';

const program = await manualProgram();
const pages = manualPages(program, new Date(0));

/** Decodes the roff escapes of a manual page and collapses whitespace. */
function shown(page: string): string {
  return page
    .replaceAll('\\-', '-')
    .replaceAll('\\(aq', "'")
    .replaceAll('\\(ga', '`')
    .replaceAll('\\(ti', '~')
    .replaceAll('\\e', '\\')
    .replaceAll('\\&', '')
    .replace(/\\\[u([0-9A-F]+)\]/g, (_, code: string) => String.fromCodePoint(parseInt(code, 16)))
    .replaceAll(/\s+/g, ' ');
}

test('generates a page for the program and for every command', () => {
  const names = [...Object.keys(commandTable), 'help'].map((name) => `malachi-${name}.1`);
  expect([...pages.keys()].sort()).toEqual(['malachi.1', ...names].sort());
  expect(pages.get('malachi.1')).toMatch(/^\.Dd January 1, 1970\n\.Dt MALACHI 1\n/);
  for (const name of Object.keys(commandTable)) {
    expect(pages.get('malachi.1')).toContain(`.It Xr malachi-${name} 1\n`);
  }
});

test("lists a command's main options with its own, under no subheading", () => {
  const [first = ''] = (pages.get('malachi-settle.1')?.split('.Sh OPTIONS')[1] ?? '').split('.Ss');
  expect(shown(first)).toMatch(/-metadata.*-apply.*-plan/);
});

test('lists the core commands first, and then diagnose', () => {
  const names = pages.get('malachi.1')?.match(/(?<=^\.It Xr malachi-)\S+/gm);
  expect(names?.slice(0, 4)).toEqual(['inspect', 'plan-overrun', 'settle', 'diagnose']);
});

const commands = program.commands.filter((command) => command instanceof MalachiCommand);

describe.each(commands.map((command) => [command.name(), command] as const))(
  'malachi-%s.1',
  (name, command) => {
    const page = pages.get(`malachi-${name}.1`) ?? '';

    test('has every option with its help text', () => {
      const options = command.createHelp().visibleOptions(command);
      expect(options.length).toBeGreaterThan(0);
      for (const { long, description } of options) {
        expect(page).toMatch(
          new RegExp(`^\\.It .*Fl ${long?.slice(1).replaceAll('-', '\\\\-')}\\b`, 'm'),
        );
        expect(shown(page).toLowerCase()).toContain(description.toLowerCase());
      }
    });

    test('has every argument', () => {
      for (const argument of command.registeredArguments) {
        expect(page).toContain(`Ar ${argument.name()}`);
        expect(shown(page).toLowerCase()).toContain(argument.description.toLowerCase());
      }
    });

    test.runIf(name !== 'help')(
      'has the notes, the examples and the exit codes of the help',
      () => {
        let help = '';
        command.configureOutput({ writeOut: (piece) => (help += piece) });
        command.outputHelp();
        const guide = help.slice(command.helpInformation().length);
        const text = shown(page).toLowerCase();
        for (const word of guide.toLowerCase().split(/\s+/)) {
          if (!/^(examples:|codes:|[0-4])$/.test(word)) expect(text).toContain(word);
        }
        const { examples, exitCodes } = command.guide;
        expect(examples.length).toBeGreaterThan(0);
        const codes = Object.keys(exitCodes).map(Number);
        expect(codes).toEqual(expect.arrayContaining([0, 2]));
        expect(codes.includes(143)).toBe(text.includes('143'));
        for (const code of codes) expect(page).toMatch(new RegExp(`^\\.It ${code}$`, 'm'));
      },
    );
  },
);
