import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachiInNewProcess } from '../helpers/cli/cli.js';
import { goldenRoot } from '../helpers/clusters/golden.js';
import { logName } from '../helpers/clusters/log-files.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { requireLinux } from '../helpers/machine/linux.js';

const shellOutput = (line: string): string =>
  spawnSync('sh', ['-c', line], { encoding: 'utf8' }).stdout.trim();
const aclOf = (path: string): string =>
  execFileSync('getfacl', ['-cnp', path], { encoding: 'utf8' });

describe.each([
  ['perl', shellOutput('command -v perl')],
  ['python3', shellOutput('python3 -c "import sys; print(sys.executable)"')],
])('on a host with only %s, a rewritten file', (name, program) => {
  test.skipIf(program === '' || shellOutput('command -v setfacl') === '').each([
    ['keeps its access control list', 'u::rw,u:4242:r,g::-,o::-'],
    ["does not inherit the directory's default ACL if it had no ACL", 'u::rw,g::r,o::-'],
  ])('%s', (_, list) => {
    requireLinux('POSIX access control lists');
    const place = tempDirectory();
    const [copy, PATH] = [join(place, 'n1/events-r0-s0'), join(place, 'bin')];
    mkdirSync(PATH);
    symlinkSync(program, join(PATH, name));
    symlinkSync(shellOutput('command -v mkfifo'), join(PATH, 'mkfifo'));
    cpSync(join(goldenRoot, 'sealed-with-index'), copy, { recursive: true });
    const index = join(copy, logName(0, '.idx'));
    writeFileSync(index, 'cut');
    execFileSync('setfacl', ['--set', list, index]);
    execFileSync('setfacl', ['-dm', 'u:4343:r', copy]);
    const before = aclOf(index);
    expect(
      malachiInNewProcess(['reindex', copy, '--apply'], { environment: { PATH } }).stdout,
    ).toContain('Rebuilt 1.');
    expect(aclOf(index)).toBe(before);
  });
});
