import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { diagnose, threeNodes } from '../../helpers/cli/diagnosing.js';
import { jsonText, sealedJson, topicJson } from '../../helpers/clusters/snapshots.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const NOTHING = { length: 0, byte_size: 0 };

test.each([
  ['sealed before its first record', sealedJson(0, NOTHING), true],
  ['with records', sealedJson(0), false],
])(
  'accepts copies without log files only if no record is expected: segment %s',
  (_, segment, isHealthy) => {
    const cwd = tempDirectory();
    const replicas = ['n1', 'n2', 'n3'].map((node) => {
      mkdirSync(join(cwd, node, 'orders-r0-s0'), { recursive: true });
      return `malachi@${node}`;
    });
    const recorded = { ...segment, primary: replicas[0], replica_set: replicas };
    writeFileSync(join(cwd, 'metadata.json'), jsonText(topicJson('orders', [recorded])));
    expect(diagnose(cwd, threeNodes).summary.is_healthy).toBe(isHealthy);
  },
);
