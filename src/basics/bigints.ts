export const MAX_U64 = 0xffff_ffff_ffff_ffffn;

export function larger(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}

export function smaller(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

export function compareBigints(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

export function differInOneBit(a: bigint, b: bigint): boolean {
  const bits = a ^ b;
  return bits > 0n && (bits & (bits - 1n)) === 0n;
}
