import { expect, test } from 'vitest';
import { isValidClusterMarker } from '../../../src/format/layout/markers.js';

const isValid = (text: string): boolean =>
  isValidClusterMarker(Buffer.from(text).toString('latin1'));

// The last byte of "à" is a non-breaking space in Latin-1.
test.each(['malachi_log', 'x', 'true', 'prod eu', 'a=b', 'Elixir.Log', 'città'])(
  'accepts the cluster marker that the server writes for the name %j',
  (name) => {
    expect(isValid(`cluster=${name}\n`)).toBe(true);
  },
);

test.each([
  '',
  'cluster=\n',
  'cluster=c',
  'cluster=c\n\n',
  '\ncluster=c\n',
  'cluster=c\r\n',
  ' cluster=c\n',
  'cluster =c\n',
  'cluster= c\n',
  'cluster=c \n',
  'cluster=c\t\n',
  'cluster=c\0\n',
  '\uFEFFcluster=c\n',
  'cluster=c\ncluster=c\n',
])('rejects the cluster marker %j', (text) => {
  expect(isValid(text)).toBe(false);
});
