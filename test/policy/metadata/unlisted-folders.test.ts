import { expect, test } from 'vitest';
import { foldersToWarnAbout } from '../../../src/policy/metadata/unlisted-folders.js';
import type { Unlisted } from '../../../src/policy/metadata/unlisted.js';

const FOLDER = { node: 'n1', path: 'log/t-r0-s0' };

test.each<[contents: string, kind: Unlisted | null, isReported: boolean, warns: boolean]>([
  ['other files', 'topic', false, true],
  ['other files', 'topic', true, true],
  ['other files', 'leftover', false, true],
  ['other files', null, false, false],
  ['markers', 'topic', false, true],
  ['markers', 'newer', false, true],
  ['markers', 'topic', true, false],
  ['markers', 'leftover', false, false],
  ['markers', 'older', false, false],
  ['markers', null, false, false],
])(
  'a folder with %s, of kind %s and reported=%s, warns=%s',
  (contents, kind, isReported, warns) => {
    const found = { ...FOLDER, segment: 't-r0-s0', hasOtherContents: contents === 'other files' };
    const reported = new Set(isReported ? [found.segment] : []);
    expect(foldersToWarnAbout([found], () => kind, reported)).toEqual(warns ? [found] : []);
  },
);
