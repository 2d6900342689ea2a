import { renameSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { diagnose } from '../../helpers/cli/diagnosing.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

test('infers the node name from the name of the log directory', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const { segments } = diagnose(cwd, ['n1']);
  expect(segments).toEqual(diagnose(cwd, ['--node', 'malachi@n1=n1']).segments);
});

test('assumes the local host without metadata, and suggests fetching the metadata from it', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const { status, stdout, stderr } = malachi(['diagnose', '.'], { cwd: join(cwd, 'n1') });
  expect(status).toBe(1);
  expect(stderr).toContain(`node name malachi@${hostname()}.`);
  expect(stdout).toContain(
    `  malachi metadata --url http://${hostname()}:4041 --out ../metadata.json && malachi diagnose . --metadata ../metadata.json\n`,
  );
});

test('shows the usage when no log directory is given', () => {
  const { status, stderr } = malachi(['diagnose']);
  expect(status).toBe(2);
  expect(stderr).toMatch(
    /^malachi: expected a log directory, found none\. .* malachi diagnose LOG_DIR, /,
  );
});

test('lists the candidate nodes when the node name cannot be inferred', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  renameSync(join(cwd, 'n1'), join(cwd, 'data'));
  const args = ['diagnose', 'data', '--metadata', 'metadata.json'];
  const { status, stdout, stderr } = malachi(args, { cwd });
  expect([status, stdout]).toEqual([2, '']);
  expect(stderr).toMatch(
    /add --node NAME=data, where NAME is one of malachi@n1, malachi@n2, malachi@n3$/m,
  );
});
