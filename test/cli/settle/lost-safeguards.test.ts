/* Text, `--json` and the library deliver the same warnings about a lost safeguard. */
import { spawnSync } from 'node:child_process';
import { describe, expect, onTestFinished, test } from 'vitest';
import { planOverrun, settle } from '../../../src/index.js';
import { corrupt, frames } from '../../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };
const WARNINGS = {
  exceeded:
    /a majority of the replicas of orders-r0-s0 has records beyond the seal.*? current and correct/g,
  unreadable: /\/sealed_at: expected milliseconds.*? the volumes confirm it/g,
  misspelled: /the key "sealedAt" is unknown.*? the volumes confirm it/g,
};

interface Case {
  readonly overrun: readonly string[];
  /** Replaces `sealed_at` in the snapshot. */
  readonly time?: string;
  readonly isHeld?: true;
}

function siteOf({ overrun, time, isHeld }: Case): Site {
  const site = new Site();
  site.writeMetadata([SEALED], isHeld);
  const text = site.read('metadata.json').toString();
  if (time) site.write('metadata.json', text.replace(/"sealed_at":\d+/, time));
  for (const host of site.hosts)
    site.write(logPath(host, SEALED), frames(0, overrun.includes(host) ? 12 : 10));
  return site;
}

/** The kind of each warning in an output, as often as it occurs. */
function warningsIn(output: string): string[] {
  const text = output.replace(/\s+/g, ' ');
  return Object.entries(WARNINGS).flatMap(([kind, pattern]) =>
    [...text.matchAll(pattern)].map(() => kind),
  );
}

const ALL = ['n1', 'n2', 'n3'];
/** Without this, a refusal takes the place of the warning about a majority. */
const CONFIRMED = '--trust-metadata orders-r0-s0';
const confirmed = { trustMetadata: ['orders-r0-s0'] };

const CASES: [string, Case, string[]][] = [
  ['one overrun, and an unknown key', { overrun: ['n3'], time: '"created_at":1' }, []],
  ['an unreadable time', { overrun: ['n3'], time: '"sealed_at":"May"' }, ['unreadable']],
  ['a majority beyond the seal', { overrun: ['n2', 'n3'] }, ['exceeded']],
  ['a similar key without a time', { overrun: ['n3'], time: '"sealed":true' }, []],
  ['a misspelled time', { overrun: ['n3'], time: '"sealedAt":1' }, ['misspelled']],
];

describe.each(CASES)('given %s', (_, row, expected) => {
  test.each([
    ['plan-overrun', 'planOverrun', false],
    ['settle', 'settle', false],
    ['settle', 'settle', true],
  ] as const)('%s warns each caller once (%s, saved batch: %s)', (command, call, isSaved) => {
    const site = siteOf(row);
    if (isSaved) site.saveBatch(`v ${METADATA}`);
    for (const targets of ['v', site.remoteTargets]) {
      const isExceeded = expected.includes('exceeded');
      const options = [
        ...(isSaved ? ['--plan batch.json'] : []),
        ...(isExceeded ? [CONFIRMED] : []),
      ];
      const line = [command, targets, METADATA, ...options].join(' ');
      const text = site.run(line);
      const json = site.run(`${line} --json --quiet`);
      const library = site.call(call, {
        targets: targets.split(' '),
        metadata: 'metadata.json',
        ...(isSaved && { plan: 'batch.json' }),
        ...(isExceeded && confirmed),
      });
      const outputs = [text.stdout + text.stderr, json.stderr, library.stderr];
      expect(outputs.map(warningsIn), line).toEqual([expected, expected, expected]);
      expect([text.status, json.status]).toEqual([1, 1]);
    }
  });
});

describe.each<[string, readonly string[], string[]]>([
  ['a minority', ['n3'], []],
  ['a majority', ['n2', 'n3'], ['exceeded']],
])('given records beyond the seal on %s', (_, overrun, expected) => {
  test.each(['local', 'remote'])('diagnose and apply warn each caller once (%s)', (place) => {
    const site = siteOf({ overrun });
    const targets = place === 'local' ? 'v' : site.remoteTargets;
    const cluster = { targets: targets.split(' '), metadata: 'metadata.json' };
    const diagnose = `diagnose ${targets} ${METADATA}`;
    const isExceeded = expected.length > 0;
    const lines = [
      `explain orders-r0-s0 ${targets} ${METADATA}`,
      diagnose,
      `${diagnose} --plan-out plan.json${isExceeded ? ` ${CONFIRMED}` : ''}`,
      `apply plan.json ${targets}`,
    ];
    for (const line of lines) {
      const text = site.run(line);
      const json = site.run(`${line} --json --quiet`);
      expect([text.stdout + text.stderr, json.stderr].map(warningsIn), line).toEqual([
        expected,
        expected,
      ]);
      expect(json.stdout.includes('"exceeded_seals"'), line).toBe(isExceeded);
      const isLossy = isExceeded && line.includes('plan.json');
      expect(json.stdout.includes('"data_loss": true'), line).toBe(isLossy);
    }

    const outputs = [
      site.call('diagnose', cluster).stderr,
      site.call('createPlan', { ...cluster, ...(isExceeded && confirmed), out: 'plan.json' })
        .stderr,
      site.call('applyPlan', 'plan.json', cluster).stderr,
    ];
    expect(outputs.map(warningsIn)).toEqual([expected, expected, expected]);

    const applied = site.run(`apply plan.json ${targets} --apply --yes`);
    expect([applied.status, warningsIn(applied.stdout + applied.stderr)]).toEqual([0, expected]);
    expect(warningsIn(site.run(`restore plan.json ${targets} --apply`).stderr)).toEqual([]);
  });

  test.each([
    ['n3', true],
    ['n1', false],
  ])('a repair of %s warns only if it truncates that copy', (host, truncates) => {
    const site = siteOf({ overrun });
    site.write(logPath(host, SEALED), corrupt(site.read(logPath(host, SEALED))));
    const { stderr } = site.run(`repair v ${METADATA} ${CONFIRMED} --apply --yes`);
    expect(site.read(logPath(host, SEALED))).toEqual(frames(0, 10));
    expect(warningsIn(stderr)).toEqual(truncates ? expected : []);
  });
});

test('a saved batch repeats that every replica exceeds the seal, without its snapshot', () => {
  const site = siteOf({ overrun: ALL });
  site.saveBatch(`v ${METADATA}`);
  const outputs = [
    site.run(`settle v --plan batch.json ${CONFIRMED}`).stdout,
    site.run('settle v --plan batch.json --json').stderr,
    site.call('settle', { targets: 'v', plan: 'batch.json' }).stderr,
  ];
  expect(outputs.map(warningsIn)).toEqual([['exceeded'], ['exceeded'], ['exceeded']]);
});

describe('in the library', () => {
  const optionsOf = (site: Site) => ({ targets: site.at('v'), metadata: site.at('metadata.json') });

  /** Collects the warnings of the process until the test ends. */
  function emitted(): string[] {
    const texts: string[] = [];
    const original = Object.getOwnPropertyDescriptors(process).emitWarning;
    process.emitWarning = (warning) => void texts.push(String(warning));
    onTestFinished(() => void Object.defineProperty(process, 'emitWarning', original));
    return texts;
  }

  test.each([planOverrun, settle])(
    'they are process warnings without onNote (%#)',
    async (call) => {
      const texts = emitted();
      const options = optionsOf(siteOf({ overrun: ['n2', 'n3'], time: '"sealedAt":1' }));
      await call({ ...options, onNote: () => undefined });
      expect(texts).toEqual([]);
      await call(options);
      expect(texts.flatMap(warningsIn)).toEqual(['misspelled', 'exceeded']);
    },
  );

  test('they are printed even if the program exits right after the call', () => {
    const library = JSON.stringify(new URL('../../../dist/index.js', import.meta.url));
    const options = JSON.stringify(optionsOf(siteOf({ overrun: ALL })));
    const program = `await (await import(${library})).planOverrun(${options}); process.exit(0);`;
    const { stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], {
      encoding: 'utf8',
    });
    expect(warningsIn(stderr)).toEqual(['exceeded']);
  });

  test('other notes are no process warnings', async () => {
    const texts = emitted();
    const { results } = await settle(optionsOf(siteOf({ overrun: ['n3'], isHeld: true })));
    expect([results.length, texts]).toEqual([1, []]);
  });

  test('onNote can stop a settle before its first write', async () => {
    const site = siteOf({ overrun: ALL });
    const onNote = (text: string): void => {
      if (warningsIn(text).length > 0) throw new Error(text);
    };
    const options = {
      ...optionsOf(site),
      ...confirmed,
      quarantine: site.at('q'),
      apply: true,
      yes: true,
    };
    await expect(settle({ ...options, onNote })).rejects.toThrow('every replica');
    for (const host of ALL) expect(site.read(logPath(host, SEALED))).toEqual(frames(0, 12));
    expect((await settle({ ...options, onNote: () => undefined })).isDone).toBe(true);
  });
});
