// Visitors of a theatre, as JavaVisitor.java: node visitors.mjs MODULE DIRECTORY SEED SEATS PAUSE_MS GATEWAY...
// The first line of standard input ends the wishes, and is answered once all have their verdicts.
// The second is a position. Once all show the seats up to it, it is answered with their reports.
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const [module, directory, seed, seatCount, pauseMs, ...gateways] = process.argv.slice(2);
const { openVarve, fileStore } = await import(pathToFileURL(module).href);
const timing = { requestTimeoutMs: 5000, watchdogMs: 4000, backoffMaxMs: 5000 };
let over = false;

class Visitor {
  written = [];
  shownAfterRefusal = new Set();

  constructor(gateway, number) {
    Object.assign(this, { gateway, store: `${directory}/visitor-${number}`, state: Number(seed) + number + 1 });
  }

  /** A whole number below a bound, by Lehmer's generator. */
  below(bound) {
    this.state = (this.state * 48271) % 2147483647;
    return this.state % Number(bound);
  }

  async open() {
    const varve = await openVarve({ gateway: this.gateway, store: fileStore(this.store), timing });
    const seats = varve.source('seats');
    const look = () => {
      const shown = [...seats.state.values()].map((event) => event.intent);
      for (const { id, state } of varve.intents()) if (state === 'refused' && shown.includes(id)) this.shownAfterRefusal.add(id);
    };
    varve.onIntents(look);
    seats.onChange(look);
    Object.assign(this, { varve, seats });
  }

  async wish(type, seat, buildsOn) {
    if (this.below(20) === 0) await this.varve.close().then(() => this.open());
    this.varve.simulateOffline(this.below(4) === 0);
    const { id } = await this.varve.intend({ type, data: { seat }, source: 'seats', key: seat, buildsOn });
    this.written.push({ id, buildsOn: buildsOn ?? '' });
    await pause(this.below(2 * pauseMs));
    return id;
  }

  async visit() {
    await this.open();
    for (;;) {
      const seat = `s${this.below(seatCount)}`;
      const wanted = await this.wish('SeatWanted', seat);
      if (over) break;
      await this.wish('ReturnWanted', seat, wanted);
    }
    this.varve.simulateOffline(false);
    await Promise.all(this.varve.intents().map(({ id }) => this.varve.verdict(id)));
  }

  async report(position) {
    while (this.seats.position < position) await pause(50);
    const states = new Map(this.varve.intents().map(({ id, state }) => [id, state]));
    return {
      client: this.varve.clientId,
      wishes: this.written.map((wish) => ({ ...wish, state: states.get(wish.id) ?? 'lost' })),
      seats: Object.fromEntries([...this.seats.state].map(([seat, event]) => [seat, event.data.client ?? ''])),
      shownAfterRefusal: [...this.shownAfterRefusal],
    };
  }
}

const lines = createInterface({ input: process.stdin }).on('close', () => process.exit())[Symbol.asyncIterator]();
const visitors = gateways.map((gateway, number) => new Visitor(gateway, number));
const visits = Promise.all(visitors.map((visitor) => visitor.visit()));
await lines.next();
over = true;
await visits;
console.log('decided');
const position = Number((await lines.next()).value);
console.log(JSON.stringify(await Promise.all(visitors.map((visitor) => visitor.report(position)))));
