import { expect, test } from 'vitest';
import { metadataStateIn } from '../../src/control-plane/node-api/serving.js';
import { recordedHttp } from '../helpers/network/recordings.js';

const event = (...failing: string[]) => `data: ${JSON.stringify({ serving: { failing } })}\n\n`;

test.each([
  ['a real node of the majority', recordedHttp('0.30.0', 'majority-api-stream').body, 'current'],
  ['a real node that is cut off', recordedHttp('0.30.0', 'cut-api-stream').body, 'isolated'],
  ['a node whose peer is down', event('replica_floor', 'active_segments'), 'current'],
  ['a node that has not read its metadata', event('metadata_read', 'control_plane'), 'unread'],
  ['a heartbeat before the verdict', `:\n\ndata: ?\n\n${event('control_plane')}`, 'isolated'],
  ['lines that end with CRLF', event().replaceAll('\n', '\r\n'), 'current'],
  ['a node without a verdict', 'data: {"serving":null}\n\n', null],
  ['a topic named serving', 'data: {"topics":[{"serving":{"failing":[]}}]}\n\n', null],
  ['an incomplete line', event().trimEnd(), null],
])('reads the events of %s', (_, events, state) => {
  expect(metadataStateIn(Buffer.from(events))).toBe(state);
});
