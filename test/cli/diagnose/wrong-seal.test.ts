/* Intact copies that disagree with a snapshot raise a doubt about the snapshot, and are no loss. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { threeNodes } from '../../helpers/cli/diagnosing.js';
import { NODES, RECORD_BYTES, recordsOf, SmallCluster } from '../../helpers/cli/small-cluster.js';
import { runInOneProcess } from '../../helpers/gate/site.js';

const SEALED_BYTES = 10 * RECORD_BYTES;

/** The only segment has offsets 18 to 27 on each node, unless `ends` says otherwise. */
function cluster(seal: object, ends: readonly number[] = [28, 28, 28]) {
  const small = new SmallCluster();
  for (const [at, node] of NODES.entries()) {
    small.write(node, 0, recordsOf(18, ends[at] ?? 28), 18);
    small.write(node, 1, null);
  }
  const segment = {
    seq: 0,
    state: 'sealed',
    start_offset: 18,
    length: 10,
    byte_size: SEALED_BYTES,
    replica_set: NODES.map((node) => `malachi@${node}`),
    ...seal,
  };
  const topic = { name: 't', ranges: [{ seq: 0, segments: [segment] }] };
  writeFileSync(join(small.cwd, 'metadata.json'), JSON.stringify(topic));

  const run = (line: string, nodes: readonly string[] = threeNodes) => {
    const words = [...line.split(' '), ...nodes, '--metadata', 'metadata.json'];
    const { status, stdout } = runInOneProcess(words, small.cwd);
    return { status, text: stdout.replace(/\s+/g, ' ') };
  };
  const write = (node: string, bytes: Buffer) => small.write(node, 0, bytes, 18);
  return { run, write, inventories: () => small.inventories() };
}

test.each<[string, object, number[], string]>([
  ['the end offset as the length', { length: 28 }, [28, 28, 28], '10/28'],
  ['one record too many', { length: 11 }, [28, 28, 28], '10/11'],
  ['the end offset, beside an overrun', { length: 28 }, [28, 30, 28], '10/28'],
  ['one record too few', { length: 9 }, [28, 28, 28], '10/9'],
  ['one byte too many', { byte_size: SEALED_BYTES + 1 }, [28, 28, 28], '10/10'],
  ['one byte too few', { byte_size: SEALED_BYTES - 1 }, [28, 28, 28], '10/10'],
])('diagnose doubts a snapshot with %s', (_, seal, ends, records) => {
  const { status, text } = cluster(seal, ends).run('diagnose --steps');
  expect(status).toBe(1);
  expect(text).toContain(`malachi@n1 ${records} mismatch refresh metadata`);
  expect(text).not.toMatch(/not intact|--fill-lost/);
});

test('diagnose still reports a record that the sealed size has room for', () => {
  const { text } = cluster({}, [27, 27, 27]).run('diagnose --steps');
  expect(text).toMatch(/1 record is not intact on any replica.*--fill-lost/);
});

test('diagnose still reports a corrupt last record that a too low size omits', () => {
  const { run, write } = cluster({ byte_size: SEALED_BYTES - RECORD_BYTES });
  for (const node of ['n1', 'n2']) write(node, recordsOf(18, 28).fill('x', SEALED_BYTES - 20));
  write('n3', recordsOf(18, 22));
  expect(run('diagnose').text).toContain('1 record is not intact on any replica');
});

test('diagnose still reports a loss beside a replica with larger records of its own', () => {
  const { run, write } = cluster({}, [25, 25, 25]);
  const large = { offset: 25n, timestamp: 1_700_000_000_000n, key: null, headers: [] };
  const own = encodeFrame({ ...large, value: Buffer.alloc(SEALED_BYTES, 'x') });
  write('n1', Buffer.concat([recordsOf(18, 25), own]));
  expect(run('diagnose').text).toContain('2 records are not intact on any replica');
});

test('diagnose doubts the length although one overrun is corrupt', () => {
  const { run, write } = cluster({ length: 28 });
  write('n3', recordsOf(18, 33).fill('x', SEALED_BYTES + 20, SEALED_BYTES + 30));
  const { text } = run('diagnose --steps');
  expect(text).toContain('malachi@n1 10/28 mismatch');
  expect(text).not.toMatch(/not intact|--fill-lost/);
});

describe('with the end offset as the length', () => {
  test('inventories give the same diagnosis', () => {
    const { run, inventories } = cluster({ length: 28 });
    const { text } = run('diagnose', inventories());
    expect(text).toContain('10/28 mismatch');
    expect(text).not.toContain('not intact');
  });

  test.each([
    ['compare', /10\/28 mismatch refresh metadata/],
    ['settle', /cannot fix 1 size mismatch/],
    ['repair --fill-lost', /already fill the sealed size of 600 bytes: refresh the metadata/],
    ['scrub --state state', /check the length in the metadata/],
  ])('%s doubts the snapshot too', (line, doubt) => {
    const { status, text } = cluster({ length: 28 }, [28, 30, 28]).run(line);
    expect(status).toBe(1);
    expect(text).toMatch(doubt);
    expect(text).not.toMatch(/corrupt|are missing/);
  });
});
