import { bestEffort } from '../../disk/durable.js';
import { makeTemporaryDirectory, removeTree } from '../../disk/tree.js';
import { unlessMissing } from '../../errors.js';
import type { Controller } from '../../remote/transport/host.js';

/**
 * Runs `work` with a private directory, and removes the directory afterwards.
 *
 * @param path replaces the directory that a killed run left there. The default is a new temporary
 *   directory.
 */
export async function withScratch<T>(
  { disk, onInterrupt }: Controller,
  path: string | null,
  work: (directory: string) => Promise<T>,
): Promise<T> {
  if (path !== null) {
    unlessMissing(() => removeTree(disk, path));
    disk.makeDirectory(path);
  }
  const directory = disk.realPath(path ?? makeTemporaryDirectory(disk));
  const remove = (): void => bestEffort(() => removeTree(disk, directory));
  const unregister = onInterrupt(remove);
  try {
    return await work(directory);
  } finally {
    unregister();
    remove();
  }
}
