/* Every format of a diagnosis has the same states, counts, positions, remarks and commands. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Chalk } from 'chalk';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { inProcessRunner } from '../../src/engine/runtime/jobs.js';
import type { Diagnosis } from '../../src/operations/diagnose/diagnosis.js';
import { withNextCommands } from '../../src/operations/plan/advise.js';
import { report } from '../../src/operations/report/report.js';
import { renderDiagnosis } from '../../src/output/diagnosis/diagnosis-page.js';
import { renderSegmentDetails } from '../../src/output/diagnosis/segment-details.js';
import { reportFile } from '../../src/output/html/report-file.js';
import { renderReportMarkdown } from '../../src/output/html/report-markdown.js';
import { renumbered } from '../../src/policy/advice/steps/step-list.js';
import type { Draft } from '../../src/policy/advice/steps/step.js';
import { NOT_EXAMINED } from '../../src/policy/nodes/start/decide-start.js';
import { Outage } from '../helpers/advice/unpacked-outage.js';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { threeNodes } from '../helpers/cli/diagnosing.js';
import {
  normalized,
  readHtml,
  readMarkdown,
  readMatrix,
  readText,
  type ReadPage,
} from '../helpers/cli/diagnosis-formats.js';
import { readReport } from '../helpers/cli/report-file.js';
import {
  NODES,
  RECORD_BYTES,
  SmallCluster,
  corruptRecords,
  recordsOf,
} from '../helpers/cli/small-cluster.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { archivesIn, unpackArchive } from '../helpers/disk/packed-volumes.js';
import { withoutProcesses } from '../helpers/disk/quiet-disk.js';
import { tempDirectory } from '../helpers/disk/temp.js';

interface Formats {
  /** With `--copies`. */
  readonly text: string;
  /** With `--steps`. */
  readonly steps: string;
  readonly markdown: string;
  readonly html: string;
}

/** What a report says about itself, and the errors that `diagnose` prints to stderr. */
const ONLY_IN_REPORTS =
  /^(?:Unless a step specifies|No corruption map|Error: |Based on inventories)/;
/** The text omits the time of inventories that were taken just now. */
const AGE = /Based on inventories taken at \S+ or later\. /;
const OMISSION = /And \d+ more losses or risks: see --json\. /;
const ALTERNATIVE = ', as an alternative to the command above:';

/** Returns what all formats say. */
function expectSameView({ text, steps, markdown, html }: Formats): ReadPage {
  const page = readMarkdown(markdown);
  const inHtml = readHtml(html);
  const said = ({ blocks }: ReadPage) => blocks.filter((block) => !ONLY_IN_REPORTS.test(block));
  expect({ ...inHtml, blocks: said(inHtml) }).toEqual({ ...page, blocks: said(page) });

  const brief = readText(text);
  expect(brief.rows).toEqual(page.rows);

  // A report has the text, with the complete steps in place of its own, or after its next commands.
  const blocks = said(page);
  const start = blocks.findIndex((block) => block.startsWith('Recovery steps'));
  const isAlternative = blocks[start]?.endsWith(ALTERNATIVE);
  const before = start < 0 ? blocks : blocks.slice(0, start);
  const findings = [`${page.headline}.`, ...before].join(' ');
  const [head = '', tail] = brief.prose.replace(AGE, '').split(OMISSION);
  if (tail !== undefined)
    expect([findings.startsWith(head), findings.endsWith(tail)]).toEqual([true, true]);
  else if (start < 0 || isAlternative) expect(head).toBe(findings);
  else expect(head.slice(0, findings.length)).toBe(findings);

  // The text gives a single step no number.
  const runbook = start < 0 ? [] : blocks.slice(start + 1);
  for (const block of runbook)
    expect(`${normalized(steps)} ${brief.prose}`).toContain(block.replace(/^1\. /, ''));

  const cells = readMatrix(html);
  for (const [segment, node, records, state] of page.rows) {
    const cell = [segment, node, records?.replaceAll(',', ''), state];
    expect(cells.map((one) => one.slice(0, 4))).toContainEqual(cell);
  }
  for (const [segment, rows] of Map.groupBy(page.rows, ([segment]) => segment))
    expect(rows.map((row) => row[4])).toContain(cells.find(([name]) => name === segment)?.[4]);
  return page;
}

interface JsonCopies {
  readonly segments: readonly {
    readonly segment: string;
    readonly copies: readonly Record<string, unknown>[];
  }[];
}

/** Runs every command that shows a diagnosis. */
function expectSameCommands(run: (command: string) => string): ReadPage {
  const html = run('report --out -');
  const page = expectSameView({
    text: run('diagnose --copies'),
    steps: run('diagnose --steps'),
    markdown: run('report --format markdown'),
    html,
  });

  const factsOf = ({ segments }: JsonCopies) =>
    page.rows.map(([name, node]) => {
      const copies = segments.find(({ segment }) => segment === name)?.copies;
      const { state, records, overrun_records } = copies?.find((one) => one['node'] === node) ?? {};
      return { state, records, overrun_records };
    });
  expect(factsOf(parseResult(run('report --json')))).toEqual(
    factsOf(parseResult(run('diagnose --json'))),
  );

  const [[segment] = []] = page.rows;
  if (segment) expectSameSegment(segment, readText(run(`explain ${segment}`)), page, html);
  return page;
}

function expectSameSegment(
  segment: string,
  explained: ReturnType<typeof readText>,
  page: ReadPage,
  html: string,
): void {
  for (const [name, ...cells] of page.rows)
    if (name === segment) expect(explained.rows).toContainEqual(cells);

  const { copies = [] } = readReport(html).details.find(({ name }) => name === segment) ?? {};
  for (const { node, files } of copies)
    for (const { name, damage } of files)
      if (damage)
        expect(explained.prose).toContain(
          `${node}: ${name}, byte ${damage.position.toLocaleString('en-US')}: ${damage.reason}`,
        );
}

function inDirectory(cwd: string, inputs: readonly string[]) {
  return (command: string): string => malachi([...command.split(' '), ...inputs], { cwd }).stdout;
}

describe('real outages', () => {
  const root = join(fixtures, 'golden-current/outages');

  test.each(archivesIn(root, ''))('%s', (name) => {
    const cwd = tempDirectory();
    unpackArchive(join(root, name), cwd);
    const run = inDirectory(cwd, ['v']);
    const page = expectSameCommands(run);

    const compared = readText(run('compare')).rows.map((row) => row.slice(0, 4));
    for (const row of page.rows)
      if (row[2]?.includes('/')) expect(compared).toContainEqual(row.slice(0, 4));
  });

  test.each(['fenced-two-replicas', 'later-leftover'])('%s, over SSH', (name) => {
    const outage = new Outage(name, true);
    const page = expectSameCommands(
      (command) => outage.shell(`malachi ${command} ${outage.targets('ssh')}`).stdout,
    );
    expect(page.rows).not.toEqual([]);
  });
});

const METADATA = ['--metadata', 'metadata.json'];

/** The damage, and something that every format must say about it. */
const FIXTURES: Record<string, readonly [(cluster: SmallCluster) => unknown, string]> = {
  'a healthy cluster': [() => undefined, 'start them together'],
  'an overrun': [(cluster) => cluster.write('n3', 0, recordsOf(0, 13)), 'n3 13/10 overrun settle'],
  'rot after the seal': [
    (cluster) => cluster.write('n3', 0, corruptRecords(0, 13, 10)),
    'n3 10/10 rot after seal settle',
  ],
  'a short copy': [(cluster) => cluster.write('n2', 0, recordsOf(0, 8)), 'No record is lost'],
  'a torn active tail': [
    (cluster) => cluster.write('n2', 1, recordsOf(10, 21).subarray(0, -9)),
    't-r0-s1 (malachi@n2) ends in a torn write',
  ],
  'a record that is corrupt everywhere': [
    (cluster) => NODES.forEach((node) => cluster.write(node, 0, corruptRecords(0, 10, 4))),
    'n1 4/10 corrupt decide on loss',
  ],
  'unproven records': [
    (cluster) => NODES.forEach((node) => cluster.write(node, 0, corruptRecords(0, 10, 4))),
    '--from-offset 5 --to-offset 9',
  ],
  'diverged copies': [
    (cluster) => cluster.write('n1', 0, recordsOf(0, 10, 'new')),
    'diverged resolve conflict',
  ],
  'a primary without a copy': [(cluster) => cluster.write('n1', 1, null), 'DO NOT START'],
  'a seal that every replica exceeds': [
    (cluster) => NODES.forEach((node) => cluster.write(node, 0, recordsOf(0, 12))),
    'WARNING: a majority',
  ],
  'a legal hold': [
    (cluster) => {
      const path = join(cluster.cwd, 'metadata.json');
      writeFileSync(path, readFileSync(path, 'utf8').replace('{', '{"legal_hold":true,'));
      cluster.write('n3', 0, recordsOf(0, 13));
    },
    'Topic t is under legal hold',
  ],
};

function everythingIn({ headline, rows, blocks }: ReadPage): string {
  return [headline, ...rows.flat(), ...blocks].join(' ');
}

describe('fixtures', () => {
  test.each(Object.entries(FIXTURES))('%s', (_, [damage, words]) => {
    const cluster = new SmallCluster();
    damage(cluster);
    const page = expectSameCommands(inDirectory(cluster.cwd, [...threeNodes, ...METADATA]));
    expect(everythingIn(page)).toContain(words);
  });

  test('a gap between segments, without metadata', () => {
    const cluster = new SmallCluster();
    for (const node of NODES) cluster.write(node, 0, recordsOf(0, 8));
    const page = expectSameCommands(inDirectory(cluster.cwd, threeNodes));
    expect(everythingIn(page)).toContain('Gap between t-r0-s0 and t-r0-s1');
  });

  test.each([
    ['a short copy', recordsOf(0, 8), ['n1'], true],
    ['a lost record', corruptRecords(0, 10, 4), NODES, false],
  ])('a plan for %s', (_, bytes, nodes, isLossless) => {
    const cluster = new SmallCluster();
    for (const node of nodes) cluster.write(node, 0, bytes);
    const text = cluster.text('diagnose --plan-out plan.json');
    expect(text.includes('No record is lost.')).toBe(isLossless);
  });

  test.each<[string, (cluster: SmallCluster) => void, string, string[]?]>([
    [
      'a segment whose only replica is lost',
      (cluster) => cluster.writeMetadata({ primary: 'malachi@n3', replica_set: ['malachi@n3'] }),
      'diagnose --without malachi@n3',
      threeNodes.slice(0, -2),
    ],
    [
      'offsets that no segment has',
      (cluster) => {
        cluster.writeMetadata({ length: 8, byte_size: 8 * RECORD_BYTES });
        for (const node of NODES) cluster.write(node, 0, recordsOf(0, 8));
      },
      'diagnose',
    ],
    ['one active segment', () => undefined, 'explain t-r0-s1'],
  ])('does not rule out a loss for %s', (_, change, command, nodes) => {
    const cluster = new SmallCluster();
    cluster.write('n2', 1, recordsOf(10, 18));
    expect(cluster.text('diagnose')).toContain('No record is lost.');
    change(cluster);
    expect(cluster.text(command, nodes)).toMatch(/^(?!.*record is lost).* behind repair/);
  });

  test('a loss that an unread replica may disprove', () => {
    const cluster = new SmallCluster();
    for (const node of ['n1', 'n2']) cluster.write(node, 0, recordsOf(0, 8));
    const run = inDirectory(cluster.cwd, [...threeNodes.slice(0, -2), ...METADATA]);
    const said = everythingIn(expectSameCommands(run));
    expect(said).toContain('not intact on any replica checked');
    expect(said).toContain('8/10 short back up');
  });

  test('the check after a plan that has discarded records', () => {
    const cluster = new SmallCluster();
    cluster.write('n1', 0, recordsOf(0, 10, 'new'));
    writeFileSync(join(cluster.cwd, 'n1/t-r0-s1/SEALED'), '');
    cluster.text('diagnose --plan-out plan.json --prefer t-r0-s0=malachi@n2');
    expect(cluster.text('apply plan.json --apply --yes')).toMatch(
      /^(?!.*record is lost).* orphaned fence/,
    );
  });

  test('inventories', () => {
    const cluster = new SmallCluster();
    cluster.write('n2', 0, corruptRecords(0, 10, 4));
    const run = inDirectory(cluster.cwd, [...cluster.inventories(), ...METADATA]);
    expect(everythingIn(expectSameCommands(run))).toMatch(AGE);
    expect(normalized(run('diagnose'))).toMatch(AGE);
  });

  test('30 losses, which only the text shortens', () => {
    const cluster = new SmallCluster();
    const bytes = recordsOf(10, 80);
    for (let at = 1; at < 60; at += 2) bytes.writeUInt8(1, at * RECORD_BYTES + 40);
    for (const node of NODES) cluster.write(node, 1, bytes);

    const run = inDirectory(cluster.cwd, [...threeNodes, ...METADATA]);
    const losses = expectSameCommands(run).blocks.filter((block) => /is not intact/.test(block));
    expect(losses).toHaveLength(30);
    expect(run('diagnose')).toContain('more losses or risks: see --json');
  });
});

/** Renders the diagnosis of some of a cluster's nodes, with further findings. */
async function renderWith(cluster: SmallCluster, findings: Partial<Diagnosis>, nodes = NODES) {
  const disk = withoutProcesses(nodeDisk);
  const request = {
    nodes: nodes.map((node) => ({ node: `malachi@${node}`, root: join(cluster.cwd, node) })),
    metadata: [join(cluster.cwd, 'metadata.json')],
    ignoreFormat: false,
    withRecords: false,
  };
  const found = await report(disk, request, inProcessRunner(disk));
  const diagnosis = withNextCommands({ disk }, { ...found.diagnosis, ...findings }, request);
  const result = { ...found, diagnosis };

  const style = { chalk: new Chalk({ level: 0 }), columns: 80 };
  const facts = { takenAt: 0, toolVersion: '1', withRecords: false };
  return {
    text: renderDiagnosis(diagnosis, { copies: true }, style),
    steps: renderDiagnosis(diagnosis, { copies: false, showsSteps: true }, style),
    markdown: renderReportMarkdown(result, 0),
    html: [...reportFile(result, facts)].join(''),
    explained: renderSegmentDetails(result, { style, call: { name: 'explain' } }),
  };
}

test.each<[string, Draft]>([
  ['a host does not answer', { action: 'reach_hosts', nodes: ['malachi@n3'] }],
  ['a lock is held', { action: 'wait', obstacles: ['A lock is held'] }],
])('every format has a loss with its scope while %s', async (_, step) => {
  const cluster = new SmallCluster();
  for (const node of ['n1', 'n2']) cluster.write(node, 0, recordsOf(0, 8));
  const formats = await renderWith(cluster, { steps: renumbered([step]) }, ['n1', 'n2']);
  const loss = 'offsets 8 to 9 are not intact on any replica checked';
  for (const format of [formats.text, formats.markdown, formats.html, formats.explained])
    expect(normalized(format)).toContain(loss);
});

const S9 = 't-r0-s9';
const OFFSETS = { first: 1n, last: 2n };
const startWith = (changes: Partial<NonNullable<Diagnosis['start']>>): Partial<Diagnosis> => ({
  start: { ...NOT_EXAMINED, ...changes },
});

/** The findings behind each kind of remark, its words, and whether it must stand out. */
const REMARKS: readonly (readonly [Partial<Diagnosis>, string, 'warning'?])[] = [
  [{ exceededSeals: [S9] }, 'has records beyond the seal', 'warning'],
  [{ wrongSealedSizes: [S9] }, 'the right length, but a wrong size'],
  [{ rangeGaps: [{ after: 'a', before: 'b', ...OFFSETS }] }, 'Gap between a and b', 'warning'],
  [{ legalHolds: ['t'] }, 'under legal hold', 'warning'],
  [{ filled: [{ segment: S9, ...OFFSETS }] }, 'replaced with 2 placeholders', 'warning'],
  [{ leftovers: [S9] }, 'presumed expired'],
  [{ presumedLeftovers: [S9] }, 'Presumably expired or purged'],
  [{ earlierBackups: ['old'] }, 'Ignored backups'],
  [{ expiredSegments: [S9] }, 'Expired, not lost'],
  [{ reusableLeftovers: [S9] }, 'serve old records in place of new ones', 'warning'],
  [{ unlistedFolders: [{ node: 'n1', path: S9 }] }, 'the orphan sweep will delete', 'warning'],
  [{ unreadHolders: ['n4'] }, 'Not read: n4', 'warning'],
  [{ uncheckedSegments: [S9], without: ['n4'] }, 'Not checked: t-r0-s9', 'warning'],
  [{ uncertainSegments: [S9] }, 'does not prove the metadata'],
  [
    { activeWithoutFiles: [{ segment: S9, startOffset: 0n, openedAt: null }] },
    'No replica has a log',
    'warning',
  ],
  [{ tornCopies: [{ segment: S9, node: 'n1' }] }, 'ends in a torn write'],
  [{ unobservedNodes: ['n1'] }, 'Possibly running: n1'],
  [{ lagging: [S9] }, 'end at different offsets'],
  [{ failingOver: [S9] }, 'normal during a failover'],
  [{ newerThanMetadata: [S9] }, 'after the metadata was read'],
  [{ notKnown: [{ segment: S9, what: 'keeps_up', ...OFFSETS }] }, 'are keeping up'],
  [startWith({ suspects: ['n1'] }), 'The log directory is empty on n1', 'warning'],
  [startWith({ omittedGroups: ['users'] }), 'Raft group without topics', 'warning'],
  [startWith({ newGroups: ['flags'] }), 'normal during an upgrade'],
  [startWith({ unwritable: [{ node: 'n1', cause: 'full' }] }), 'n1 is full', 'warning'],
];

test.each(REMARKS.map(([findings, words, kind]) => ({ findings, words, kind })))(
  'every format has the remark: $words',
  async ({ findings, words, kind }) => {
    const cluster = new SmallCluster();
    cluster.write('n2', 0, recordsOf(0, 8));
    const { explained, ...formats } = await renderWith(cluster, findings);
    expect(everythingIn(expectSameView(formats))).toContain(words);

    expect(normalized(explained)).toContain(words);
    const standsOut = (pattern: string, text: string) =>
      new RegExp(pattern + words, 'm').test(text);
    expect(standsOut('class="note warning">[^<]*', formats.html)).toBe(kind === 'warning');
    expect(standsOut('^\\*\\*.*', formats.markdown)).toBe(kind === 'warning');
  },
);
