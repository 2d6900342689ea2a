import type { Disk } from '../../../src/disk/disk.js';

/** Hides all processes, to speed up tests that run the in-use check thousands of times. */
export function withoutProcesses(disk: Disk): Disk {
  return new Proxy(disk, {
    get: (target, key: keyof Disk) => {
      if (key === 'readDirectory') {
        return (path: string) => (path === '/proc' ? [] : target.readDirectory(path));
      }
      if (key === 'whoHolds') return () => ({ kind: 'free' });
      return Reflect.get(target, key)?.bind(target) as unknown;
    },
  });
}
