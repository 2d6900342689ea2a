import { expect, test } from 'vitest';
import {
  nodeValue,
  renameNodeValue,
  rootOfNodeValue,
  splitNodeValue,
} from '../../../src/policy/commands/node-value.js';

test.each([
  ['m@n1=/data', 'm@n1', '/data'],
  ['n1=day=3/log', 'n1', 'day=3/log'],
  ['n1=/a=/b', 'n1', '/a=/b'],
  ['n1=a\nb', 'n1', 'a\nb'],
  ['dc=1=/data', 'dc=1', '/data'],
  ['dc=1=./dc=1', 'dc=1', './dc=1'],
  ['dc=1=../log', 'dc=1', '../log'],
  ['n1=./a=/b', 'n1', './a=/b'],
])('%j has the name %j and the directory %j', (text, node, root) => {
  expect(splitNodeValue(text)).toEqual({ node, root });
  expect(nodeValue({ node, root })).toBe(text);
});

test.each(['', 'n1', 'n1=', '=/data', '/mnt/a=b/log'])('%j names no node', (text) => {
  expect(splitNodeValue(text)).toBeNull();
  expect(rootOfNodeValue(text)).toBe(text);
});

test.each([
  ['dc=1', 'log', 'dc=1=./log'],
  ['n1', 'a=/b', 'n1=./a=/b'],
])('marks where the name %j ends and %j begins', (node, root, text) => {
  expect(nodeValue({ node, root })).toBe(text);
});

test('renames a node whose name has an equals sign', () => {
  expect(renameNodeValue('dc=1=/data', (node) => `new-${node}`)).toBe('new-dc=1=/data');
});
