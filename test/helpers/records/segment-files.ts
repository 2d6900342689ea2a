import { basename, dirname } from 'node:path';
import { segmentFiles, type SegmentFiles } from '../../../src/store/segment-files.js';

/** The paths of an existing log file and its companion files. */
export function segmentFilesOf(logPath: string): SegmentFiles {
  return segmentFiles(dirname(logPath), BigInt(basename(logPath, '.log')));
}
