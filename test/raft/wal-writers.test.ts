import { describe, expect, test } from 'vitest';
import { salvageWal } from '../../src/format/raft/salvage-wal.js';
import { MemberUids, WalWriters } from '../../src/format/raft/wal-writers.js';
import { memorySource } from '../../src/format/scan/byte-source.js';
import { command, walRecords } from '../helpers/raft/encoder.js';
import { select } from '../helpers/selection.js';

const UIDS = ['ELIXIRXBI2EBZO8G23', 'ELIXIRET8XW7THNNQP', 'MALACHM6O91R35A05P', 'LOGEZWG4YREL19D'];

test.each<[string, string[], string, string | undefined]>([
  ['an intact uid', UIDS, 'MALACHM6O91R35A05P..', 'MALACHM6O91R35A05P'],
  ['one wrong byte', UIDS, '\0ALACHM6O91R35A05P', 'MALACHM6O91R35A05P'],
  ['two wrong bytes', UIDS, '?ALACHM6O91R35A05?', undefined],
  ['a truncated uid', UIDS, 'MALACHM6O91R35A05', undefined],
  ['the shortest random uid', ['ABCDEFGHIJKL'], 'ABCDEFGHIJK?', 'ABCDEFGHIJKL'],
  ['a shorter uid', ['ABCDEFGHIJK'], 'ABCDEFGHIJ?', undefined],
  ['two near matches', ['ABCDEFGHIJK1', 'ABCDEFGHIJK2'], 'ABCDEFGHIJK3', undefined],
  ['a near and an exact match', ['ABCDEFGHIJK1', 'ABCDEFGHIJK2'], 'ABCDEFGHIJK2', 'ABCDEFGHIJK2'],
])('finds the member, if any, for %s', (_, uids, text, expected) => {
  expect(new MemberUids(uids).startingAt(Buffer.from(`..${text}`), 2)?.toString()).toBe(expected);
});

test.each([
  ['five wrong bytes', 'MALACH?????R35A05P', 'MALACHM6O91R35A05P'],
  ['six wrong bytes', 'MALACH??????35A05P', undefined],
  ['another length', 'MALACHM6O91R35A05PX', undefined],
  ['the uid of a deleted member', 'MALACHA4XIF3MI59MV', undefined],
])('finds the member, if any, whose uid resembles one with %s', (_, uid, expected) => {
  expect(new MemberUids(UIDS).resembling(Buffer.from(uid))?.toString()).toBe(expected);
});

// `b1` is a first record of b that states the number 1, and `!` is corruption. The result lists the writers 0 to 3.
test.each([
  ['intact records', 'a0 b1 c2', 'abc-'],
  ["an earlier member's number", 'a0 b1 c0', 'abc-'],
  ["a later member's number", 'a2 b1 c2', 'abc-'],
  ['a hidden first record', 'a0 ! c2 d3', 'a-cd'],
  ['corruption that hides nothing', 'a0 ! b1 c9', 'abc-'],
  ['a confirmed number after corruption', 'a0 b1 ! c1', 'ab--'],
  ['a number that is stated twice', 'a0 ! c3 d3', 'a---'],
  ['a number that the count confirms for another member', 'a0 ! b2 c2', 'a-c-'],
  ['zeros that end after a number', '! c0 d3', '---d'],
])('numbers the writers of a file with %s', (_, records, expected) => {
  const writers = new WalWriters(4);
  for (const record of records.split(' '))
    if (record === '!') writers.skipCorruption();
    else writers.declare(record.charAt(0), Number(record.charAt(1)));

  expect([0, 1, 2, 3].map((writer) => writers.uidOf(writer) ?? '-').join('')).toBe(expected);
});

/** The members take turns, with equal indexes and terms, so that only the writer tells their entries apart. */
const RECORDS = UIDS.map((uid, writer) =>
  walRecords(
    uid,
    writer,
    [1, 2, 3].map((index) => [index, 1, command(`of_${writer}`)]),
  ),
);
const INTACT = [0, 1, 2].flatMap((turn) => RECORDS.map((own) => own[turn] as Buffer));

/** What each member receives, such as `!23` for a hole and two entries. Fails on another member's entry. */
function eventsOf(records: readonly Buffer[], uids = UIDS): string[] {
  const events = uids.map(() => '');
  const sinks = uids.map((uid, at) => {
    const entry = (index: number, _term: number, bytes: Buffer): void => {
      expect(bytes.includes(`of_${UIDS.indexOf(uid)}`)).toBe(true);
      events[at] += String(index);
    };
    return [uid, { entry, hole: () => void (events[at] += '!') }] as const;
  });

  salvageWal(memorySource(Buffer.concat([Buffer.from('RAWA\x01'), ...records])), new Map(sinks));
  return events.map((text) => text.replace(/!+/g, '!'));
}

const entriesOf = (records: readonly Buffer[]): string[] =>
  eventsOf(records).map((text) => text.replaceAll('!', ''));

type Change = readonly [record: number, position: number, mask: number];

function corrupted(...changes: Change[]): Buffer[] {
  const records = INTACT.map((record) => Buffer.from(record));
  for (const [at, position, mask] of changes) {
    const record = records[at] as Buffer;
    record.writeUInt8(record.readUInt8(position) ^ mask, position);
  }
  return records;
}

/** The position of the checksum in a member's first record. */
const bodyOf = (member: number): number => 5 + String(UIDS[member]).length;

describe('one bad byte in a first record', () => {
  const masks = select(
    Array.from({ length: 255 }, (_, at) => at + 1),
    (mask) => [1, 2, 3, 0x40, 0x45, 0xff].includes(mask),
  );

  test.each([0, 1, 2, 3])('of member %i costs at most that entry', (member) => {
    for (let position = 0; position < Number(INTACT[member]?.length); position++) {
      const expected = ['123', '123', '123', '123'];
      if (position >= bodyOf(member)) expected[member] = '23';

      for (const mask of masks) {
        const records = corrupted([member, position, mask]);
        expect(entriesOf(records), `byte ${position} ^ ${mask}`).toEqual(expected);
      }
    }
  });

  test.each([
    ['flags', 0, 0x40],
    ['number', 2, 3],
    ['uid length', 4, 1],
    ['uid', 12, 1],
  ])('marks only its member as damaged if the byte is in the %s', (_, position, mask) => {
    expect(eventsOf(corrupted([2, position, mask]))).toEqual(['123', '123', '!123', '123']);
  });
});

describe('several corrupt first records', () => {
  test('in a row keep all later records', () => {
    const changes = UIDS.map((_, member): Change => [member, bodyOf(member) + 30, 1]);
    expect(eventsOf(corrupted(...changes))).toEqual(['!23', '!23', '!23', '!23']);
  });

  test('with different corrupt fields keep all later records', () => {
    const records = corrupted([0, bodyOf(0) + 4, 1], [1, 4, 1], [2, 2, 3], [3, 0, 0x40]);
    expect(entriesOf(records)).toEqual(['23', '123', '123', '123']);
  });

  test('keep the records of a member that follows a destroyed record', () => {
    const records = corrupted([2, bodyOf(2), 1]).with(1, Buffer.alloc(90, 0xff));
    expect(eventsOf(records)).toEqual(['1!2!3', '!', '!23', '!1!23']);
  });
});

test('a uid with two bad bytes costs no entry, and marks its member as damaged', () => {
  expect(eventsOf(corrupted([2, 8, 1], [2, 9, 1]))).toEqual(['123', '123', '!123', '123']);
});

test('a first record that is torn at any byte is no hole', () => {
  const record = INTACT[1] as Buffer;
  for (let end = 0; end < bodyOf(1); end++) {
    const torn = Buffer.concat([record.subarray(0, end), Buffer.alloc(200)]);
    expect(eventsOf([INTACT[0] as Buffer, torn]), `byte ${end}`).toEqual(['1', '', '', '']);
  }
});

describe('records that cannot be attributed', () => {
  test('are reported if their number is corrupt, and cannot be counted', () => {
    const records = corrupted([2, 2, 2]).with(1, Buffer.alloc(90, 0xff));
    expect(eventsOf(records)).toEqual(['1!2!3', '!', '!1!', '!1!23']);
  });

  test('are reported if no first record declares their number', () => {
    expect(eventsOf(corrupted([11, 2, 8]))).toEqual(['123!', '123!', '123!', '12!']);
  });

  test('go to no other member, wherever zeros at the start of the file end', () => {
    const file = Buffer.concat(INTACT);
    for (let end = 1; end < Buffer.concat(INTACT.slice(0, 4)).length; end++)
      for (const events of eventsOf([Buffer.from(file).fill(0, 0, end)]))
        expect(events).toMatch(/^!?1!?2!?3$|^!.*3$|!$/);
  });

  test('damage no other member if they are those of a deleted one', () => {
    expect(eventsOf(INTACT, UIDS.slice(1))).toEqual(['123', '123', '123']);
  });

  test('damage no idle member if they are those of a deleted one', () => {
    expect(eventsOf(INTACT.slice(0, 2), UIDS.slice(1))).toEqual(['1', '', '']);
  });
});
