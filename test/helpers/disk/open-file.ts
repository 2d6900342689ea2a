import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { withoutProcesses } from './quiet-disk.js';

/** A disk on which a process in another PID namespace has one file open for writing. */
export function withOpenFile(open: string): Disk {
  return overlay(withoutProcesses(nodeDisk), {
    whoHolds: (paths) => (paths.includes(open) ? { kind: 'held', path: open } : { kind: 'free' }),
    readLink: (path) => (path.endsWith('ns/pid') ? 'pid:[1]' : nodeDisk.readLink(path)),
  });
}
