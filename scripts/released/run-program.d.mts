export declare function runProgram(
  text: string,
  checkout?: string,
  prepare?: (directory: string) => void,
): string;
