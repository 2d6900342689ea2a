import { existsSync } from 'node:fs';
import { TestRunner } from 'vitest';

export const isLinux = process.platform === 'linux' && existsSync('/proc/self/fd');

/**
 * Skips the current test on other systems.
 *
 * @param feature the behavior of Linux that the test is about.
 */
export function requireLinux(feature: string): void {
  TestRunner.getCurrentTest()?.context.skip(!isLinux, `only Linux has ${feature}`);
}

export const OPEN_FILES = 'the open files of other processes in /proc';
