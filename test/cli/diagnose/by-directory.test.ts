import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { diagnose, threeNodes } from '../../helpers/cli/diagnosing.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

test('includes an empty subdirectory that is named after a node in the metadata', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  rmSync(join(cwd, 'n2'), { recursive: true });
  mkdirSync(join(cwd, 'n2'));
  // Neither a node in the metadata nor a log directory.
  mkdirSync(join(cwd, 'lost+found'));
  const { segments, steps } = diagnose(cwd, ['.']);
  expect(segments).toEqual(diagnose(cwd).segments);
  expect(steps.find(({ kind }) => kind === 'volume')?.nodes).toEqual(['malachi@n2']);
  for (const line of steps.flatMap(({ commands }) => commands)) {
    expect(line).toMatch(/^malachi \w+ \. /);
    expect(line).not.toContain('lost+found');
  }
});

test('rejects a log directory that is a dangling link, with and without --node', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  rmSync(join(cwd, 'n2'), { recursive: true });
  symlinkSync('volume-that-is-not-there', join(cwd, 'n2'));
  for (const form of [['.'], threeNodes]) {
    const { status, stdout, stderr } = malachi(
      ['diagnose', ...form, '--metadata', 'metadata.json'],
      { cwd },
    );
    expect([status, stdout]).toEqual([2, '']);
    expect(stderr).toContain('malachi: n2: no such file or directory');
  }
});
