import { aggregate, ConflictError, eventType, JsonNumber, Rejection, typeOnly, VarveClient } from 'varve-client';

const Reserved = eventType('Reserved', typeOnly());
const Taken = aggregate({ events: [Reserved], initial: () => false, evolve: () => true });
const source = 'seat/1';

async function reserve(decision) {
  if (await decision.load(Taken, source)) throw new Rejection('taken');
  return Reserved(source, { price: new JsonNumber('19.90') });
}

export async function POST() {
  const { varve } = globalThis;
  const result = await varve.decide(reserve);
  const conflict = await varve.append([], { conditions: [{ source, exists: false }] }).catch((error) => error);
  return globalThis.Response.json({
    isAnotherCopy: !(varve instanceof VarveClient),
    versions: JSON.parse(JSON.stringify(result)).versions,
    isConflict: conflict instanceof ConflictError,
    isRejection: await varve.decide(reserve).catch((error) => error instanceof Rejection),
    stored: String((await varve.read({ source }).next()).value.data),
  });
}
