import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { diagnose } from '../../helpers/cli/diagnosing.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

test('refreshes metadata that contradicts every copy before changing any file', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const metadata = join(cwd, 'metadata.json');
  const text = readFileSync(metadata, 'utf8');
  writeFileSync(metadata, text.replace(/("length": ?)25/, '$124'));
  const { steps } = diagnose(cwd);
  expect(steps[0]).toMatchObject({ kind: 'retake', segments: ['orders-r0-s4'], after: [] });
  expect(steps[0]?.commands).toEqual(['malachi metadata --url http://n1:4041 --out metadata.json']);
  const changing = steps.filter(({ commands }) =>
    commands.some((line) => line.includes('--apply')),
  );
  expect(changing.map(({ kind }) => kind)).toEqual(['repair', 'settle']);
  for (const { after } of changing) expect(after.map(Number)).toContain(1);
});
