/* A volume is checked before the seal of its copy, so the error of a copy can lack what `authorize` has found. */
import { refusalOf } from '../../engine/cluster/cluster-files.js';
import type { Verdict } from '../../policy/metadata/authorize.js';
import type { CopyResult } from './copy-result.js';

const CAUSED_BY_RUNNING_NODE = ['EINUSE', 'EUNCHECKED', 'EOUTDATED'];

/** Completes the error of a copy whose seal is refused. The code of the error stays. */
export function withVerdict(result: CopyResult, verdict: Verdict | undefined): CopyResult {
  const { error } = result;
  if (verdict?.kind !== 'refused' || !error) return result;

  // An outdated batch is `EOUTDATED` too, and then the error already is the verdict.
  const isVerdict = error.code === refusalOf(verdict).code;
  if (isVerdict || !CAUSED_BY_RUNNING_NODE.includes(error.code)) return result;

  // Without this, the operator would stop a serving node, only to be refused again.
  const message = `${error.message}. A stop would not help, because the seal is refused too: ${verdict.message}`;
  return { ...result, error: { ...error, message } };
}
