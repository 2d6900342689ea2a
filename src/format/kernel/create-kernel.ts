import { WINDOW_BYTES, type FrameKernel } from './frame-kernel.js';
import { createPlainKernel } from './plain-kernel.js';
import { createWasmKernel } from './wasm-kernel.js';

/** The fastest kernel that this platform can start. */
export function createKernel(windowBytes = WINDOW_BYTES): FrameKernel {
  return createWasmKernel(windowBytes) ?? createPlainKernel(windowBytes);
}
