import { createServer as createHttpServer } from 'node:http';
import { Socket, connect, createServer, type AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeNetwork } from '../../src/network/node-network.js';
import { startFakeNode, send } from '../helpers/network/played-node.js';
import { trustFakeNodes } from '../helpers/network/taking.js';

const network = nodeNetwork({ idleMs: 5000, totalMs: 10_000 });
const impatient = nodeNetwork({ idleMs: 150, totalMs: 400 });
const plain = { headers: {}, maxBytes: 1000 };

test('opens a new connection per request, because nodes close them without notice', async () => {
  const node = await startFakeNode();
  for (let n = 0; n < 3; n++) {
    const { status, address } = await network.send({ ...plain, url: `${node.url}/ready` });
    expect([status, address]).toEqual([200, '127.0.0.1']);
  }
});

test('returns a redirect without following it', async () => {
  const node = await startFakeNode();
  node.release = '0.28.4';
  const { status, headers } = await network.send({ ...plain, url: `${node.url}/logout` });
  expect([status, headers['location'], node.requests]).toEqual([302, '/login', ['GET /logout']]);
});

test('connects to a pinned address without a DNS lookup', async () => {
  const node = await startFakeNode();
  // Names under .invalid never resolve, so a lookup would fail.
  const url = node.url.replace('127.0.0.1', 'n1.invalid');
  const { status } = await network.send({ ...plain, url: `${url}/ready`, address: '127.0.0.1' });
  expect(status).toBe(200);
});

test('times out on a silent node and on an endless response', async () => {
  const node = await startFakeNode();
  node.interfere = () => true;
  const asked = impatient.send({ ...plain, url: node.url });
  await expect(asked).rejects.toMatchObject({ code: 'ESILENT', exitCode: 3 });
  node.interfere = (_, response) => {
    const dripping = setInterval(() => response.write(' '), 50);
    response.on('close', () => clearInterval(dripping));
    return true;
  };
  await expect(impatient.send({ ...plain, url: node.url })).rejects.toMatchObject({
    code: 'ESILENT',
  });
});

test('rejects an oversized response', async () => {
  const node = await startFakeNode();
  node.interfere = (_, response) => {
    send(response, 200, 'x'.repeat(1001));
    return true;
  };
  await expect(network.send({ ...plain, url: node.url })).rejects.toMatchObject({ code: 'EFBIG' });
});

test('reports a connection closed before or during the response', async () => {
  const node = await startFakeNode();
  for (const start of [null, 'HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{"topics"']) {
    node.interfere = (_, response) => {
      if (start === null) response.socket?.destroy();
      else response.socket?.end(start);
      return true;
    };
    await expect(network.send({ ...plain, url: node.url })).rejects.toMatchObject({
      code: 'ECONNRESET',
    });
  }
});

test('explains refused connections and protocol mismatches', async () => {
  const node = await startFakeNode();
  const { hostname, port } = new URL(node.url);
  // Reserve a port with a client socket so that nothing can listen on it.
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
    /does not speak HTTP: check that this is the dashboard port/,
  );
});

test('reports a proxy that answers a TLS handshake in plain HTTP', async () => {
  const proxy = createHttpServer();
  onTestFinished(() => void proxy.close());
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  const url = `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await expect(network.send({ ...plain, url })).rejects.toThrow(/speaks plain HTTP, not TLS/);
});

test('tells an untrusted certificate from one that names another host', async () => {
  const node = await startFakeNode();
  node.hasTls = true;
  const url = `${node.url.replace('127.0.0.1', 'n1.invalid')}/ready`;
  const misnamed = () => network.send({ ...plain, url, address: '127.0.0.1' });
  await expect(misnamed()).rejects.toThrow(/not trusted: set NODE_EXTRA_CA_CERTS/);
  trustFakeNodes();
  await expect(misnamed()).rejects.toThrow(/does not name this host.*IP Address:127\.0\.0\.1/);
  expect(await network.send({ ...plain, url: `${node.url}/ready` })).toMatchObject({ status: 200 });
});

test('explains the unnamed error that Node reports for a weak certificate', async () => {
  const node = await startFakeNode();
  const weak = Object.assign(new Error('CA certificate key too weak'), { code: 'UNSPECIFIED' });
  const refusal = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
    return this.destroy(weak);
  });
  onTestFinished(() => refusal.mockRestore());
  await expect(network.send({ ...plain, url: node.url })).rejects.toThrow(
    'the TLS certificate must be replaced: CA certificate key too weak',
  );
});
