import { WINDOW_BYTES, type FrameKernel } from './frame-kernel.js';
import { createPlainKernel } from './plain-kernel.js';
import { createWasmKernel } from './wasm-kernel.js';

/** Returns the WebAssembly kernel if available, otherwise the JavaScript kernel. */
export function createKernel(windowBytes = WINDOW_BYTES): FrameKernel {
  return createWasmKernel(windowBytes) ?? createPlainKernel(windowBytes);
}
