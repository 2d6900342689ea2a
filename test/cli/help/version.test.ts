import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };

test.each([[['--version']], [['-V']]])('%j prints only the version', (args) => {
  const { status, stdout, stderr } = malachi(args);
  expect({ status, stdout, stderr }).toEqual({ status: 0, stdout: `${version}\n`, stderr: '' });
});

test.each([[['--version', '--verbose']], [['--verbose', '-V']]])(
  '%j also prints the build, the runtime and the checksum implementation',
  (args) => {
    const { status, stdout, stderr } = malachi(args);
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    const facts = stdout.trimEnd().split('\n');
    expect(facts[0]).toBe(`malachi    ${version}`);
    expect(facts[1]).toMatch(/^build {6}([0-9a-f]{40}\+?|commit unknown), from files$/);
    expect(facts[2]).toContain(`Node ${process.version}, V8 ${process.versions.v8}, `);
    expect(facts[3]).toMatch(
      /^checksums {2}WebAssembly for records, (@node-rs\/crc32|zlib) for long ones$/,
    );
    expect(facts).toHaveLength(4);
  },
);

test('rejects --verbose without --version', () => {
  expect(malachi(['--verbose']).status).toBe(2);
  expect(malachi(['inspect', '--verbose', 'package.json']).status).toBe(2);
});
