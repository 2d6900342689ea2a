import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { malachi } from '../cli/cli.js';
import { tempDirectory } from '../disk/temp.js';

const NODES = ['n1', 'n2', 'n3'];
const REPLICAS = NODES.map((node) => `malachi@${node}`);
const RECORDS = 18;

/** Gives every log directory the format marker of Malachi 0.26. */
const BATCH_SEGMENT = {
  topic: 'batches',
  range: 0,
  segment: 0,
  state: 'active',
  replica_set: REPLICAS,
  records: [{ count: 2, value: 'intact' }],
  batches: { records: 2 },
};

/** The checksum is valid, but the lengths in the frame are not. */
export const BAD_PAYLOAD = { step: 'payload', frame: 4, plus: 21, bytes: 'XX' };

export interface Layout {
  /** The log directories are those of Malachi 0.26 or later. Batches imply this. */
  readonly isCurrent?: boolean;
  readonly batches?: { readonly records: number; readonly codec: string };
  readonly preallocBytes?: number;
}

/**
 * Generates three nodes and `metadata.json`. For each list of damage steps, the topic `caseN` has a
 * sealed segment `s0` and an active segment `s1`, with two files each.
 *
 * @returns the directory.
 */
export function clusterWithDamage(
  damage: readonly (readonly object[])[],
  { isCurrent = false, batches, preallocBytes }: Layout = {},
  damagedNodes = ['n2'],
): string {
  const segments = damage.flatMap((steps, at) =>
    [0, 1].map((segment) => ({
      topic: `case${at}`,
      range: 0,
      segment,
      start_offset: segment * RECORDS,
      ...(segment === 0 ? { state: 'sealed', length: RECORDS } : { state: 'active' }),
      replica_set: REPLICAS,
      records: [{ count: RECORDS, value: 'SECRET {offset}' }],
      batches,
      copies: Object.fromEntries(
        NODES.map((node) => [
          `malachi@${node}`,
          {
            rolls: [segment * RECORDS + 6],
            prealloc_bytes: preallocBytes,
            ...(damagedNodes.includes(node) && { damage: steps }),
          },
        ]),
      ),
    })),
  );
  const nodes = NODES.map((path) => ({ name: `malachi@${path}`, path }));
  const cwd = tempDirectory();
  writeFileSync(
    join(cwd, 'spec.json'),
    JSON.stringify({
      cluster: { name: 'ci', nodes, segments: isCurrent ? [...segments, BATCH_SEGMENT] : segments },
    }),
  );
  const { status, stderr } = malachi(['fixture', 'spec.json', '--out', 'data'], { cwd });
  expect(status, stderr).toBe(0);
  return join(cwd, 'data');
}
