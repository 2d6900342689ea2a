import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bareEnvironment } from './helpers/cli/cli.js';
import { withCurrentOutput } from './helpers/cli/readme.js';
import { tempDirectory } from './helpers/disk/temp.js';
import { Site } from './helpers/gate/site.js';
import { OPEN_FILES, requireLinux } from './helpers/machine/linux.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const { files: packaged } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  files: string[];
};
const directories = ['', 'src', 'docs', 'docs/internals'].map((name) => join(root, name));
const walkthrough = join(root, 'docs', 'walkthrough.md');
const [, archive = ''] = /^OUTAGE="\$PWD\/(.*)"$/m.exec(readFileSync(walkthrough, 'utf8')) ?? [];
/** The real volumes that the walk-through unpacks. */
const OUTAGE = join(root, archive);
const pages = directories
  .flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)))
  .filter((path) => path !== walkthrough)
  .filter((path) => path.endsWith('.md') && readFileSync(path, 'utf8').includes('```console'));

// After an intended output change: npx vitest run test/readme.test.ts --update
test.each(pages)('%s shows what the commands print', async (path) => {
  // Line wrapping depends on the length of this path, so TMPDIR is not used.
  const place = tempDirectory(`${process.env['MALACHI_ROOT'] ?? ''}/tmp`);
  const present = withCurrentOutput(readFileSync(path, 'utf8'), place);
  await expect(present).toMatchFileSnapshot(path);
});

// The executable's chroot may lack /proc, which shows the running peers.
test.skipIf(process.env['MALACHI_ROOT'])(
  'the walk-through settles real volumes without a snapshot, until the node can start',
  async () => {
    requireLinux(OPEN_FILES);
    const page = readFileSync(walkthrough, 'utf8');
    const present = withCurrentOutput(page, tempDirectory('/tmp'), { OUTAGE });
    expect(present).toMatch(/: 2 overrun.*Would truncate 2 .*Truncated 2 .*malachi@n3 can start/s);
    expect(present).not.toMatch(/^\$ .*--metadata/m);
    await expect(present).toMatchFileSnapshot(walkthrough);
  },
);

test('includes the examples of the recovery runbook', () => {
  const runbook = readFileSync(join(root, 'docs', 'recovery.md'), 'utf8');
  expect(runbook.match(/(?<=^\$ malachi )\S+/gm)).toEqual(['fixture', 'diagnose']);
  expect(pages).toContain(join(root, 'docs', 'recovery.md'));
});

test('the README shows the core commands before the outage commands, with their complete output', () => {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const [start = ''] = readme.split('## In an outage');
  expect(start.match(/(?<=^\$ malachi )\S+/gm)).toEqual([
    'fixture',
    'inspect',
    'plan-overrun',
    'settle',
    'settle',
    'check',
  ]);
  expect(start).toMatch(/^\$ malachi settle .*--apply/m);
  expect(start).toMatch(/^\$ malachi settle .*--after /m);
  expect(start).not.toMatch(/^\$ malachi .*[|>]/m);
  // The npm package has no fixtures.
  expect(start).not.toContain('fixtures/');
});

test("the README's first commands settle real volumes, and its undo restores them", () => {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const [, commands = ''] = /^```sh\n(.*?)^malachi check/ms.exec(readme) ?? [];
  const [undo = ''] = /(?<=`)malachi restore [^`]+/.exec(readme) ?? [];
  const [, unpack = ''] = /^\$ (node .*)$/m.exec(readFileSync(walkthrough, 'utf8')) ?? [];
  const id = `$(malachi quarantine list | sed -n 's/^Run //p')`;
  const script = [unpack, commands.replaceAll('DIR', 'v'), undo.replace('ID', id)].join('\n');
  const { status, stdout } = spawnSync('sh', ['-c', script], {
    cwd: tempDirectory(),
    env: {
      ...bareEnvironment,
      PATH: `${join(root, 'bin')}:${bareEnvironment.PATH}`,
      OUTAGE,
    },
    encoding: 'utf8',
  });
  expect(stdout).toMatch(/ clean.*: 2 overrun.*Truncated 2 copies.*Restored 2 copies/s);
  expect(status).toBe(0);
});

test("the manual's snapshot describes the first overrun of the example", () => {
  const [, snapshot = ''] =
    /^```json\n(.*?)^```$/ms.exec(readFileSync(join(root, 'docs', 'overruns.md'), 'utf8')) ?? [];
  const site = new Site([]);
  site.run('fixture --example --out demo');
  site.write('mine.json', snapshot);
  expect(site.run('settle demo --metadata mine.json').stdout).toMatch(
    /^Would truncate 1 copy \(3 intact/,
  );
});

test('every page and heading that the source names exists', () => {
  const links = globSync(join(root, 'src/**/*.ts')).flatMap((path) => [
    ...readFileSync(path, 'utf8').matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g),
  ]);
  expect(links).not.toEqual([]);
  for (const [link, page = '', heading] of links) {
    expect(existsSync(join(root, page)), link).toBe(true);
    if (heading) expect(headingsOf(join(root, page)), link).toContain(heading);
  }
});

test.each(
  directories.flatMap((directory) =>
    readdirSync(directory)
      .filter((name) => name.endsWith('.md'))
      .map((name) => [relative(root, join(directory, name)), join(directory, name)] as const),
  ),
)('%s has no broken links, in a checkout or in the npm package', (_, path) => {
  const text = readFileSync(path, 'utf8');
  const links = [...text.matchAll(/\]\(([^)\s]+)\)|^\[\w+\]: (\S+)$/gm)]
    .map(([, inline, reference]) => inline ?? reference ?? '')
    .filter((link) => !link.startsWith('http'));
  for (const link of links) {
    const [file = '', heading] = link.split('#');
    const target = file === '' ? path : join(path, '..', file);
    expect(existsSync(target), link).toBe(true);
    expect(packaged, link).toContain(relative(root, target).split('/')[0]);
    if (heading !== undefined) expect(headingsOf(target), link).toContain(heading);
  }
});

/** Returns the link anchors of the headings in a page. */
function headingsOf(path: string): string[] {
  return [...readFileSync(path, 'utf8').matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w\s-]/g, '')
      .replaceAll(' ', '-'),
  );
}
