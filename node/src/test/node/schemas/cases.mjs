// Writes cases.json: schemas from zod and TypeBox, each with values that Ajv accepts and refuses.
import { writeFileSync } from 'node:fs';
import { Type } from '@sinclair/typebox';
import Ajv2019 from 'ajv/dist/2019.js';
import Ajv2020 from 'ajv/dist/2020.js';
import Ajv07 from 'ajv';
import * as z from 'zod';

const card = z.object({ kind: z.literal('card'), last4: z.string().length(4) }).meta({ id: 'Card', example: {} });
const cash = z.object({ kind: z.enum(['cash', 'coin']), amount: z.int().positive() });
const tree = z.object({ name: z.string(), get children() { return z.array(tree); } });
const family = { name: 'a', children: [{ name: 'b', children: [] }] };
const payments = [{ kind: 'card', last4: '1234' }, { kind: 'cash', amount: 3 }];

/** @type {[z.ZodType, unknown][]} Schemas, each with a valid value. */
const ZOD = [
  [z.email(), 'a.b@example.com'],
  [z.uuid(), '123e4567-e89b-42d3-a456-426614174000'],
  [z.hostname(), 'a-b.example.com'],
  [z.emoji(), '🫠👍🏽'],
  [z.base64(), 'YWJjZA=='],
  [z.ipv6(), '2001:db8::1'],
  [z.cidrv4(), '192.0.2.0/24'],
  [z.e164(), '+14155550100'],
  [z.iso.datetime({ offset: true }), '2024-02-29T10:00:00.5+01:00'],
  [z.iso.duration(), 'P1Y2DT3H4.5S'],
  [z.string().startsWith('a.').endsWith('z').includes('-').lowercase(), 'a.-z'],
  [z.templateLiteral([z.number(), z.enum(['px', 'em'])]), '1.5em'],
  [z.int().min(0).max(100), 100],
  [z.number().gt(-1).lt(1e19).multipleOf(0.5), 1.5],
  [z.tuple([z.string().min(1).max(2), z.boolean().nullable()], z.int32()), ['ab', true, 1]],
  [z.record(z.string().regex(/^[a-z]+$/), z.literal([1, 'a', null])), { a: 1 }],
  [z.array(z.discriminatedUnion('kind', [card, cash])).min(1).max(2), payments],
  [z.array(z.union([card, cash, z.null()])), payments],
  [z.looseObject({ a: z.json() }).and(z.looseObject({ b: z.int().optional() })), { a: [{}], b: 1 }],
  [tree, family],
];

const Card = Type.Object({ kind: Type.Literal('card'), last4: Type.String() }, { $id: 'Card' });
const Cash = Type.Object({ kind: Type.Literal('cash'), amount: Type.Integer({ minimum: 1 }) });

/** @type {[object, unknown][]} */
const TYPEBOX = [
  [Type.Array(Type.Union([Card, Cash], { discriminator: { propertyName: 'kind' } })), payments],
  [Type.Module({ Cash, List: Type.Array(Type.Ref('Cash')) }).Import('List'), [payments[1]]],
  [Type.Recursive((This) => Type.Object({ name: Type.String(), children: Type.Array(This) })), family],
  [Type.Tuple([Type.String({ maxLength: Number.MAX_SAFE_INTEGER }), Type.Number({ nullable: true })]), ['a', 1]],
  [Type.Intersect([Type.Partial(Cash), Type.Object({ b: Type.Null() })], { unevaluatedProperties: false }), { amount: 1, b: null }],
  [Type.Record(Type.Integer(), Type.Not(Type.String()), { additionalProperties: false }), { 10: 1 }],
  [Type.Record(Type.String(), Type.Enum({ A: 0, B: 'b' })), { a: 0 }],
  [Type.Array(Type.Any(), { uniqueItems: true, contains: Type.Integer(), maxContains: 2 }), [1, 0, 'a']],
  [Type.TemplateLiteral('on${open|close}-${number}'), 'onopen-10'],
  ...[
    ['^.{1,2000}$', 'ab'],
    ['^\\S+\\s[^\\s\\d]$', 'a b'],
    ['^[\\p{Letter}\\p{Sc}]+\\P{Script=Han}$', '東₺a'],
    ['^(?=.*[A-Z])(?=.*\\d)(?:(?!\\.\\.).){3,}?$', 'A.1'],
    ['^[^][]?(?<face>\\u{1F600}|\\uD83E\\uDEE0)[\\cJ\\b]$', 'a🫠\n'],
    ['\\ba\\B', '- ab'],
    // Pydantic's Decimal with two places.
    ['^(?!^[-+.]*$)[+-]?0*(?:\\d{0,3}|(?=[\\d.]{1,6}0*$)\\d{0,3}\\.\\d{0,2}0*$)', '-1.'],
  ].map(([pattern, text]) => [Type.String({ pattern }), text]),
];

const VALUES = [null, true, 0, 1, -1, 0.25, 101, 2 ** 31, 1e19, 1e100, -1e100, '', 'a', 'card', 'cash', [], {}];
const CHARACTERS = ['', ...'aZ09.-: \n\r\v\u00a0\u0085\u2028\u3000\ufeffé東₽😀'];

/**
 * Returns the values that differ from one in a single place.
 * @param {unknown} value
 * @returns {unknown[]}
 */
function mutations(value) {
  if (typeof value === 'string') {
    const parts = [...value, ''];
    return VALUES.concat(parts.flatMap((part, i) => CHARACTERS.flatMap((c) => [c, c + part]).map((c) => parts.with(i, c).join(''))));
  }
  if (Array.isArray(value)) {
    return VALUES.concat(value.flatMap((item, i) => [value.toSpliced(i, 1), [...value, item], ...mutations(item).map((other) => value.with(i, other))]));
  }
  if (value === null || typeof value !== 'object') return VALUES;
  return VALUES.concat(Object.entries({ ...value, Extra: null }).flatMap(([name, member]) =>
    [undefined, ...mutations(member)].map((other) => JSON.parse(JSON.stringify({ ...value, [name]: other })))));
}

/**
 * @param {typeof Ajv07} Ajv
 * @param {object} schema
 * @param {unknown} sample
 */
function judge(Ajv, schema, sample) {
  const isValid = new Ajv({ strict: false, validateFormats: false }).compile(schema);
  const values = [sample, ...mutations(sample)];
  return { schema, valid: values.filter((value) => isValid(value)), invalid: values.filter((value) => !isValid(value)) };
}

writeFileSync('cases.json', JSON.stringify([
  ...ZOD.map(([schema, sample]) => judge(Ajv2020, z.toJSONSchema(schema), sample)),
  ...ZOD.map(([schema, sample]) => judge(Ajv07, z.toJSONSchema(schema, { target: 'draft-07' }), sample)),
  ...TYPEBOX.map(([schema, sample]) => judge(Ajv2019, schema, sample)),
]));
