import { spawnSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { planPackages } from '../scripts/package/tools.mjs';
import { tempDirectory } from './helpers/disk/temp.js';

const LINUX = { platform: 'linux', arch: 'x64' };
const PACKAGES = ['archive amd64', 'Debian package amd64', 'archive arm64', 'Debian package arm64'];

test.each([
  [[], []],
  [['aarch64-linux-gnu-strip'], PACKAGES.slice(2)],
  [['strip'], PACKAGES.slice(0, 2)],
  [['libdeflate-gzip'], ['archive amd64', 'archive arm64']],
  [['dpkg-deb', 'tar'], PACKAGES],
])('without %j, packaging skips only %j', (absent: string[], skipped: string[]) => {
  const has = (program: string) => !absent.includes(program);
  const { native, packages } = planPackages(['amd64', 'arm64'], has, LINUX);
  expect(native).toBe('amd64');
  expect(
    packages.flatMap(({ kind, architecture, missing }) =>
      missing.length > 0 ? `${kind} ${architecture}` : [],
    ),
  ).toEqual(skipped);
});

test('packaging refuses an unknown architecture and another operating system', () => {
  expect(() => planPackages(['x86'], () => true, LINUX)).toThrow('expected amd64 or arm64');
  expect(() => planPackages([], () => true, { ...LINUX, platform: 'darwin' })).toThrow(
    'install with npm',
  );
});

test('a launcher without a build says how to build it', () => {
  const bin = join(tempDirectory(), 'bin');
  cpSync('bin', bin, { recursive: true });
  const { status, stderr } = spawnSync(process.execPath, [join(bin, 'malachi.js')], {
    encoding: 'utf8',
  });
  expect([status, stderr]).toEqual([
    3,
    expect.stringMatching(/^malachi: .* Run "npm run build" .*\n$/),
  ]);
});
