/*
 * A printed `mv` can be run again from the shell's history, after the node has recreated the source. It must then
 * fail and change nothing. `mv -n` is no use for that, because most versions exit 0 when they skip a file.
 */
import { basename } from 'node:path';
import { posixWord } from '../../basics/safe-text.js';

/** Moves files or directories, unless their new paths are taken. */
export interface Move {
  readonly sources: readonly string[];
  /** With a trailing slash, the directory that receives the sources. Otherwise the new path of the only source. */
  readonly destination: string;
  /** The new path may later hold a file or an empty directory, which `mv` alone would replace. */
  readonly isReplaceable?: boolean;
}

/**
 * `mv` never replaces a directory that has files, but a rename needs `-T`, or the source would move into that
 * directory. GNU and BusyBox have `-T`, and macOS does not. Wherever `mv` is not enough, a `test` precedes it.
 */
export function moveArgv(move: Move, platform: string = process.platform): string[] {
  const flags = isRename(move) ? ['-T'] : [];
  const needsTest = move.isReplaceable === true || (isRename(move) && platform !== 'linux');
  return needsTest ? ['sh', '-c', moveScript(move)] : ['mv', ...flags, ...operandsOf(move)];
}

/** The move as a script for `sh -c` on any system. */
export function moveScript(move: Move): string {
  const { sources, destination } = move;
  const newPaths = isRename(move)
    ? [destination]
    : sources.map((source) => destination + basename(source));
  return [...newPaths.map((path) => ['test', '!', '-e', path]), ['mv', ...operandsOf(move)]]
    .map((words) => words.map((word) => (word === '!' ? word : posixWord(word))).join(' '))
    .join(' && ');
}

function isRename({ destination }: Move): boolean {
  return !destination.endsWith('/');
}

function operandsOf({ sources, destination }: Move): string[] {
  const paths = [...sources, destination];
  return paths.some((path) => path.startsWith('-')) ? ['--', ...paths] : paths;
}
