import type { Disk } from './disk.js';

/** A disk with some methods in the place of its own. */
export function overlay(disk: Disk, methods: Partial<Disk>): Disk {
  return new Proxy(disk, {
    get: (_, name) => {
      const method: unknown = Reflect.get(Object.hasOwn(methods, name) ? methods : disk, name);
      // A method may use what is private to its object.
      return typeof method === 'function' ? (method.bind(disk) as unknown) : method;
    },
  });
}
