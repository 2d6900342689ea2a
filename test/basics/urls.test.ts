import { expect, test } from 'vitest';
import { isForeignUrl, maskCredentials } from '../../src/basics/urls.js';

test.each([
  ['https://kit:secret@n1:4041/topic', 'https://***@n1:4041/topic'],
  ['https://token@n1', 'https://***@n1'],
  ['https://kit:s3cr@t/x y@n1/', 'https://***@n1/'],
  ['https://n1/topic?token=secret', 'https://n1/topic?***'],
  ['https://kit:sec?ret@n1', 'https://***@n1'],
  ['--server=HTTPS://kit:secret@n1', '--server=HTTPS://***@n1'],
  ['socks5://kit:secret@n1', 'socks5://***@n1'],
  ['ssh://kit:secret@n1/data', 'ssh://***@n1/data'],
  ['scp://kit:1234@n1/data', 'scp://***@n1/data'],
])('masks %s, and takes it for no path', (url, masked) => {
  expect([maskCredentials(url), isForeignUrl(url)]).toEqual([masked, true]);
});

test.each(['http://n1:4041', 'HTTPS://n1', 's3://bucket/n1', 'file:///data', 'git+ssh://n1/x'])(
  'takes %s for no path, but has nothing to mask',
  (url) => {
    expect([maskCredentials(url), isForeignUrl(url)]).toEqual([url, true]);
  },
);

test.each([
  '/data/malachi@n1',
  './http://x',
  'http:/data',
  'root@n1:/data/malachi@n1',
  'n1://data/malachi@n1',
  'root@db://data',
  'ssh://root@n1/data',
  'ssh://root@n1:2222/data/malachi@n1',
  'ssh://n1:2222:/data/malachi@n1',
  'ssh://root@[::1]:2222/data/malachi@n1',
  'scp://kit@example.org@n1/data',
])('leaves the path or target %s alone', (text) => {
  expect([maskCredentials(text), isForeignUrl(text)]).toEqual([text, false]);
});
