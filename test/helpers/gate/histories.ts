/* Random histories of a cluster: damage, repairs, settles, lost sources, undos, failing backups and put-backs. */
import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { contentState } from '../disk/tree-state.js';
import { randomFrom, type Random } from '../records/random.js';
import {
  entriesOf,
  hasRecords,
  liveRecords,
  missingFrom,
  printedRun,
  quarantineOf,
  recordsOf,
  storedRecords,
} from './backups.js';
import { FRAME_BYTES, frames, type Segment } from './metadata.js';
import { copyPath, LOCAL, logPath, outputOf, REMOTE, Site } from './site.js';

const SEGMENTS: readonly Segment[] = [
  { seq: 0, start: 0, length: 5 },
  { seq: 1, start: 5, length: 4 },
  { seq: 2, start: 9, length: null },
];
const ACTIVE_RECORDS = 3;
const STEPS = 24;

const endOf = ({ start, length }: Segment): number => start + (length ?? ACTIVE_RECORDS);
const intactLog = (segment: Segment): Buffer => frames(segment.start, endOf(segment));
const ACKNOWLEDGED = SEGMENTS.flatMap((segment) => recordsOf(intactLog(segment)));

type Phase = 'damage' | 'change' | 'loss' | 'undo';

/** A step usually belongs to a successor of the last phase, because uniform choices rarely endanger a record. */
const SUCCESSORS: Readonly<Record<Phase, readonly Phase[]>> = {
  damage: ['damage', 'change', 'change', 'change'],
  change: ['damage', 'loss', 'loss', 'undo'],
  loss: ['undo'],
  undo: ['damage', 'change', 'change', 'undo'],
};

export interface Outcome {
  /** The steps up to the first loss. */
  readonly steps: readonly string[];
  /** The first command that lost acknowledged records, or did not put them back, with its output. */
  readonly loss: string | null;
  /** The kinds of undo that removed the last instance of a record from the log directories, and kept it. */
  readonly rescuingUndos: ReadonlySet<UndoKind>;
  readonly events: ReadonlySet<Event>;
}

export const UNDO_KINDS = ['printed', 'QUARANTINE', 'ENTRY', 'PLAN'] as const;

type UndoKind = (typeof UNDO_KINDS)[number];

export const EVENTS = ['failed backup', 'local put-back', 'remote put-back'] as const;

type Event = (typeof EVENTS)[number];

class History implements Outcome {
  readonly steps: string[] = [];
  loss: string | null = null;
  readonly rescuingUndos = new Set<UndoKind>();
  readonly events = new Set<Event>();

  readonly #site = new Site();
  readonly #random: Random;
  readonly #printedUndos: string[] = [];
  /** The operands that undo each applied plan. */
  readonly #plans: string[] = [];
  /** In the order of their creation. The names are random, and must not influence a choice. */
  readonly #entries = new Set<string>();
  /** The copy that was damaged last. */
  #victim = { host: 'n1', segment: SEGMENTS[0] as Segment };

  constructor(seed: number) {
    // The first values for neighboring seeds are similar, so spread the seeds.
    this.#random = randomFrom(Math.imul(seed, 0x9e3779b1) >>> 2);
    for (const host of this.#site.hosts) {
      for (const segment of SEGMENTS) this.#site.write(logPath(host, segment), intactLog(segment));
    }
    this.#site.writeRaft(SEGMENTS);
  }

  play(): void {
    const actions: Record<Phase, () => void> = {
      damage: () => this.#damage(),
      change: () => this.#change(),
      loss: () => this.#loseSources(),
      undo: () => this.#undo(),
    };
    let phase: Phase = 'damage';
    for (let step = 0; step < STEPS && this.loss === null; step++) {
      actions[phase]();
      phase = this.#pick(this.#oneIn(5) ? (Object.keys(actions) as Phase[]) : SUCCESSORS[phase]);
    }
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random(items.length)] as T;
  }

  /** Prefers the last item, because an undo is refused if its copy has changed since. */
  #pickRecent<T>(items: readonly T[]): T | undefined {
    return this.#oneIn(2) || items.length === 0 ? items.at(-1) : this.#pick(items);
  }

  #oneIn(cases: number): boolean {
    return this.#random(cases) === 0;
  }

  #damage(): void {
    const site = this.#site;
    const host = this.#pick(site.hosts);
    const segment = this.#oneIn(2) ? this.#victim.segment : this.#pick(SEGMENTS);
    this.#victim = { host, segment };
    const path = logPath(host, segment);
    const log = existsSync(site.at(path)) ? site.read(path) : Buffer.of();
    const kind = log.length === 0 ? 'lost' : this.#pick(['rot', 'lost', 'short', 'overrun']);

    if (kind === 'lost') {
      this.#loseCopy(host, segment);
    } else if (kind === 'overrun' && segment.length !== null) {
      const excess = frames(endOf(segment), endOf(segment) + 1 + this.#random(2), 'excess');
      site.write(path, Buffer.concat([log, excess]));
      this.steps.push(`append ${excess.length / FRAME_BYTES} records to ${path}`);
    } else if (kind === 'rot') {
      const from = this.#random(log.length);
      this.#rot(path, from, Math.min(log.length, from + 1 + this.#random(FRAME_BYTES)));
    } else {
      const bytes = this.#random(log.length);
      const size = this.#oneIn(2) ? bytes : bytes - (bytes % FRAME_BYTES);
      site.write(path, log.subarray(0, size));
      this.steps.push(`truncate ${path} to ${size} bytes`);
    }
  }

  #loseCopy(host: string, segment: Segment): void {
    this.#site.remove(copyPath(host, segment));
    this.steps.push(`delete ${copyPath(host, segment)}`);
  }

  #rot(path: string, from: number, to: number): void {
    this.#site.rot(path, from, to);
    this.steps.push(`rot in ${path}, bytes ${from} to ${to}`);
  }

  /** Destroys the copies from which the last victim can have been repaired. */
  #loseSources(): void {
    const site = this.#site;
    const { host, segment } = this.#victim;
    const rots = this.#oneIn(2);
    for (const peer of site.hosts.filter((other) => other !== host)) {
      const path = logPath(peer, segment);
      if (rots && existsSync(site.at(path))) this.#rot(path, 0, site.read(path).length);
      else this.#loseCopy(peer, segment);
    }
  }

  #change(): void {
    const cluster = this.#pick([LOCAL, REMOTE]);
    const kind = this.#pick(['settle', 'repair', 'repair', 'plan', 'plan', 'plan']);
    if (kind === 'settle') {
      this.#apply(`settle ${cluster}`);
    } else if (kind === 'repair') {
      this.#apply(`repair ${LOCAL}${this.#donorOptions()}`);
    } else {
      const plan = `plan-${this.steps.length}.json`;
      this.#run(`diagnose ${cluster}${this.#backupOption()} --plan-out ${plan}`);
      if (existsSync(this.#site.at(plan))) {
        this.#apply(`apply ${plan} ${cluster}`);
        this.#plans.push(`${plan} ${cluster}`);
      }
    }
    // A backup serves one repair, and is then lost.
    this.#site.remove('donor');
  }

  /** Sometimes offers a quarantine entry as the donor of its segment. */
  #donorOptions(): string {
    const entry = this.#oneIn(4) ? this.#pickEntry() : undefined;
    if (entry === undefined || !hasRecords(this.#site, entry)) return this.#backupOption();
    return ` --donor ${entry} --segment ${this.#manifestOf(entry).segment}`;
  }

  /** Sometimes offers a complete backup as a donor, and usually once the volumes lack a record. */
  #backupOption(): string {
    const isIncomplete = missingFrom(liveRecords(this.#site), ACKNOWLEDGED).length > 0;
    if (isIncomplete ? this.#oneIn(4) : !this.#oneIn(4)) return '';

    for (const segment of SEGMENTS) {
      this.#site.write(logPath('n1', segment).replace('v/n1/log', 'donor'), intactLog(segment));
    }
    return ' --donor donor';
  }

  #apply(command: string): void {
    const run = printedRun(this.#run(`${command} --apply --yes --json`));
    if (run) this.#printedUndos.push(run.undo);

    const copyOf = (entry: string): string => this.#manifestOf(entry).directory;
    const entries = entriesOf(this.#site).sort((a, b) => copyOf(a).localeCompare(copyOf(b)));
    for (const entry of entries) this.#entries.add(entry);
  }

  #manifestOf(entry: string) {
    const text = this.#site.read(`${entry}/manifest.json`).toString();
    return JSON.parse(text) as { directory: string; segment: string };
  }

  #pickEntry(): string | undefined {
    return this.#pickRecent([...this.#entries].filter((entry) => existsSync(this.#site.at(entry))));
  }

  #undo(): void {
    const kind = this.#pick(UNDO_KINDS);
    const line = this.#undoLine(kind);
    if (line === undefined) return;

    const before = liveRecords(this.#site);
    const copiesBefore = this.#recordsOfCopies();
    if (this.#oneIn(2)) this.#undoOverQuota(line);
    const { put_back: putBack = [] } = resultOf(this.#run(`${line} --json`));

    const removed = missingFrom(liveRecords(this.#site), ACKNOWLEDGED).filter((one) =>
      before.has(one),
    );
    const isKept = missingFrom(storedRecords(this.#site), removed).length === 0;
    if (removed.length > 0 && isKept) this.rescuingUndos.add(kind);

    if (putBack.length > 0 && this.#oneIn(2)) this.#putBack(putBack, copiesBefore);
  }

  /** If the quota of one node stops a backup, no copy of any node may change. */
  #undoOverQuota(line: string): void {
    const site = this.#site;
    const logs = () => site.hosts.map((host) => contentState(site.at(`v/${host}/log`)));
    const before = logs();

    site.write('over-quota', `malachi@${this.#victim.host}.`);
    const { errors = [] } = resultOf(this.#run(`${line} --json`));
    site.remove('over-quota');

    if (!errors.some(({ code }) => code === 'ENOBACKUP')) return;
    this.events.add('failed backup');
    if (!isDeepStrictEqual(logs(), before))
      this.loss ??= `malachi ${line} changed a copy, although a backup failed`;
  }

  /** The acknowledged records of every copy, each with the path of that copy. */
  #recordsOfCopies(): string[] {
    const site = this.#site;
    const paths = site.hosts.flatMap((host) => SEGMENTS.map((segment) => logPath(host, segment)));
    return paths
      .filter((path) => existsSync(site.at(path)))
      .flatMap((path) => {
        const records = recordsOf(site.read(path)).filter((one) => ACKNOWLEDGED.includes(one));
        return records.map((record) => `${record} of ${path}`);
      });
  }

  /** Every copy must regain the records that it had before the undo. */
  #putBack(commands: readonly string[], before: readonly string[]): void {
    const isRemote = commands.some((line) => line.includes(' | tar '));
    const outputs = commands.map((line) =>
      line.startsWith('malachi ')
        ? this.#run(line.slice('malachi '.length))
        : this.#site.shell(line),
    );

    const missing = missingFrom(new Set(this.#recordsOfCopies()), before);
    if (missing.length > 0)
      this.loss ??= `not put back: ${missing.join(', ')}: ${outputs.join('')}`;
    else this.events.add(isRemote ? 'remote put-back' : 'local put-back');
  }

  #undoLine(kind: UndoKind): string | undefined {
    if (kind === 'printed') return this.#pickRecent(this.#printedUndos);
    if (kind === 'PLAN') {
      const plan = this.#pickRecent(this.#plans);
      return plan && `restore ${plan} --apply`;
    }
    const entry = this.#pickEntry();
    return entry && `restore ${kind === 'ENTRY' ? entry : quarantineOf(entry)} --apply`;
  }

  /** Runs a command, and records whether it lost a record. Returns its standard output. */
  #run(line: string): string {
    const before = storedRecords(this.#site);
    const result = this.#site.run(line);
    this.steps.push(`malachi ${line}: exit ${result.status}`);

    const lost = missingFrom(storedRecords(this.#site), ACKNOWLEDGED).filter((one) =>
      before.has(one),
    );
    if (lost.length > 0 && !/DATA\s+LOSS/.test(outputOf(result))) {
      this.loss ??= `malachi ${line} lost ${lost.join(', ')}: ${outputOf(result)}`;
    }
    return result.stdout;
  }
}

/** The JSON result of an undo. Invalid input has none. */
function resultOf(stdout: string): { put_back?: string[]; errors?: { code: string }[] } {
  return stdout.startsWith('{') ? (JSON.parse(stdout) as object) : {};
}

export function playHistory(seed: number): Outcome {
  const history = new History(seed);
  history.play();
  return history;
}
