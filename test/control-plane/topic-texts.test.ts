import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { InvalidInputError } from '../../src/errors.js';
import { topicsOf } from '../../src/control-plane/topic-texts.js';

const topics = (text: string): { value: unknown; place: string }[] =>
  [...topicsOf('m.json', Buffer.from(text))].map(({ value, place }) => ({ value, place }));

const value = fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 3 }));
const indent = fc.constantFrom(undefined, 2, '\t');

test('incremental and full parsing yield the same values and locations', async () => {
  await fc.assert(
    fc.property(fc.array(value, { minLength: 1 }), indent, (list, space) => {
      // An extra key disables incremental parsing.
      const whole = topics(JSON.stringify({ topics: list, schema: 1 }));
      expect(topics(JSON.stringify({ topics: list }, null, space))).toEqual(whole);
      const values = whole.map((topic, at) => ({ ...(topic as object), place: `m.json: /${at}` }));
      expect(topics(JSON.stringify(list, null, space))).toEqual(values);
    }),
  );
});

test('parses concatenated responses like separate files', async () => {
  const gap = fc.constantFrom('', '\n', '\r\n', ' \n\n', '\ufeff', '\0\n');
  const response = fc.record({ ranges: fc.array(fc.string(), { maxLength: 3 }) });
  const few = fc.array(response, { maxLength: 3 });
  const document = fc.oneof(response, few, fc.record({ topics: few }));
  await fc.assert(
    fc.property(
      fc.array(document, { minLength: 1, maxLength: 4 }),
      gap,
      indent,
      (list, between, space) => {
        const texts = list.map((one) => JSON.stringify(one, null, space));
        const separately = texts.flatMap((text) => topics(text).map((topic) => topic.value));
        expect(topics(texts.join(between)).map((topic) => topic.value)).toEqual(separately);
      },
    ),
  );
});

test('locates concatenated responses and their syntax errors by line', () => {
  const places = topics('{"ranges":[]}\n\n[{"ranges":[]}]\n{"ranges":[]}').map(
    ({ place }) => place,
  );
  expect(places).toEqual(['m.json, line 1', 'm.json, line 3: /0', 'm.json, line 4']);
  const message = "m.json, line 2: expected JSON, found '}' on line 3: remove the trailing comma";
  expect(() => topics('{"ranges":[]}\n{"ranges":[],\n}')).toThrow(message);
  const between = "m.json: expected JSON, found 'and' on line 2";
  expect(() => topics('{"ranges":[]}\nand\n{"ranges":[]}')).toThrow(between);
});

test.each([
  '[{},]',
  '[{}',
  '[{}]]',
  '[{} {}]',
  '[{}}',
  '{"topics":[{}]',
  '{"topics":[{}]]',
  '{"topics":[{"a":1,}]}',
  '[{"a":"]}]',
  '[{}\u0001]',
  '{"topics":[{}]}}',
])('rejects the malformed list %j', (text) => {
  expect(() => topics(text)).toThrow(InvalidInputError);
  expect(() => topics(text)).toThrow(/^m\.json(, line 1)?: expected JSON/);
});

const RESPONSE = '{"ranges":[]}\n';

test.each([
  [`${RESPONSE.repeat(4)}pod "fetch" deleted\n`, `found 'pod "fetch" deleted' on line 5`],
  [`${RESPONSE.repeat(2)}\r\n200\n${RESPONSE}`, "found '200' on line 4"],
  [`${RESPONSE}{\n"ranges":[]\n},\n${RESPONSE}`, "found ',' on line 4"],
  [`[]\n{"topics":[]}\n# saved\n`, "found '# saved' on line 3: remove the comment"],
  [`${RESPONSE.repeat(2)}HTTP/1.1 200 OK\n`, 'on line 3: remove the HTTP response headers'],
  [`${RESPONSE.repeat(2)}[INFO] done\n`, "found 'INFO]' on line 3"],
  [`${RESPONSE}{"ranges":[],}\n${RESPONSE}done\n`, "found '}' on line 2"],
])('reports the line of the first fault in %j', (text, message) => {
  expect(() => topics(text)).toThrow(message);
});
