import { readFileSync } from 'node:fs';
import type * as nodeModule from 'node:module';
import { crc32 as zlibCrc32 } from 'node:zlib';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { goldenCases } from '../../helpers/clusters/golden.js';

afterEach(() => {
  vi.unstubAllGlobals();
  vi.doUnmock('node:module');
});

/** Reloads the modules so that they detect the mocked platform, then scans the golden files. */
async function scans() {
  vi.resetModules();
  const { memorySource } = await import('../../../src/format/scan/byte-source.js');
  const { crc32 } = await import('../../../src/format/frame/crc32.js');
  const { createKernel } = await import('../../../src/format/kernel/create-kernel.js');
  const { createWasmKernel } = await import('../../../src/format/kernel/wasm-kernel.js');
  const { runToEnd, walkSteps } = await import('../../../src/format/scan/walk.js');
  const kernel = createKernel();
  const results = goldenCases.map(({ logPath, baseOffset }) => {
    const source = memorySource(readFileSync(logPath));
    const { halt, validBytes, state } = runToEnd(
      walkSteps(source, kernel, { baseOffset, parse: true }),
    );
    return { halt, validBytes, records: state.records };
  });
  return {
    results,
    hasWasm: createWasmKernel(64) !== null,
    digits: crc32(Buffer.from('6789'), crc32(Buffer.from('12345'))),
  };
}

const expected = goldenCases.map(({ expected: { recover } }) => ({
  halt: recover.halt,
  validBytes: recover.valid_bytes,
  records: recover.records,
}));

test.each([{ wasm: true }, { wasm: false }])(
  "matches the server's results with %o",
  async ({ wasm }) => {
    if (!wasm) vi.stubGlobal('WebAssembly', undefined);
    expect(await scans()).toEqual({
      results: expected,
      hasWasm: wasm,
      digits: 0xcbf43926,
    });
  },
);

describe('the native CRC addon', () => {
  const digits = Buffer.from('123456789');
  const long = Buffer.alloc(5000, digits);

  /** Loads the CRC module with a mock addon. `null` simulates a missing package. */
  async function withAddon(found: object | null) {
    vi.resetModules();
    const { createRequire } = await vi.importActual<typeof nodeModule>('node:module');
    vi.doMock('node:module', () => ({
      createRequire: (from: string) => (name: string) => {
        if (name !== '@node-rs/crc32') return createRequire(from)(name) as unknown;
        if (!found) throw new Error('Cannot find module');
        return found;
      },
    }));
    return import('../../../src/format/frame/crc32.js');
  }

  test.each([
    ['is not installed', null],
    ['does not export crc32', {}],
    ['returns wrong checksums', { crc32: () => 1 }],
    ['ignores the seed', { crc32: (bytes: Buffer) => zlibCrc32(bytes) }],
  ])('is not used if it %s', async (_, found) => {
    const { addonCrc32, crc32 } = await withAddon(found);
    expect(addonCrc32()).toBeNull();
    expect([crc32(digits), crc32(long, 7)]).toEqual([0xcbf43926, zlibCrc32(long, 7)]);
  });

  test('is used only for large buffers', async () => {
    const addon = vi.fn((bytes: Uint8Array, seed: number) => zlibCrc32(bytes, seed));
    const { crc32 } = await withAddon({ crc32: addon });
    expect(crc32(long, 7)).toBe(zlibCrc32(long, 7));
    addon.mockClear();
    expect([crc32(digits), crc32(long)]).toEqual([0xcbf43926, zlibCrc32(long)]);
    expect(addon.mock.calls).toEqual([[long, 0]]);
  });
});
