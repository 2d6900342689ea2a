export declare function planPackages(
  architectures: readonly string[],
  has: (program: string) => boolean,
  machine?: { readonly platform: string; readonly arch: string },
): {
  native: string;
  packages: { kind: string; architecture: string; missing: string[] }[];
};
