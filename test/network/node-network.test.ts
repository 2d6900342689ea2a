import { connect, createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { nodeNetwork } from '../../src/network/node-network.js';
import { playNode, send } from '../helpers/network/played-node.js';

const network = nodeNetwork({ idleMs: 5000, totalMs: 10_000 });
const impatient = nodeNetwork({ idleMs: 150, totalMs: 400 });
const plain = { headers: {}, maxBytes: 1000 };

test('each request has a connection of its own, for the node closes it without a word', async () => {
  const node = await playNode();
  for (let n = 0; n < 3; n++) {
    const { status, address } = await network.send({ ...plain, url: `${node.url}/ready` });
    expect([status, address]).toEqual([200, '127.0.0.1']);
  }
});

test('a redirect is an answer, and is not followed', async () => {
  const node = await playNode();
  const { status, headers } = await network.send({ ...plain, url: `${node.url}/logout` });
  expect([status, headers['location'], node.requests]).toEqual([302, '/login', ['GET /logout']]);
});

test('a name leads where it led before', async () => {
  const node = await playNode();
  // No name of this domain is ever known: to look it up would fail.
  const url = node.url.replace('127.0.0.1', 'n1.invalid');
  const { status } = await network.send({ ...plain, url: `${url}/ready`, address: '127.0.0.1' });
  expect(status).toBe(200);
});

test('a node that takes the request and stays silent, or drips for ever, is given up', async () => {
  const node = await playNode();
  node.interfere = () => true;
  const asked = impatient.send({ ...plain, url: node.url });
  await expect(asked).rejects.toMatchObject({ code: 'ESILENT', exitCode: 3 });
  node.interfere = (_, answer) => {
    const dripping = setInterval(() => answer.write(' '), 50);
    answer.on('close', () => clearInterval(dripping));
    return true;
  };
  await expect(impatient.send({ ...plain, url: node.url })).rejects.toMatchObject({
    code: 'ESILENT',
  });
});

test('of an answer that is too large nothing is taken', async () => {
  const node = await playNode();
  node.interfere = (_, answer) => {
    send(answer, 200, 'x'.repeat(1001));
    return true;
  };
  await expect(network.send({ ...plain, url: node.url })).rejects.toMatchObject({ code: 'EFBIG' });
});

test('a connection that is closed without an answer, or within one', async () => {
  const node = await playNode();
  for (const start of [null, 'HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{"topics"']) {
    node.interfere = (_, answer) => {
      if (start === null) answer.socket?.destroy();
      else answer.socket?.end(start);
      return true;
    };
    await expect(network.send({ ...plain, url: node.url })).rejects.toMatchObject({
      code: 'ECONNRESET',
    });
  }
});

test('nothing listens, or something that speaks no HTTP', async () => {
  const node = await playNode();
  const { hostname, port } = new URL(node.url);
  // A port that this test holds, and on which nobody can listen.
  const held = connect(Number(port), hostname);
  onTestFinished(() => void held.destroy());
  await new Promise((resolve) => held.once('connect', resolve));
  const closed = network.send({ ...plain, url: `http://127.0.0.1:${held.localPort}/ready` });
  await expect(closed).rejects.toMatchObject({
    code: 'ECONNREFUSED',
    message: expect.stringContaining('connection refused') as string,
  });
  const other = createServer((socket) => socket.end('220 mail.example ESMTP\r\n'));
  onTestFinished(() => void other.close());
  await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
  await expect(network.send({ ...plain, url })).rejects.toThrow(
    /protocol error: check whether the URL should use http or https/,
  );
  await expect(
    network.send({ ...plain, url: node.url.replace('http:', 'https:') }),
  ).rejects.toThrow(/protocol error: check whether the URL should use http or https/);
});
