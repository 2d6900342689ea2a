import { symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { corrupt, frames } from '../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../helpers/gate/site.js';

const SEGMENTS = Array.from({ length: 25 }, (_, seq) => ({ seq, start: seq * 10, length: 10 }));

/** One node with 25 segments. */
function siteWith(logOf: (start: number) => Buffer): Site {
  const site = new Site(['n1']);
  for (const segment of SEGMENTS) site.write(logPath('n1', segment), logOf(segment.start));
  return site;
}

test('inspect describes 20 findings, or all with --hex, and has a row for every file', () => {
  const site = siteWith((start) => corrupt(frames(start, start + 10)));
  const { stdout } = site.run('inspect v');
  expect(stdout.match(/^orders\S+ +\d+ +rot /gm)).toHaveLength(25);
  expect(stdout.match(/^rot /gm)).toHaveLength(20);
  expect(stdout).toContain('And 5 more (25 findings in all): see --json.');
  expect(site.run('inspect v --hex').stdout.match(/^rot /gm)).toHaveLength(25);
});

test('rot after many seals takes one sentence of settle, and hides no other rot from inspect', () => {
  // orders-r0-s9 comes last in the order of paths.
  const site = siteWith((start) =>
    start === 90
      ? corrupt(frames(90, 100))
      : Buffer.concat([frames(start, start + 10), Buffer.alloc(50, 'X')]),
  );
  site.writeMetadata(SEGMENTS);
  expect(site.run(`settle v ${METADATA} --apply --yes`).stdout).toContain(
    '24 copies of this batch keep rot',
  );
  expect(site.run('inspect v').stdout).toMatch(/^rot \S+orders-r0-s9\//m);
});

test('inspect omits no warning of a loss', () => {
  const site = siteWith((start) => corrupt(frames(start, start + 2)));
  expect(site.run('inspect v').stdout.match(/WARNING/g)).toHaveLength(25);
});

test('inspect prints one command that rebuilds many indexes', () => {
  const site = siteWith((start) => frames(start, start + 10));
  for (const segment of SEGMENTS) {
    site.write(logPath('n1', segment, '.sealed'), '');
    site.write(logPath('n1', segment, '.idx'), 'corrupt');
  }
  expect(site.run('inspect v').stdout.match(/reindex .*/g)).toEqual(['reindex v/n1/log']);
  site.run('reindex v/n1/log --apply --yes');
  expect(site.run('inspect v').status).toBe(0);
});

test.each(['inspect v', `plan-overrun v ${METADATA}`, `settle v ${METADATA}`])(
  '%s prints 20 errors, and all with --json',
  (line) => {
    const site = siteWith((start) => frames(start, start + 10));
    site.writeMetadata(SEGMENTS);
    for (const segment of SEGMENTS) {
      const path = logPath('n1', segment);
      site.remove(path);
      symlinkSync(site.at(path), site.at(path));
    }
    const [text, json] = [site.run(line), site.run(`${line} --json`)];
    expect([text, json].map(({ stderr }) => stderr.match(/ELOOP/g)?.length)).toEqual([20, 25]);
    expect(text.stderr).toContain('And 5 more (25 errors in all)');
    expect(text.status).toBe(json.status);
  },
);

test('settle explains 20 refusals, and its commands cover all of them', () => {
  const site = siteWith((start) => frames(start, start + 10));
  site.writeRaft(SEGMENTS);
  site.writeMetadata(SEGMENTS.map((segment) => ({ ...segment, length: 9 })));
  const { stderr } = site.run(`settle v ${METADATA}`);
  expect(stderr.match(/^malachi: orders/gm)).toHaveLength(20);
  expect(stderr).toContain('And 5 more (25 refusals in all)');
  expect(stderr.match(/--trust-metadata/g)).toHaveLength(25);
});
