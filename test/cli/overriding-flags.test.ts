/* Follows the advice of messages that offer a flag which can discard records. */
import { expect, test } from 'vitest';
import type { CliResult } from '../helpers/cli/standby.js';
import { frames, WRITTEN_AT } from '../helpers/gate/metadata.js';
import { HOSTS, logPath, METADATA, Site } from '../helpers/gate/site.js';

const SEALED = { seq: 0, start: 0, length: 10 };

const proseOf = ({ stdout, stderr }: CliResult): string => (stdout + stderr).replace(/\s+/g, ' ');

/** Each host has the log that `logOf` returns as its copy of the first segment. */
function siteWith(logOf: (host: string) => Buffer): Site {
  const site = new Site();
  for (const host of HOSTS) site.write(logPath(host, SEALED), logOf(host));
  return site;
}

test('marks --trust-metadata as a loss if the records are newer than the seal', () => {
  const site = siteWith(() => frames(0, 15, 'stored', WRITTEN_AT + 86_400_000));
  site.writeMetadata([SEALED]);
  const [, line] =
    /DATA LOSS: only if the metadata is current and correct: malachi (.*) $/.exec(
      proseOf(site.run(`settle v ${METADATA}`)),
    ) ?? [];
  expect(site.run(`${line}`).stdout).toContain('Would truncate 3 copies (15 intact records)');
  expect(site.run(`settle v ${METADATA} --json`).stdout).toMatch(
    /DATA LOSS: [^.]*, add --trust-metadata orders-r0-s0"/,
  );
});

test('explain EMETADATA leads to a diagnosis, which keeps the records after an old seal', () => {
  const site = siteWith(() => frames(0, 15));
  site.writeRaft([SEALED]);
  expect(site.run('settle v --json').stdout).toContain('EMETADATA');
  expect(proseOf(site.run('explain EMETADATA'))).toMatch(
    /malachi diagnose.*DATA LOSS: [^.]*--trust-metadata/,
  );
  expect(site.run('diagnose v --plan-out plan.json').stdout).toContain('--salvage-raft');
  site.run('diagnose v --plan-out plan.json --salvage-raft');
  expect(site.run('apply plan.json --apply --yes').status).toBe(0);
  expect(site.read(logPath('n1', SEALED))).toEqual(frames(0, 15));
});
