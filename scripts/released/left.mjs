import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../source.mjs';

/** Replaces the original working directory in recorded files. */
export const PLACE = '/place';

/** Installs the files left by an interrupted release into a copy of `fixtures/incident`. */
export function putLeft(name, place) {
  const left = join(root, 'fixtures/released/left', name);
  for (const part of ['n1', 'n2', 'n3'].filter((node) => existsSync(join(left, node)))) {
    for (const copy of readdirSync(join(left, part)))
      rmSync(join(place, part, copy), { recursive: true });
  }
  cpSync(left, place, { recursive: true });
  renamePlace(place, PLACE, place);
}

const WITH_PATHS = /^((manifest|backup|run|undo.*|restored\..*)\.json|plan\.json\.applied|[A-Z]+)$/;

/** Rewrites the absolute paths stored in manifests, intent markers and `PLAN.applied`. */
export function renamePlace(directory, from, to) {
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || !WITH_PATHS.test(entry.name)) continue;
    const path = join(entry.parentPath, entry.name);
    const text = readFileSync(path, 'utf8');
    if (text.includes(from)) writeFileSync(path, text.replaceAll(from, to));
  }
}
