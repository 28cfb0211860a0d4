import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { eventType, type Schema, typeOnly } from '../src/index.js';

const name = z.string().nullish();
const payment = z.object({ payer: z.string(), payerName: name, payee: z.string(), payeeName: name });

function refuses(declare: () => unknown, message: RegExp): void {
  assert.throws(declare, { code: 'INVALID_ARGUMENT', message });
}

test('a personal field must be read as null', () => {
  for (const field of [z.string(), z.string().optional(), z.coerce.string(), z.string().catch('')])
    refuses(
      // @ts-expect-error -- it cannot be null
      () => eventType('T', z.object({ field }), { personal: { field: {} } }),
      /personal.field: must be read as null/,
    );
  const other: Schema<{ name: string | null }> = { '~standard': z.object({ name: z.string() })['~standard'] };
  refuses(() => eventType('T', other, { personal: { name: {} } }), /must be read as null/);
  // @ts-expect-error -- only the compiler knows this type
  eventType('T', typeOnly<{ name?: string }>(), { personal: { name: {} } });

  eventType('T', typeOnly<{ name?: string | null }>(), { personal: { name: {} } });
  const kinds = z.discriminatedUnion('kind', [
    z.object({ kind: z.literal(1), name }),
    z.object({ kind: z.literal(2), name }),
  ]);
  eventType('T', kinds, { personal: { name: {} } });
});

test('fields and subjects must be stored at the top level', () => {
  // @ts-expect-error -- it is misspelled
  refuses(() => eventType('T', payment, { personal: { payeName: {} } }), /'payeName' is not a top-level field/);
  // @ts-expect-error -- it is misspelled
  refuses(() => eventType('T', payment, { personal: { payeeName: { of: 'paye' } } }), /of: 'paye' is not a top-level/);
  refuses(
    // @ts-expect-error -- it is nested
    () => eventType('T', typeOnly<{ to: { name: string | null } }>(), { personal: { 'to.name': {} } }),
    /mark the field that contains it/,
  );
  const renamed = z.object({ full_name: name }).transform((data) => ({ name: data.full_name }));
  refuses(() => eventType('T', renamed, { personal: { name: {} } }), /'name' is not a top-level field of the stored/);
  refuses(
    () => eventType('T', payment, { personal: { payerName: {}, payeeName: { of: 'payerName' } } }),
    /'payerName' is erased for another subject/,
  );
});

test('a tag of a personal field has only fields of its subject', () => {
  const personal = { payerName: { of: 'payer' }, payeeName: { of: 'payee' } } as const;
  type Data = z.infer<typeof payment>;
  for (const values of [
    (data: Data) => data.payerName ?? data.payeeName,
    (data: Data) => data.payeeName && `${data.payer}/${data.payeeName.toLowerCase()}`,
  ])
    refuses(() => eventType('T', payment, { personal, tags: { values } }), /tags.values: .* use two names/);

  eventType('T', payment, { personal, tags: { name: (data) => data.payeeName?.trim(), payee: (data) => data.payee } });
});

test('all generations are marked, or none', () => {
  const personal = { payeeName: { of: 'payee' } } as const;
  refuses(() => eventType('T', payment).next(payment, (old) => old, { personal }), /generation 1 marks none/);
  refuses(() => eventType('T', payment, { personal }).next(payment, (old) => old), /generation 2 marks none/);

  eventType('T', payment, { personal: {} }).next(payment, (old) => old, { personal });
});
