/** The subset of the WebAssembly API used here. TypeScript declares it only for browsers. */
declare namespace WebAssembly {
  class Memory {
    /** @param descriptor size in pages of 64 KiB. */
    constructor(descriptor: { initial: number });
    readonly buffer: ArrayBuffer;
    /** Adds pages and replaces `buffer`. */
    grow(pages: number): number;
  }

  class Module {
    constructor(bytes: Uint8Array);
  }

  class Instance {
    constructor(module: Module, imports: Record<string, Record<string, unknown>>);
    readonly exports: Record<string, unknown>;
  }

  class Global {
    value: number;
  }
}
