/* The warnings about the surroundings of a write, for the commands and the library. */
import type { Disk } from '../disk/disk.js';
import { mayBeNode, type FileHolder, type NamedProcess } from '../disk/file-holders.js';
import type { SessionListener } from '../engine/commit/write-session.js';
import { volatileQuarantine } from '../engine/quarantine/quarantine-durability.js';
import { shortList } from './words.js';

type Note = (text: string) => void;

interface Services {
  readonly disk: Disk;
  readonly note: Note;
}

/** Turns the events of a write session into warnings. */
export function sessionWarnings(note: Note): Required<Pick<SessionListener, 'unseen' | 'reading'>> {
  return {
    unseen: (processes, isInconclusive) => {
      if (isInconclusive) warnOfUncheckedProcesses(note, processes);
    },
    reading: (processes) => warnOfReaders(note, processes),
  };
}

/** Maximum number of unchecked processes to list by name. */
const MAX_LISTED_PROCESSES = 3;

/** Warns about processes whose open files could not be checked, if nothing else has ruled out a writer. */
function warnOfUncheckedProcesses(note: Note, unseen: readonly NamedProcess[]): void {
  // An operator cannot act on a report about any other program.
  const processes = unseen.filter(mayBeNode);
  if (processes.length === 0) return;
  const names = processes.map(({ pid, name }) => `${pid} (${name})`);
  const list = shortList(names, MAX_LISTED_PROCESSES);
  const noun = processes.length === 1 ? 'Process' : 'Processes';
  note(
    `${noun} ${list} could not be checked for open files. ` +
      'Check that no node is running on these volumes. If one is, run "malachi diagnose" on all volumes.',
  );
}

/** Warns about processes that are reading files about to change. Readers do not block changes. */
function warnOfReaders(note: Note, processes: readonly FileHolder[]): void {
  for (const { pid, name, path } of processes) {
    note(`Process ${pid} (${name}) is reading ${path} and may see files change.`);
  }
}

const VOLATILE_STORAGE = {
  memory: 'is in memory (tmpfs) and will be lost when the host or container stops',
  container: "is in a container's writable layer and will be lost with the container",
};

/** Warns if the quarantine is less durable than the logs that it backs up. */
export function warnOfVolatileQuarantine(
  { disk, note }: Services,
  quarantine: string,
  logPaths: readonly string[],
): void {
  const kind = volatileQuarantine(disk, quarantine, logPaths);
  if (kind === null) return;
  note(
    `Warning: the quarantine ${quarantine} ${VOLATILE_STORAGE[kind]}. ` +
      'Use --quarantine DIR on persistent storage, or copy the quarantine there after this run.',
  );
}
