/* Each record in the corrupt tail of an active segment is restored, or its loss is reported. */
import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { FORMATS as FRAME_FORMATS } from '../../../src/format/frame-format.js';
import {
  ACTIVE,
  FORMATS,
  LIVE,
  flipped,
  follow,
  garbled,
  padded,
  run,
  savedOn,
  sh,
  siteWith,
} from '../../helpers/advice/active-segment.js';
import { flipBit, orderBatch } from '../../helpers/clusters/order-batches.js';
import { FRAME_BYTES, frames as recordFrames } from '../../helpers/gate/metadata.js';
import { HOSTS, METADATA, logPath, type Site } from '../../helpers/gate/site.js';
import { select } from '../../helpers/selection.js';

/** A log is written with one character for each frame. */
const FRAMES: Record<string, (frame: Buffer) => Buffer> = {
  '.': (frame) => frame,
  f: flipped,
  g: garbled,
  // Both the checksum and the payload are corrupt.
  x: (frame) => flipBit(flipped(frame), 7),
  e: (frame) => flipBit(frame, frame.length - 1),
  t: (frame) => frame.subarray(0, -20),
  '?': (frame) => Buffer.alloc(frame.length, '?'),
};

function logOf(intact: readonly Buffer[], pattern: string): Buffer {
  return padded(
    Buffer.concat(
      pattern.split('').flatMap((kind, at) => FRAMES[kind]?.(itemAt(intact, at)) ?? []),
    ),
  );
}

type Handling = (site: Site, host: string, log: Buffer, prefix: Buffer) => void;

const HANDLINGS: Record<string, Handling> = {
  'left in place': (site, host, log) => site.write(logPath(host, ACTIVE), log),
  renamed: (site, host, log) => site.write(savedOn(host), log),
  'saved and truncated': (site, host, log, prefix) => {
    site.write(savedOn(host).replace('.corrupt', `.${host}`), log);
    site.write(logPath(host, ACTIVE), prefix);
  },
};

/** The logs of the nodes, the number of frames that survive, and whether a loss is reported. The first node is the primary. */
const OUTAGES: [string, number, boolean][] = [
  ['...fff .... ....', 6, false],
  ['.... ....ff ....', 6, false],
  ['...ggg ...ggg ....', 4, true],
  ['...ggg ...ggg ......', 6, false],
  ['...??? ...??? ....', 4, true],
  ['...??? ...??? ......', 6, false],
  ['.... ...??? ....', 4, false],
  ['....fg', 5, true],
  ['....??', 4, true],
  ['.f..ff ..... .....', 6, false],
];

/** For records that are left in place, these outages only repeat rows of `uncovered-tails.test.ts`. */
const HAVE_DIRECT_TESTS = [
  '.... ....ff ....',
  '...ggg ...ggg ......',
  '...??? ...??? ......',
  '.... ...??? ....',
];

const CASES = Object.entries(FORMATS).flatMap(([format, intact], f) =>
  OUTAGES.flatMap(([logs, frames, isLossy], o) =>
    Object.entries(HANDLINGS).flatMap(([handling, handle], h) =>
      ['local', 'remote'].map((access, a) => {
        const isDefault =
          !(f === 0 && HAVE_DIRECT_TESTS.includes(logs)) &&
          h === (f === 0 ? 0 : 1 + (o % 2)) &&
          a === Number((o + f) % 4 === 0);
        return { format, intact, logs, frames, isLossy, handling, handle, access, isDefault };
      }),
    ),
  ),
);

test.each(select(CASES, ({ isDefault }) => isDefault))(
  'keeps $frames frames of the $access $format $logs, which were $handling',
  ({ format, intact, logs, frames, isLossy, handle, access }) => {
    const patterns = logs.split(' ');
    const site = siteWith(HOSTS.slice(0, patterns.length));
    for (const [at, pattern] of patterns.entries()) {
      const [host, prefix] = [itemAt(HOSTS, at), pattern.replace(/[^.].*/, '')];
      if (prefix === pattern) site.write(logPath(host, ACTIVE), logOf(intact, pattern));
      else handle(site, host, logOf(intact, pattern), logOf(intact, prefix));
    }
    const targets = `${access === 'local' ? 'v' : site.remoteTargets} ${METADATA}`;
    const { records, acceptsLoss, status } = follow(site, targets);
    const count = frames * (format === 'batches' ? 3 : 1);
    expect([records.map(({ length }) => length), acceptsLoss, status]).toEqual([
      patterns.map(() => count),
      isLossy,
      0,
    ]);
  },
);

test.each([
  ['....ft', false],
  ['....fg', true],
])('a repair without metadata reports what remains of %s', (pattern, isLossy) => {
  const site = siteWith(['n1']);
  site.write(LIVE, logOf(FORMATS.records, pattern));
  site.write(logPath('n2', ACTIVE), logOf(FORMATS.records, '...'));
  const nodes = '--node malachi@n1=v/n1/log --node malachi@n2=v/n2/log';
  const { stdout } = site.run(`repair ${nodes} --heal-bits --json`);
  expect([stdout.includes('"outcome": "healed"'), stdout.includes('truncates')]).toEqual([
    true,
    isLossy,
  ]);
});

describe.each([
  ['.....f', 6, false],
  ['.....g', 5, true],
  ['.....t', 5, false],
])('the renamed log file %s', (pattern, count, isLossy) => {
  function prepare(): Site {
    const site = siteWith(['n1']);
    site.write(`${LIVE}.corrupt`, logOf(FORMATS.records, pattern));
    return site;
  }

  test('is restored by a plan', () => {
    const { records, acceptsLoss, status } = follow(prepare(), `v ${METADATA}`);
    expect([records[0]?.length, acceptsLoss, status]).toEqual([count, isLossy, 0]);
  });

  test('is restored by the step for inventories', () => {
    const site = prepare();
    site.run('inventory --records --node malachi@n1=v/n1/log --out n1.json');
    const { steps = [] } = run(site, `malachi diagnose --inventory n1.json ${METADATA}`);
    const line = steps.find(({ kind }) => kind === 'look')?.commands.join(' && ');
    const { stdout } = sh(site, `${line?.replace(/--metadata \S+/, METADATA)} --yes --json`);
    expect([site.read(LIVE), stdout.includes('corrupt tail of a donor')]).toEqual([
      Buffer.concat(FORMATS.records.slice(0, count)),
      isLossy,
    ]);
  });
});

test('reports the destroyed tail of two equal donors', () => {
  const site = siteWith(['n1']);
  site.write(LIVE, logOf(FORMATS.records, '..'));
  for (const suffix of ['.1', '.2']) site.write(LIVE + suffix, logOf(FORMATS.records, '....??'));
  expect(follow(site, `v ${METADATA}`)).toMatchObject({ acceptsLoss: true, status: 0 });
});

test.each([
  ['records', '....', '...fff'],
  ['records', '...fg', '...fff'],
  ['records', '...fg', '...?ff'],
  ['batches', '....', '...fff'],
] as const)(
  'appends no %s to %s from the corrupt tail %s of another history',
  (format, primary, other) => {
    const site = siteWith(HOSTS);
    const history = (kind: 'stored' | 'excess') =>
      [0, 1, 2, 3, 4, 5].map((at) => {
        const frame = recordFrames(at, at + 1, at < 3 ? 'stored' : kind);
        return format === 'records' ? frame : Buffer.concat([...FRAME_FORMATS.batch.pack([frame])]);
      });
    const destroy = (log: Buffer) =>
      primary.endsWith('g') ? log.fill('?', 5 * FRAME_BYTES - 9, 5 * FRAME_BYTES - 4) : log;
    site.write(LIVE, destroy(logOf(history('excess'), primary)));
    site.write(logPath('n2', ACTIVE), logOf(history('excess'), '....'));
    site.write(logPath('n3', ACTIVE), logOf(history('stored'), other));
    const { acceptsLoss, records } = follow(site, `v ${METADATA}`);
    expect([acceptsLoss, records.map(({ length }) => length)]).toEqual([true, [4, 4, 4]]);
  },
);

test.each([
  ['records', '....g', '...?f', 'local'],
  ['records', '....g', '...?f', 'remote'],
  ['batches', '....', '...gf', 'local'],
] as const)(
  'takes no %s for two copies of %s from %s, whose headers show another history (%s)',
  (format, majority, other, access) => {
    const site = siteWith(HOSTS);
    const logWith = (kind: 'stored' | 'excess', pattern: string): Buffer => {
      const frames = [...pattern].map((damage, at) => {
        const record = recordFrames(at, at + 1, at < 3 ? 'stored' : kind);
        const frame = Buffer.concat([
          ...FRAME_FORMATS[format === 'records' ? 'record' : 'batch'].pack([record]),
        ]);
        return damage === 'g' ? frame.fill('?', frame.length - 9, frame.length - 4) : frame;
      });
      return logOf(frames, pattern.replace('g', '.'));
    };
    for (const host of ['n1', 'n2']) site.write(logPath(host, ACTIVE), logWith('stored', majority));
    site.write(logPath('n3', ACTIVE), logWith('excess', other));
    const targets = `${access === 'local' ? 'v' : site.remoteTargets} ${METADATA}`;
    const { acceptsLoss, records, status } = follow(site, targets);
    expect([acceptsLoss, records.map(({ length }) => length), status]).toEqual([
      true,
      [4, 4, 4],
      0,
    ]);
  },
);

test('is not healthy while a preallocated backup has records after its corruption', () => {
  const site = siteWith(['n1']);
  site.write(`${LIVE}.1`, logOf(FORMATS.records, '.f....'));
  expect(follow(site, `v ${METADATA}`).status).toBe(1);
  expect(site.run(`diagnose v ${METADATA}`).stdout).toContain('--from-offset 2 --to-offset 5');
});

describe.each(['local', 'remote'])('beside a %s node, a backup', (access) => {
  const targetsOf = (site: Site) => `${access === 'local' ? 'v' : site.remoteTargets} ${METADATA}`;
  const listedIn = (site: Site, options = '') => {
    const { stdout } = site.run(`diagnose ${targetsOf(site)} --json${options}`);
    const { kept } = JSON.parse(stdout) as { kept: { offsets: unknown[] }[] };
    return kept.flatMap(({ offsets }) => offsets);
  };
  const original = [0, 1, 2, 3, 4, 5].map((at) => recordFrames(at, at + 1));

  test('has its records after a corruption listed, once the node has reused their offsets', () => {
    const site = siteWith(['n1']);
    const rewritten = Buffer.concat([recordFrames(0, 2), recordFrames(2, 8, 'excess')]);
    site.write(`${LIVE}.bak`, logOf(original, '..f...'));
    site.write(LIVE, padded(rewritten));
    follow(site, targetsOf(site));
    expect(listedIn(site, ' --plan-out plan.json')).toEqual([{ first: 3, last: 5 }]);

    site.write(LIVE, rewritten.subarray(0, 4 * FRAME_BYTES));
    site.writeMetadata([{ ...ACTIVE, length: 4 }]);
    expect(listedIn(site)).toEqual([{ first: 3, last: 5 }]);
  });

  const BACKUP = LIVE.replace('v/n1/log', 'malachi-kept/saved/n1');
  const LONG = recordFrames(0, 9000);
  /** A longer log, with other records in these ranges. Their ends are exclusive. */
  function logWith(others: readonly (readonly [number, number])[]): Buffer {
    const log = recordFrames(0, 9100);
    for (const [first, end] of others)
      log.set(recordFrames(first, end, 'excess'), first * FRAME_BYTES);
    return log;
  }

  // One digest covers 4,096 records.
  test.each<[string, [number, number][]]>([
    ['is a prefix of the segment', []],
    ['diverges inside a digest', [[4500, 9000]]],
    [
      'differs once in each digest',
      [
        [100, 101],
        [5000, 5001],
        [8500, 8501],
      ],
    ],
  ])('is compared record by record if it %s', (_, others) => {
    const site = siteWith(['n1']);
    site.write(BACKUP, LONG);
    site.write(LIVE, logWith(others));
    expect(listedIn(site)).toEqual(others.map(([first, end]) => ({ first, last: end - 1 })));
  });

  test('does not have the frames of a misdirected write listed', () => {
    const site = siteWith(['n1']);
    const backup = recordFrames(0, 40);
    backup.set(recordFrames(30, 33, 'excess'), 5 * FRAME_BYTES);
    site.write(BACKUP, padded(backup.fill('?', 4 * FRAME_BYTES, 5 * FRAME_BYTES)));
    site.write(LIVE, recordFrames(0, 40));
    expect(listedIn(site)).toEqual([]);
  });

  test('has the batch after a destroyed compressed one listed only if it differs', () => {
    const site = siteWith(['n1']);
    const batches = [orderBatch(0, 1000), orderBatch(1000, 1005)];
    const backup = Buffer.concat(batches).fill('?', 0, 60);
    site.write(BACKUP, backup);
    site.write(LIVE, Buffer.concat(batches));
    expect(listedIn(site)).toEqual([]);

    site.write(BACKUP, padded(backup));
    site.write(LIVE, recordFrames(0, 1100, 'excess'));
    expect(listedIn(site)).toEqual([{ first: 1000, last: 1004 }]);
  });

  test('is ignored for its age only if it is intact', () => {
    const site = siteWith(['n1']);
    const old = [0, 1, 2, 3, 4, 5].map((at) => recordFrames(at, at + 1, 'excess', 1000));
    site.write(BACKUP, logOf(old, '......'));
    site.write(LIVE, recordFrames(0, 8));
    expect(site.run(`diagnose ${targetsOf(site)}`).stdout).toMatch(/^Healthy.*Ignored backups/s);

    site.write(BACKUP, logOf(old, '..f...'));
    expect(listedIn(site)).toEqual([
      { first: 0, last: 1 },
      { first: 3, last: 5 },
    ]);
  });
});

test('compares a backup with the local replica, if the others are stored inventories', () => {
  const site = siteWith(HOSTS);
  for (const host of HOSTS) site.write(logPath(host, ACTIVE), recordFrames(0, 8));
  const backup = Buffer.concat([recordFrames(0, 3), recordFrames(3, 6, 'excess')]);
  site.write(LIVE.replace('v/n1/log', 'malachi-kept/saved/n1'), backup);
  for (const host of ['n1', 'n3'])
    site.run(`inventory --records --node malachi@${host}=v/${host}/log --out ${host}.json`);
  const inputs = '--node malachi@n2=v/n2/log --inventory n1.json --inventory n3.json';
  expect(site.run(`diagnose ${inputs} ${METADATA}`).stdout).toMatch(/offsets\s+3\s+to\s+5/);
});

test('counts no torn batch after a corrupt one in a saved copy', () => {
  const site = siteWith(HOSTS);
  for (const host of ['n1', 'n2']) site.write(logPath(host, ACTIVE), logOf(FORMATS.batches, '...'));
  site.write(savedOn('n3'), logOf(FORMATS.batches, '..ft'));
  expect(follow(site, `v ${METADATA}`)).toMatchObject({ acceptsLoss: false, status: 0 });
});

test('does not count the blank space of a remote copy as its tail', () => {
  const site = siteWith(HOSTS);
  for (const host of HOSTS)
    site.write(logPath(host, ACTIVE), logOf(FORMATS.records, host === 'n1' ? '......' : '.f..??'));
  const { stdout } = site.run(`diagnose ${site.remoteTargets} ${METADATA}`);
  expect([stdout.includes('needs attention'), stdout.includes('truncates')]).toEqual([true, false]);
});

describe.each(Object.entries(FORMATS))(
  'a log file of %s that was copied and truncated',
  (_, intact) => {
    function prepare(pattern: string): Site {
      const site = siteWith(['n1']);
      site.write(`${LIVE}.bak`, logOf(intact, pattern));
      site.write(LIVE, logOf(intact, '...'));
      return site;
    }

    test('gets its corrupt records back', () => {
      const site = prepare('...fff');
      expect([follow(site, `v ${METADATA}`).status, site.read(LIVE)]).toEqual([
        0,
        Buffer.concat(intact),
      ]);
    });

    test.each(['...t', '..e'])('raises no alarm for the backup %s', (pattern) => {
      expect(prepare(pattern).run(`diagnose v ${METADATA}`).status).toBe(0);
    });
  },
);

describe.each([
  ['a saved file', `${LIVE}.bak`],
  ['a saved copy', savedOn('n1')],
])('the only corrupt record of %s that was truncated before it', (_, backup) => {
  const SINGLE_RECORDS = {
    records: FORMATS.records,
    batches: FORMATS.records.map((_, at) => orderBatch(at, at + 1, { codec: 'none' })),
  };

  test.each([
    ['records', '....f', 5],
    ['batches', '....f', 5],
    ['records', '....g', 4],
  ] as const)('is restored only if one bit has flipped: %s %s', (format, pattern, count) => {
    const site = siteWith(['n1']);
    site.write(backup, logOf(SINGLE_RECORDS[format], pattern));
    site.write(LIVE, logOf(SINGLE_RECORDS[format], '....'));
    const { records, acceptsLoss, status } = follow(site, `v ${METADATA}`);
    expect([records[0]?.length, acceptsLoss, status]).toEqual([count, false, 0]);
  });
});

test('the offer to restore a backup also reconstructs its tail', () => {
  const site = siteWith(['n1']);
  site.write(LIVE, logOf(FORMATS.records, '..'));
  site.write(
    LIVE.replace('v/n1/log', 'malachi-kept/saved/malachi@n1'),
    logOf(FORMATS.records, '....ff'),
  );
  const { steps = [] } = run(site, `malachi diagnose v ${METADATA}`);
  const { commands } = itemAt(
    steps.flatMap(({ choices = [] }) => choices),
    0,
  );
  sh(site, `${commands.join(' && ')} --yes`);
  expect(site.read(LIVE)).toEqual(Buffer.concat(FORMATS.records));
});

test.each([
  ['records', '...g ..xf ...', 4],
  ['batches', '.. ?? ??', 6],
] as const)('restores the %s %s without a loss', (format, logs, count) => {
  const site = siteWith(HOSTS);
  for (const [at, pattern] of logs.split(' ').entries())
    site.write(logPath(itemAt(HOSTS, at), ACTIVE), logOf(FORMATS[format], pattern));
  const { acceptsLoss, records } = follow(site, `v ${METADATA}`);
  expect([acceptsLoss, records[1]?.length]).toEqual([false, count]);
});
