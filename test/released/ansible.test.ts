import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const KIT = 'deploy/ansible/collections/ansible_collections/malachi/kit';
const TASKS = join(KIT, 'roles/fleet/tasks');

/** The task files of 0b24f10 that have since been renamed. */
const EARLIER_NAMES = [
  ...['give', 'kept-metadata', 'look', 'keep-metadata', 'see-restart'],
  ...['mend-host', 'mend', 'settle-anew', 'take-turns', 'leave-alone'],
];

test.each(EARLIER_NAMES)('the task file %s imports its successor', (name) => {
  const [, successor] =
    /import_tasks: (\S+)/.exec(readFileSync(join(TASKS, `${name}.yml`), 'utf8')) ?? [];
  expect(readdirSync(TASKS)).toContain(successor);
});

test('the filter mended_on is still registered', () => {
  expect(readFileSync(join(KIT, 'plugins/filter/segments.py'), 'utf8')).toContain(
    '"mended_on": repaired_on',
  );
});
