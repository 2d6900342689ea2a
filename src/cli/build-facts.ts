import type { Disk } from '../disk/disk.js';
import { isExecutable } from '../executable.js';
import { addonCrc32 } from '../format/frame/crc32.js';
import { WINDOW_BYTES } from '../format/kernel/frame-kernel.js';
import { createWasmKernel } from '../format/kernel/wasm-kernel.js';
import { buildCommit, packageVersion } from '../disk/package-files.js';

/** Details for bug reports: version, commit, runtime and checksum implementations. */
export function buildFacts(disk: Disk): string {
  const form = isExecutable ? 'single executable' : 'from files';
  const kernel = createWasmKernel(WINDOW_BYTES) ? 'WebAssembly' : 'JavaScript';
  const long = addonCrc32() ? '@node-rs/crc32' : 'zlib';
  const { version, versions, platform, arch } = process;
  return [
    `malachi    ${packageVersion(disk)}`,
    `build      ${buildCommit(disk) ?? 'commit unknown'}, ${form}`,
    `runtime    Node ${version}, V8 ${versions.v8}, ${platform} ${arch}`,
    `checksums  ${kernel} for records, ${long} for long ones`,
    '',
  ].join('\n');
}
