import type { CopyName } from '../../policy/orphaned-fence.js';
import type { Column } from '../table-layout.js';

export const COPY_COLUMN: Column = { head: 'COPY', flexible: true, title: true, nodes: true };

/** As `--after` and `--failed` take it. */
export function copyName({ segment, replica }: CopyName): string {
  return `${segment}/${replica}`;
}
