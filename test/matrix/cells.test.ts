/* A new command needs a row in the reader matrix, or a reason here. A new finding or marker needs a column. */
import { expect, test } from 'vitest';
import { commandTable } from '../../src/cli/command-table.js';
import { PLAN_MARKER } from '../../src/engine/copies/plan-traces.js';
import { INTENT_MARKERS } from '../../src/format/layout/names.js';
import type { Explanation } from '../../src/policy/segment/findings/finding.js';
import * as kinds from '../../src/policy/segment/findings/kinds.js';
import {
  CONDITIONS,
  CONTROLS,
  UNREAD_FOLDER,
  type Condition,
} from '../helpers/matrix/conditions.js';
import { READERS } from '../helpers/matrix/readers.js';

const COMMANDS_WITHOUT_ROW = {
  'checks only that the volumes match its plan, and takes its final verdict from diagnose': 'apply',
  'checks only that a copy matches its backup': 'restore',
  'lists and deletes backups, and judges no copy': 'quarantine',
  'runs the other commands, and returns their results': 'check agent',
  'reads no volume': 'fixture completion',
};

test('every command has a row, or a reason why it needs none', () => {
  const withRow = new Set(Object.keys(READERS).map((name) => name.replace(/,.*/, '')));
  const withoutRow = Object.values(COMMANDS_WITHOUT_ROW).flatMap((names) => names.split(' '));
  expect([...withRow, ...withoutRow].sort()).toEqual(Object.keys(commandTable).sort());
});

const subjects = Object.values<Condition>({ ...CONDITIONS, ...CONTROLS }).map(({ of }) => of);

test('every finding has a column', () => {
  // Take the registries from the module, so that a new one counts too.
  const registries = Object.values<unknown>(kinds).filter(
    (value) => typeof value === 'object' && !Array.isArray(value),
  ) as Record<string, Explanation>[];
  expect(registries).toContain(kinds.FILE_FINDINGS);

  const findings = registries.flatMap((registry) => Object.values(registry));
  expect(findings.filter((one) => !subjects.includes(one)).map(({ term }) => term)).toEqual([]);
});

test.each([...INTENT_MARKERS.keys(), PLAN_MARKER, UNREAD_FOLDER])('%s has a column', (subject) => {
  expect(subjects).toContain(subject);
});

test.each(Object.entries(READERS))(
  '%s has one reason for each cell that passes',
  (_, { passes }) => {
    const columns = Object.values(passes).flat();
    expect(columns).toEqual([...new Set(columns)]);
  },
);
