import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { memorySource } from '../../src/format/scan/byte-source.js';
import { createKernel } from '../../src/format/kernel/create-kernel.js';
import type { Halt } from '../../src/format/scan/halt.js';
import { findFrames, sumFrames } from '../../src/format/scan/find-frames.js';
import { SidecarBuilder, verifySidecar } from '../../src/format/sidecar/sidecar.js';
import {
  actionFor,
  classifyTail,
  integrityVerdict,
  readTailShape,
} from '../../src/format/scan/tail.js';
import { runToEnd, walkSteps } from '../../src/format/scan/walk.js';
import { goldenCases, type ExpectedRecovery } from '../helpers/clusters/golden.js';

test('loads all 71 golden cases', () => {
  expect(goldenCases).toHaveLength(71);
});

describe.each(goldenCases)('$name', ({ logPath, baseOffset, sealed, expected }) => {
  const source = memorySource(readFileSync(logPath));
  const kernel = createKernel();
  const walk = (parse: boolean, sidecar?: SidecarBuilder) =>
    runToEnd(walkSteps(source, kernel, { baseOffset, parse, ...(sidecar && { sidecar }) }));

  const recovered = (preallocates: boolean) => {
    const { halt, validBytes, state } = walk(true);
    const shape = readTailShape(source, validBytes);
    const classification = classifyTail(halt, shape);
    const verdict = integrityVerdict({ halt, tail: shape, classification }, sealed, preallocates);
    return {
      records: state.records,
      valid_bytes: validBytes,
      next_offset: state.nextOffset,
      file_bytes: source.size,
      halt: halt satisfies Halt,
      classification,
      action: actionFor(classification, sealed),
      sealed,
      trailing_bytes: shape.trailingBytes,
      written_bytes: shape.writtenBytes,
      blank_tail_bytes: shape.blankTailBytes,
      zeros_start_inside_frame: shape.zerosStartInsideFrame,
      zeros_reach_the_end: shape.zerosReachTheEnd,
      integrity: verdict && {
        reason: verdict.reason,
        position: verdict.position,
        unreadable_bytes: verdict.unreadableBytes,
        sealed: verdict.sealed,
      },
    };
  };
  const scanned = (answer: ExpectedRecovery) => {
    const scan: Partial<ExpectedRecovery> = { ...answer };
    delete scan.prealloc_bytes;
    delete scan.index_entries;
    delete scan.after_bytes;
    delete scan.after_sha256;
    return scan;
  };

  test("matches the server's scan, tail shape, classification, action and verdict", () => {
    expect(recovered(false)).toEqual(scanned(expected.recover));
    expect(recovered(true)).toEqual(scanned(expected.recover_preallocated));
  });

  test('finds the valid frames after the corruption', () => {
    const { validBytes } = walk(true);
    const beyond = expected.recover.integrity
      ? runToEnd(sumFrames(findFrames(source, validBytes + 1), expected.recover.next_offset))
      : {
          frames: 0,
          newFrames: 0,
          bytes: 0,
          firstPosition: null,
          firstOffset: null,
          lastOffset: null,
        };
    expect({
      frames: beyond.frames,
      bytes: beyond.bytes,
      first_position: beyond.firstPosition,
      first_offset: beyond.firstOffset,
      last_offset: beyond.lastOffset,
    }).toEqual(expected.beyond);
    // No case repeats earlier offsets after the corruption.
    expect(beyond.newFrames).toBe(beyond.frames);
  });

  test("rebuilds the server's sidecar index byte for byte", () => {
    const builder = new SidecarBuilder(expected.index_interval);
    walk(true, builder);
    expect(Buffer.from(builder.bytes()).toString('hex')).toBe(expected.rebuilt_index_hex);
    expect(builder.entries).toBe(expected.recover.index_entries);
  });

  test("matches the server's verification result", () => {
    const { validBytes, state, halt } = walk(false);
    const tail = readTailShape(source, validBytes);
    const verdict = integrityVerdict(
      { halt, tail, classification: classifyTail(halt, tail) },
      sealed,
      false,
    );
    const sidecarPath = logPath.replace(/\.log$/, '.idx');
    const sidecar = existsSync(sidecarPath)
      ? verifySidecar(readFileSync(sidecarPath), source, validBytes)
      : null;
    if (verdict) {
      expect(expected.verify).toMatchObject({
        ok: false,
        reason: verdict.reason,
        position: verdict.position,
        unreadable_bytes: verdict.unreadableBytes,
      });
    } else if (sidecar?.status === 'bad') {
      expect(expected.verify).toMatchObject({
        ok: false,
        reason: 'bad_index',
        position: Number(sidecar.position),
        detail: sidecar.detail,
      });
    } else if (logPath.includes('/index-large-frame/')) {
      // Intentional difference: the server reads too few bytes to validate this index.
      expect(expected.verify.reason).toBe('bad_index');
      expect(sidecar?.status).toBe('ok');
    } else {
      expect(expected.verify).toEqual({ ok: true, records: state.records, bytes: validBytes });
    }
  });
});
