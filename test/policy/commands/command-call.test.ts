import { expect, test } from 'vitest';
import { commandArgv, metadataCall } from '../../../src/policy/commands/command-call.js';

const typed = (...given: Parameters<typeof metadataCall>): string =>
  commandArgv(metadataCall(...given)).join(' ');

test('builds the URL from the first node name that contains a host', () => {
  expect(typed(['lone', 'malachi@n1.example.org', 'malachi@n2'])).toBe(
    'malachi metadata --url http://n1.example.org:4041 --out metadata.json',
  );
  for (const nodes of [[], ['#PID<0.807.0>'], ['malachi@nohost/x'], ['malachi@']]) {
    expect(typed(nodes)).toBe('malachi metadata --url http://NODE:4041 --out metadata.json');
  }
});

test('reuses a single metadata path for --out, unless it is a pipe', () => {
  const out = (given: readonly string[]) => typed([], given).replace(/.* --out /, '');
  expect(out(['/srv/topics.json'])).toBe('/srv/topics.json');
  expect(out(['/dev/fd/63'])).toBe('metadata.json');
  expect(out(['a.json', 'b.json'])).toBe('metadata.json');
});
