/* Checks that the advice after an ordinary outage is never worse than a plain restart. */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { FRAME_HEADER_BYTES } from '../../../src/format/frame/frame.js';
import { tempDirectory } from '../disk/temp.js';
import type { Console } from './console.js';

export const VIEWS = [
  { name: 'Raft state', hasRaft: true, snapshot: null },
  { name: 'a current snapshot', hasRaft: false, snapshot: 'current.json' },
  { name: 'Raft state and an old snapshot', hasRaft: true, snapshot: 'old.json' },
  { name: 'an old snapshot', hasRaft: false, snapshot: 'old.json' },
] as const;
type View = (typeof VIEWS)[number];

const MAX_COMMANDS = 6;

interface Snapshot {
  readonly topics: readonly {
    readonly name: string;
    readonly ranges: readonly {
      readonly seq: number;
      readonly state: string;
      readonly segments: readonly {
        readonly seq: number;
        readonly byte_size: number | null;
        readonly replica_set: readonly string[];
      }[];
    }[];
  }[];
}

interface Document {
  /** The diagnosis with which `apply` ends. */
  readonly diagnosis?: Document | null;
  readonly start_order?: string;
  readonly reusable_leftovers?: readonly string[];
  readonly next?: readonly { readonly command: string; readonly data_loss: boolean }[];
  readonly steps?: readonly { readonly kind: string; readonly what: string }[];
  readonly errors?: readonly { readonly message: string }[];
}

type Run = (line: string) => Document & { readonly status: number };

const readJson = (cwd: string, name: string): unknown =>
  JSON.parse(readFileSync(join(cwd, name), 'utf8'));
const topicsOf = (cwd: string, name: string) => (readJson(cwd, name) as Snapshot).topics;

function logBytes(directory: string): Buffer {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  const logs = names.filter((name) => name.endsWith('.log'));
  return Buffer.concat(logs.map((name) => withoutPadding(readFileSync(join(directory, name)))));
}

function withoutPadding(log: Buffer): Buffer {
  let end = 0;
  while (log[end]) end += FRAME_HEADER_BYTES + log.readUInt32BE(end + 2);
  return log.subarray(0, end);
}

/** The segments that the current metadata lists, each with its copies. The primary is first. */
function listedSegments(cwd: string) {
  return topicsOf(cwd, 'current.json').flatMap(({ name, ranges }) =>
    ranges.flatMap((range) =>
      range.segments.map(({ seq, byte_size: size, replica_set: nodes }) =>
        nodes.map((node) => {
          const path = `v/${node.replace(/.*@/, '')}/log/${name}-r${range.seq}-s${seq}`;
          return {
            path,
            size,
            bytes: logBytes(join(cwd, path)),
            isFenced: existsSync(join(cwd, path, 'SEALED')),
          };
        }),
      ),
    ),
  );
}

/**
 * What becomes of each active segment after a start. The server seals at the end of a fenced primary,
 * which must therefore have every byte of its followers. Otherwise a write needs an unfenced majority.
 */
function writeStates(cwd: string): ('writable' | 'sealed by the server' | 'blocked')[] {
  return listedSegments(cwd).flatMap((copies) => {
    const [primary] = copies;
    if (primary?.size !== null) return [];
    if (!primary.isFenced)
      return 2 * copies.filter(({ isFenced }) => !isFenced).length > copies.length
        ? 'writable'
        : 'blocked';
    return copies.every(({ bytes }) => bytes.equals(primary.bytes))
      ? 'sealed by the server'
      : 'blocked';
  });
}

function listedNames(cwd: string): string[] {
  return [
    ...new Set(
      listedSegments(cwd)
        .flat()
        .map(({ path }) => basename(path)),
    ),
  ];
}

/** The names that the next write and the next roll can list after a start. An empty range begins again at 0. */
function upcomingNames(cwd: string): string[] {
  return topicsOf(cwd, 'current.json').flatMap(({ name, ranges }) =>
    ranges
      .filter(({ state }) => state === 'active')
      .flatMap((range) => {
        const next = Math.max(-1, ...range.segments.map(({ seq }) => seq)) + 1;
        return [next, next + 1].map((seq) => `${name}-r${range.seq}-s${seq}`);
      }),
  );
}

/** A directory with one of the names and expired records. Healing could adopt it, even outside the replica set. */
function findOldCopy(cwd: string, names: readonly string[]): string | undefined {
  const { expired } = readJson(cwd, 'expected.json') as { expired: string[] };
  return readdirSync(join(cwd, 'v'))
    .flatMap((host) => names.map((name) => `v/${host}/log/${name}`))
    .find((path) => {
      const bytes = logBytes(join(cwd, path));
      return expired.some((value) => bytes.includes(value));
    });
}

function survey(cwd: string) {
  const copies = listedSegments(cwd).flat();
  const expected = readJson(cwd, 'expected.json') as Record<'acknowledged' | 'expired', string[]>;
  const locate = (values: readonly string[]) =>
    copies.flatMap(({ path, bytes }) =>
      values.filter((value) => bytes.includes(value)).map((value) => `${value} in ${path}`),
    );
  const acknowledged = locate(expected.acknowledged);
  // A longer copy of an expired segment is no overrun. `findOldCopy` checks those.
  const overruns = copies
    .filter(({ size, bytes }) => size !== null && bytes.length > size)
    .filter(({ bytes }) => !expected.expired.some((value) => bytes.includes(value)));
  return {
    acknowledged,
    isIncomplete: acknowledged.length < expected.acknowledged.length,
    expired: locate(expected.expired),
    overruns: overruns.map(({ path }) => path),
  };
}

const targetsOf = ({ snapshot }: View) => (snapshot ? `v --metadata ${snapshot}` : 'v');
const mayNeedRefresh = (view: View) => !view.hasRaft && view.snapshot === 'old.json';

function* settle(run: Run, cwd: string, view: View): Generator<string> {
  const { status } = run(`malachi settle ${targetsOf(view)} --all --apply --yes`);
  const isCurrent = view.snapshot !== 'old.json';
  if (![0, 1].includes(status) && (isCurrent || status !== 4)) yield `settle exits ${status}`;
  const [overrun] = survey(cwd).overruns;
  if (overrun && (isCurrent || (view.hasRaft && status === 0)))
    yield `settle exits ${status} and leaves an overrun: ${overrun}`;
}

function* follow(run: Run, cwd: string, view: View): Generator<string> {
  let line = `malachi diagnose ${targetsOf(view)} --plan-out plan.json`;
  for (let count = 0; count < MAX_COMMANDS; count++) {
    const {
      status,
      next: [first] = [],
      steps = [],
      start_order: order,
      reusable_leftovers: warned = [],
    } = run(line);
    if (order === 'forbidden') yield 'the start is forbidden';
    const states = writeStates(cwd);
    const oldCopy = findOldCopy(cwd, listedNames(cwd));
    const kinds = steps.map(({ kind }) => kind).join();
    if (status === 0 || (kinds === 'start,seal,check' && states.includes('sealed by the server'))) {
      if (states.includes('blocked')) yield 'the advice ends, but a range can take no write';
      const [overrun] = survey(cwd).overruns;
      if (overrun && !mayNeedRefresh(view)) yield `healthy despite an overrun: ${overrun}`;
      if (oldCopy && !mayNeedRefresh(view)) yield `healthy despite an old copy: ${oldCopy}`;
      // Without Raft state, such a copy may be newer than the snapshot, and only gets a warning.
      const upcoming = upcomingNames(cwd).filter((name) => view.hasRaft || !warned.includes(name));
      const relisted = findOldCopy(cwd, upcoming);
      if (relisted && !mayNeedRefresh(view))
        yield `the next write or roll lists an old copy: ${relisted}`;
      return;
    }
    if (!first || / --(url|running)\b/.test(first.command)) {
      // Only Raft state can show that the seal of fenced followers was never committed, or that a copy under
      // the name of the next segment is older than the snapshot.
      const needsRaft =
        states.includes('blocked') || findOldCopy(cwd, upcomingNames(cwd)) !== undefined;
      const isUndecidable = mayNeedRefresh(view) || (!view.hasRaft && needsRaft);
      if (status !== 1 || !isUndecidable) yield `the offline advice ends with exit ${status}`;
      return;
    }
    // Only Raft state can show that the records of an old copy had expired.
    if (first.data_loss && (view.hasRaft || !oldCopy))
      yield `a lossy command comes first: ${first.command}`;
    line = first.command;
  }
  yield 'the advice does not end';
}

function* hiddenFindings(run: Run, cwd: string): Generator<string> {
  // Findings in a topic that the snapshot does not list are out of its scope.
  if (topicsOf(cwd, 'old.json').length !== topicsOf(cwd, 'current.json').length) return;
  for (const command of [
    'diagnose v',
    'plan-overrun v',
    'settle v --all',
    'repair v',
    'compare v',
  ]) {
    const passes = (options: string) => run(`malachi ${command}${options}`).status === 0;
    if (passes(' --metadata old.json') && !passes(''))
      yield `the old snapshot hides a finding: ${command}`;
  }
}

function firstMissing(items: readonly string[], from: readonly string[]): string | undefined {
  const present = new Set(from);
  return items.find((item) => !present.has(item));
}

/**
 * Settles one copy of an outage, and follows the advice on another.
 * @param write creates the files that fixtures/golden-ordinary/README.md describes.
 */
export function checkOutage(shell: Console, view: View, write: (cwd: string) => void) {
  const faults: string[] = [];
  const transcript: string[] = [];
  for (const route of [settle, follow]) {
    const cwd = tempDirectory();
    write(cwd);
    const run: Run = (line) => {
      const { status, stdout, stderr } = shell.runAny(
        `${line.replaceAll(' --json', '')} --json`,
        cwd,
      );
      const document = JSON.parse(stdout.slice(stdout.lastIndexOf('\n{') + 1) || '{}') as Document;
      const { steps = [], errors = [] } = document;
      const texts = [
        ...steps.map(({ what }) => what),
        ...errors.map(({ message }) => message),
        stderr,
      ];
      transcript.push(
        `${line}: exit ${status}`,
        ...texts.filter(Boolean).map((text) => `  ${text}`),
      );
      return { ...document.diagnosis, ...document, status };
    };
    const before = survey(cwd);
    if (before.isIncomplete) throw new Error('the outage itself lacks acknowledged records');
    if (route === settle && view.hasRaft && view.snapshot) faults.push(...hiddenFindings(run, cwd));
    faults.push(...route(run, cwd, view));
    const after = survey(cwd);
    const harm = {
      'removes an acknowledged record': firstMissing(before.acknowledged, after.acknowledged),
      'restores an expired record': firstMissing(after.expired, before.expired),
      'creates an overrun': firstMissing(after.overruns, before.overruns),
    };
    for (const [kind, example] of Object.entries(harm))
      if (example) faults.push(`${route.name} ${kind}: ${example}`);
  }
  return { faults, transcript };
}
