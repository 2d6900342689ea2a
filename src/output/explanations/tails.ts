import type { ExplanationGroup } from './explanation.js';

/** What stands behind the last good record of a file, and what a restart makes of it. */
export const tails: ExplanationGroup = {
  title: 'The end of a file',
  terms: [
    {
      term: 'clean',
      summary: 'the last good record ends where the file does',
      what: 'Every byte of the file belongs to a good record. There is no tail.',
      node: 'A restart changes nothing. With preallocation it extends a file that is not sealed.',
      next: 'Nothing.',
    },
    {
      term: 'blank',
      aliases: ['blank tail', 'preallocation', 'prealloc'],
      summary: 'nothing but zeros behind the last good record',
      what:
        'A node that preallocates makes a new file in full size and writes over the zeros. What it has not ' +
        'written yet is a blank tail: two zero bytes or more, up to the end of the file. It is no damage.',
      node: 'A restart keeps it. Sealing or closing the file cuts it off.',
      next:
        'Nothing, while the segment is active. On a sealed segment the copy counts as larger than recorded ' +
        'until it is settled: see surplus.',
    },
    {
      term: 'beyond',
      aliases: ['recoverable'],
      summary: 'whole records behind the first unreadable byte',
      what:
        'The toolkit looks on behind the damage, byte by byte, for records whose lengths and checksum hold. A ' +
        'node does not. Where a node would discard the tail, those that are new (new_frames) are what a restart ' +
        'loses. The others have an offset below the next one: old versions of records that the file holds in ' +
        'front of the damage, which is no loss.',
      node: 'It does not look there.',
      next: '"malachi salvage FILE --out NEW.log" copies them. recover refuses to discard new ones.',
    },
    {
      term: 'discard_tail',
      aliases: ['discarded'],
      summary: 'what a restart does to a torn file that is not sealed',
      what:
        'The file is cut to its good records; with preallocation the written part of the tail is overwritten ' +
        'with zeros and the file keeps its size.',
      next: 'Look at beyond first: a discarded tail is gone. "malachi recover" keeps it in a quarantine.',
    },
    {
      term: 'preserve',
      aliases: ['damaged_tail', 'preserved'],
      summary: 'what a restart does to rot, and to any damage of a sealed file',
      what:
        'No byte is changed. On the file that is written to, an append is then refused with damaged_tail, ' +
        'because the damage stands where the next record would go.',
      next: 'Have the copy filled from another one; the segment takes no writes on this node until then.',
    },
    {
      term: 'extended',
      summary: 'what a restart with preallocation does to a file that is small',
      what:
        'Zeros are put behind the records, up to the preallocation size. recover does it with ' +
        '--prealloc-bytes, as the node would.',
    },
  ],
};

/** Why reading stopped. */
export const halts: ExplanationGroup = {
  title: 'Why reading stopped',
  terms: [
    {
      term: 'eof',
      summary: 'the file ended, behind a record or inside one',
      what: 'At the end of a record the file is clean; inside a record it is torn.',
    },
    {
      term: 'incomplete',
      summary: 'the file ends inside a record',
      what:
        'The record claims more bytes than the file holds. That is a torn write, or a length field that rotted ' +
        'upwards: then whole records stand behind it (see beyond). Of a whole copy, repair says incomplete where a record ' +
        'of it is whole nowhere: see incomplete copy.',
    },
    {
      term: 'bad_magic',
      summary: 'no record starts where one should',
      what:
        'A record starts with the bytes 4d 51 and a length of 29 or more. Here are others: the start of a record ' +
        'rotted, a length did and led to a wrong place, or a page of zeros has data behind it.',
    },
    {
      term: 'bad_crc',
      summary: "a record's checksum does not hold",
      what:
        'Its payload changed after it was written, or was not written to its end in preallocated space. The ' +
        'checksum covers the payload alone, not the length.',
    },
    {
      term: 'bad_payload',
      summary: 'a checksum holds, and the lengths inside the record do not fit',
      what:
        'The key, the value or a header would run past the record. Such bytes were written that way; they did ' +
        'not rot.',
    },
    {
      term: 'bad_offset',
      summary: 'a whole frame carries another offset than the one that is due',
      what: 'Nodes since 0.26 take that for damage. No checksum covers the offset of a batch, so it may have rotted.',
    },
    {
      term: 'bad_length',
      aliases: ['batch_too_large'],
      summary: 'the lengths in the front of a batch cannot be right',
      what: 'They deny each other, claim more than any batch has, or it counts no record.',
    },
    {
      term: 'unknown_version',
      aliases: ['bad_attributes', 'unknown_codec'],
      summary: 'a whole batch of a kind that nodes up to 0.28 do not read',
      what: 'Its version, attributes or codec are unknown. If a later release wrote it, this toolkit is too old for the file.',
    },
    {
      term: 'batch',
      aliases: ['batches', 'logical_bytes'],
      summary: 'one frame for many records, compressed or not',
      what:
        'Nodes since 0.26 can store a segment so. Healthy copies may have other batches and sizes: what counts is their records, ' +
        'and the logical bytes that these would take with a frame each.',
    },
    {
      term: 'other_rules',
      aliases: ['rules', 'release', 'older', 'newer'],
      summary: 'what nodes before, or since, 0.26 make of the same file',
      what:
        'Newer nodes refuse a record at another offset than its place has, count one that does not parse, and read a tail of ' +
        'less than a header otherwise. A log root of format 2, or with a manifest, has such a node.',
      next: 'Say which release runs with --release, or in the cluster file.',
    },
    {
      term: 'not_above_last',
      aliases: ['stale frame'],
      summary: 'a record that salvage leaves out: its offset is not above the one before',
      what:
        'It repeats an offset, or goes back: most likely the remains of an earlier write. Salvage keeps the ' +
        'longest run of records whose offsets ascend.',
      next: 'Look at it with dump. "malachi salvage --help" tells how to keep such records.',
    },
    {
      term: 'not_below_next',
      summary: 'a record that salvage leaves out: its offset is too high for the ones behind it',
      what:
        'With it, more records would have to be left out. It may be a part of a value whose own record is ' +
        'damaged. Salvage keeps the longest run of records whose offsets ascend.',
      next: 'Look at it with dump. "malachi salvage --help" tells how to keep such records.',
    },
    {
      term: 'inside_damaged_record',
      summary: 'a record that salvage leaves out: it lies in the bytes of a damaged one',
      what: "It may be a part of the damaged record's value, which can hold anything.",
      next: 'Look at it with dump. "malachi salvage --help" tells how to keep such records.',
    },
  ],
};
