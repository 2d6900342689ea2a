export interface Answered {
  readonly line: string;
  readonly exit: number;
  readonly keys: readonly string[];
}
type Run = (words: string[], cwd: string) => { readonly status: number; readonly stdout: string };
export declare function runLines(text: string, run: Run): Answered[];
export declare function optionsOf(run: Run): Readonly<Record<string, readonly string[]>>;
export function unpack(archive: string, directory: string): void;
