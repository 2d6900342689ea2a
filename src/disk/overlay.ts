import type { Disk } from './disk.js';

/** Returns a disk with some methods overridden. */
export function overlay(disk: Disk, methods: Partial<Disk>): Disk {
  return new Proxy(disk, {
    get: (_, name) => {
      const method: unknown = Reflect.get(Object.hasOwn(methods, name) ? methods : disk, name);
      // Bind to the original object, because methods may use its private fields.
      return typeof method === 'function' ? (method.bind(disk) as unknown) : method;
    },
  });
}
