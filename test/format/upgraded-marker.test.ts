import { expect, test } from 'vitest';
import { isUpgradedMarker, upgradeFormatMarker } from '../../src/format/layout/markers.js';

const BEFORE = 'format=1\nwritten_by=0.28.0\nrequires=0.12.0\n';
const upgraded = (requires: string, writtenBy = '0.28.0'): string =>
  `format=2\nwritten_by=${writtenBy}\nrequires=${requires}\n`;

test('an upgraded marker requires the first release that reads batches', () => {
  expect(upgradeFormatMarker(BEFORE)).toBe(upgraded('0.26.0'));
  expect(upgradeFormatMarker()).toBe(upgraded('0.26.0', '0.26.0'));
});

test.each([
  ['its own upgrade', upgraded('0.26.0'), BEFORE, true],
  ['the upgrade of an earlier release', upgraded('0.24.0'), BEFORE, true],
  ['the marker that an earlier release created', upgraded('0.24.0', '0.24.0'), null, true],
  ['the marker of another node', upgraded('0.26.0', '0.28.4'), BEFORE, false],
  ['a missing marker', null, BEFORE, false],
])('whether a resumed plan accepts %s', (_, text, before, expected) => {
  expect(isUpgradedMarker(text, before)).toBe(expected);
});
