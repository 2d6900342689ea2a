import { expect, test } from 'vitest';
import { compileKernel } from '../../../scripts/compile-kernel.mjs';
import { FRAME_KERNEL_WASM } from '../../../src/format/kernel/frame-kernel-wasm.js';

test('the embedded WebAssembly kernel matches its compiled source', async () => {
  expect(FRAME_KERNEL_WASM).toBe(Buffer.from(await compileKernel()).toString('base64'));
});
