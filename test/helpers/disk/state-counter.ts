import { serialize } from 'node:v8';
import { readTree } from './tree.js';

const TIME = /\d{4}-?\d\d-?\d\dT[\d:.]+Z/g;

/**
 * Counts identical disk states so that fault tests can skip duplicates: many fault points leave the
 * same files. Owners and permissions are not compared.
 */
export class DiskStateCounter {
  readonly #times = new Map<string, number>();

  /**
   * @param root the directory to compare. Its path and any embedded timestamps are ignored.
   * @param known additional state to compare, such as the acknowledged records.
   */
  count(root: string, known: unknown = null): number {
    const held = [...readTree(root, 'latin1')].flat().join('\n');
    const all = `${held}\n${serialize(known).toString('latin1')}`;
    const key = all.replaceAll(root, '').replace(TIME, '');
    const times = this.#times.get(key) ?? 0;
    this.#times.set(key, times + 1);
    return times;
  }
}
