import type { ExplanationGroup } from './explanation.js';

/** Tail classes and the actions that a restart takes on them. */
export const tails: ExplanationGroup = {
  title: 'The end of a file',
  terms: [
    {
      term: 'clean',
      summary: 'the file ends exactly after an intact record',
      what: 'Every byte belongs to an intact record. There is no tail.',
      node: 'A restart changes nothing. Before Malachi 0.28.3, a node with preallocation extends a file that is not sealed.',
      next: 'Nothing.',
    },
    {
      term: 'blank',
      aliases: ['blank tail', 'preallocation', 'prealloc'],
      summary: 'only zeros follow the last intact record',
      what:
        'With preallocation, a node extends each file before it writes. The unused space (zero ' +
        'bytes up to the end of the file) is a blank tail. This is not corruption.',
      node: 'A restart keeps the blank tail. Sealing or closing the file truncates it.',
      next:
        'Nothing while the segment is active. In a sealed segment, the tail counts as an ' +
        'overrun until the copy is settled.',
    },
    {
      term: 'beyond',
      aliases: ['after the corruption', 'recoverable'],
      summary: 'intact records after the first unreadable byte',
      what:
        'malachi searches past corruption for frames with valid lengths and checksums. If a ' +
        'node discards the tail, the frames with new offsets (new_frames) are lost. The other ' +
        'frames are old versions of earlier records and are safe to discard.',
      node: 'The node does not read past corruption.',
      next:
        'Run "malachi diagnose" on all volumes with --plan-out plan.json. To only export the records, run "malachi salvage FILE --out NEW.log". recover refuses to ' +
        'discard new records.',
    },
    {
      term: 'discard_tail',
      aliases: ['discarded'],
      summary: 'a restart discards the torn tail of an unsealed file',
      what:
        'The file is truncated after the last intact record. With preallocation, the tail is ' +
        'zeroed and the file keeps its size. The outcome of recover is "discarded".',
      next:
        'Check for later records first (see beyond). A node discards the tail permanently; ' +
        '"malachi recover" quarantines it, and refuses a tail that has intact records or a full-length frame.',
    },
    {
      term: 'preserve',
      aliases: ['damaged_tail', 'preserved'],
      summary: 'a restart leaves rot, and any corruption in a sealed file, unchanged',
      what:
        'If the corruption is in the current file, appends fail with damaged_tail because they ' +
        'would overwrite it.',
      next:
        'Repair the copy from another replica. Until then, the segment accepts no writes on ' +
        'this node.',
    },
    {
      term: 'extended',
      summary: 'before Malachi 0.28.3, a restart pads a file to the preallocation size',
      what: 'The node appends zeros after the records. recover does the same with --prealloc-bytes, unless --release or the log directory shows a later release.',
    },
  ],
};

export const halts: ExplanationGroup = {
  title: 'Why reading stopped',
  terms: [
    {
      term: 'eof',
      summary: 'the scan reached the end of the file',
      what: 'The file is clean if it ends at a frame boundary. Otherwise it is torn, or since 0.30 rot if only the length of the frame is wrong (see bad_length).',
    },
    {
      term: 'incomplete',
      summary: 'the file ends inside a record',
      what:
        "The record's length exceeds the rest of the file. The cause is a torn write or a " +
        'corrupt length field, in which case intact records may follow (see beyond). For the ' +
        'repair outcome, see incomplete copy.',
    },
    {
      term: 'bad_magic',
      summary: 'no valid frame header at the expected position',
      what:
        'A record starts with the bytes 4d 51 and a length of at least 29. Either this header ' +
        'is corrupt, the previous length is corrupt, or a zeroed page is followed by data.',
    },
    {
      term: 'bad_crc',
      aliases: ['checksum'],
      summary: "a record's checksum does not match",
      what:
        'The payload is corrupt or was only partly written into preallocated space. The ' +
        'checksum covers the payload but not the length.',
    },
    {
      term: 'bad_payload',
      summary: 'a record has a valid checksum but inconsistent lengths',
      what:
        'The key, the value or a header extends past the record. The record was written that ' +
        'way.',
    },
    {
      term: 'bad_offset',
      summary: 'an intact frame has an unexpected offset',
      what:
        'Nodes since 0.26 treat this as corruption. No checksum covers the offset of a batch, ' +
        'so the cause may be rot.',
    },
    {
      term: 'bad_length',
      aliases: ['batch_too_large'],
      summary: 'a frame has an invalid length',
      what:
        'The lengths of a batch are inconsistent or exceed the maximum, or its record count is zero. ' +
        'Since 0.30, a node also reports a frame whose length passes the end of the file although its checksum proves it complete.',
    },
    {
      term: 'unknown_version',
      aliases: ['bad_attributes', 'unknown_codec'],
      summary: 'an intact batch that nodes up to 0.30 cannot read',
      what:
        'The version, attributes or codec are unknown, although the checksum is valid. ' +
        'A later server release wrote the batch, so upgrade malachi (see ENEWER).',
    },
    {
      term: 'batch',
      aliases: ['batches', 'logical_bytes'],
      summary: 'the copies that one run settles; on disk, one frame for many records',
      what:
        'plan-overrun and settle handle up to --batch-size copies per run. Unrelated to that, ' +
        'nodes since 0.26 can store records in batches, compressed or not. Healthy copies can ' +
        'differ in batch boundaries and file sizes, so malachi compares records and logical ' +
        'bytes (the size with one frame per record).',
    },
    {
      term: 'other_rules',
      aliases: ['rules', 'release', 'older', 'newer', '0.30'],
      summary: 'another Malachi release would recover the file differently',
      what:
        'Since 0.26 (newer), a node rejects a record with an unexpected offset, and counts a record that does not ' +
        'parse. Since 0.30, it keeps most corrupt frames that look like a torn write, and recognizes a torn frame of any size. ' +
        'malachi applies the newest release that malachi.format, a manifest or the Raft state proves. The node may have been upgraded or ' +
        'rolled back since it wrote them.',
      next: 'Specify the server version with --release or in the cluster file.',
    },
    {
      term: 'not_above_last',
      aliases: ['stale frame'],
      summary: 'salvage skipped a record whose offset repeats or decreases',
      what:
        'The record is probably left over from an earlier write. Salvage keeps the longest ' +
        'sequence of ascending offsets.',
      next: 'Review the record with dump. To include it, see "malachi salvage --help".',
    },
    {
      term: 'not_below_next',
      summary: 'salvage skipped a record whose offset is too high for its position',
      what:
        "The frame may be embedded in a corrupt record's value. Salvage keeps the longest " +
        'sequence of ascending offsets, and keeping this record would exclude more records.',
      next: 'Review the record with dump. To include it, see "malachi salvage --help".',
    },
    {
      term: 'inside_damaged_record',
      summary: 'salvage skipped a frame found inside a corrupt record',
      what:
        "The frame may be part of the corrupt record's value, which can contain arbitrary " +
        'bytes.',
      next: 'Review the record with dump. To include it, see "malachi salvage --help".',
    },
  ],
};
