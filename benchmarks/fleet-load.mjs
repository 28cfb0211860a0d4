// The load of `fleet`. Prints each result as a line of JSON.
// usage: node fleet-load.mjs compare|failover SETTINGS_AS_JSON
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Device, hasPayload, payload, post, subscribe } from './fleet-device.mjs';

const TEAM_SIZE = 5;
const SOURCES_PER_TEAM = 15;
const MISSED_EVENTS = 45;
const IN_FLIGHT = 64;

/** @type {{ gateway: string, devices: number, nchan: string, rounds: number, other: string, pid: number }} */
const settings = JSON.parse(process.argv[3]);
const { gateway, nchan } = settings;
const devices = Array.from({ length: settings.devices }, () => new Device());

/** @param {number} device */
const teamOf = (device) => Math.floor(device / TEAM_SIZE);

/**
 * Runs `count` operations, and returns their number per second.
 *
 * @param {number} count
 * @param {(index: number) => Promise<unknown>} operation
 */
async function rate(count, operation, inFlight = IN_FLIGHT) {
  const began = performance.now();
  let started = 0;
  const lane = async () => {
    while (started < count) await operation(started++);
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return (1000 * count) / (performance.now() - began);
}

/**
 * Alternates two loads, which return their rates.
 *
 * @param {string} name
 * @param {number} warmUps
 * @param {() => Promise<number>} load
 * @param {() => Promise<number>} baselineLoad
 */
async function alternate(name, warmUps, load, baselineLoad) {
  const rates = [];
  const baseline = [];
  for (let round = 0; round < warmUps + settings.rounds; round++) {
    rates.push(await load());
    baseline.push(await baselineLoad());
  }
  console.log(JSON.stringify({ name, rates: rates.slice(warmUps), baseline: baseline.slice(warmUps) }));
}

/**
 * Gives each of these teams its missed events, interleaved with the others'.
 *
 * @param {string} url a gateway
 * @param {string} area
 * @param {number} teams
 */
async function appendBacklog(url, area, teams) {
  const chunk = Math.min(teams, 2000);
  for (let first = 0; first < teams * MISSED_EVENTS; first += chunk) {
    const events = Array.from({ length: chunk }, (_, offset) => {
      const turn = Math.floor((first + offset) / teams);
      const source = `team/${area}/${(first + offset) % teams}/${turn % SOURCES_PER_TEAM}`;
      return { source, type: 'Inspected', key: `item-${turn}`, data: payload() };
    });
    await post(`${url}/v1/events`, { events }, devices[0].headers);
  }
}

async function comparePushes() {
  let outstanding = 0;
  /** @param {string} message */
  const count = (message) => (outstanding -= Number(hasPayload(message)));
  /** @type {{ destroy(): void }[]} */
  const streams = [];
  await rate(devices.length, async (i) => {
    streams.push(await subscribe(`${gateway}/v1/stream?under=team/live/${teamOf(i)}/&after=head`, devices[i].headers, count));
    streams.push(await subscribe(`${nchan}/subscribe?channel=live${teamOf(i)}`, {}, count));
  });
  /** @param {(device: number) => Promise<unknown>} send */
  const delivered = (send) => async () => {
    const began = performance.now();
    const pushesEach = 5;
    outstanding += pushesEach * devices.length * TEAM_SIZE;
    for (let turn = 0; turn < pushesEach; turn++) {
      // Consecutive pushes are of different teams, or their deliveries would share writes.
      await rate(devices.length, (i) => send(((i * TEAM_SIZE) % devices.length) + Math.floor((i * TEAM_SIZE) / devices.length)));
    }
    for (;;) {
      if (outstanding === 0) return (1000 * pushesEach * devices.length) / (performance.now() - began);
      await sleep(2);
    }
  };
  const pushes = delivered((i) => devices[i].push(gateway, `team/live/${teamOf(i)}/${i % TEAM_SIZE}`));
  const publishes = delivered((i) => post(`${nchan}/publish?channel=live${teamOf(i)}`, payload()));
  await alternate('a push, delivered to five streams ÷ Nchan', 4, pushes, publishes);

  const signIns = () =>
    rate(devices.length, (i) => devices[i].signIn(gateway).then(() => devices[i].push(gateway, 'team/none')), 16);
  await alternate('pushes per sign-in with a first push', 2, pushes, signIns);
  streams.forEach((stream) => stream.destroy());
}

/**
 * Connects, waits for the missed events, and disconnects.
 *
 * @param {string} url
 * @param {Record<string, string>} headers
 */
async function catchUp(url, headers) {
  let missing = MISSED_EVENTS;
  const stream = await subscribe(url, headers, (message) => {
    if (hasPayload(message) && --missing === 0) stream.destroy();
  });
  await new Promise((closed) => stream.on('close', closed));
  if (missing > 0) throw new Error(`${url} ended early`);
}

async function compareReturns() {
  const teams = devices.length;
  await rate(teams * MISSED_EVENTS, (i) => post(`${nchan}/publish?channel=away${i % teams}`, payload()));
  const fromNchan = () => rate(teams, (team) => catchUp(`${nchan}/subscribe?channel=away${team}`, {}), 32);
  for (const traffic of [1, 10]) {
    const { head } = await devices[0].push(gateway, 'team/none');
    await appendBacklog(gateway, `away${traffic}`, traffic * teams);
    let returned = 0;
    /** @param {(prefix: string) => string} selection */
    const returns = (selection) => () =>
      rate(teams, (i) => {
        const query = selection(`team/away${traffic}/${returned++ % (traffic * teams)}/`);
        return catchUp(`${gateway}/v1/stream?${query}&after=${head}`, devices[i].headers);
      }, 32);
    if (traffic === 1) {
      const named = returns((prefix) => Array.from({ length: SOURCES_PER_TEAM }, (_, n) => `source=${prefix}${n}`).join('&'));
      await alternate('a return, naming its sources ÷ Nchan', 2, named, fromNchan);
    }
    await alternate(`a return to a list, ${traffic * teams} teams ÷ Nchan`, 1, returns((prefix) => `under=${prefix}`), fromNchan);
  }
}

/**
 * Pushes and awaits the delivery, 20 times a second. Returns the latencies in milliseconds.
 *
 * @param {Device} device
 * @param {AbortSignal} stop
 */
async function stayConnected(device, stop) {
  const stream = await subscribe(`${settings.other}/v1/stream?under=team/connected/&after=head`, device.headers, (message) => {
    if (hasPayload(message)) stream.emit('delivered');
  });
  const latencies = [];
  do {
    const began = performance.now();
    await Promise.all([once(stream, 'delivered'), device.push(settings.other, 'team/connected/0')]);
    latencies.push(performance.now() - began);
    await sleep(50);
  } while (!stop.aborted);
  return latencies;
}

async function failover() {
  // One of the other gateway's streams is for the device that stays connected.
  const [connected, ...crowd] = devices;
  const { head } = await connected.push(settings.other, 'team/none');
  /** @param {number} i */
  const path = (i) => `/v1/stream?under=team/${head}/${teamOf(i)}/&after=${head}`;
  await rate(crowd.length, (i) => subscribe(gateway + path(i), crowd[i].headers, () => {}));
  // The devices miss these events, as during an outage.
  process.kill(settings.pid, 'SIGKILL');
  await appendBacklog(settings.other, String(head), teamOf(crowd.length - 1) + 1);

  const began = performance.now();
  const done = new AbortController();
  const latencies = stayConnected(connected, done.signal);
  let failures = 0;
  /** @param {number} i */
  const reconnect = async (i) => {
    for (let missing = MISSED_EVENTS; missing > 0; failures += Number(missing > 0)) {
      // The delay that the gateway asks for.
      await sleep(1000 + 2000 * Math.random());
      missing = MISSED_EVENTS;
      await new Promise((ended) => {
        subscribe(settings.other + path(i), crowd[i].headers, (message) => {
          if (hasPayload(message) && --missing === 0) ended(undefined);
        }).then((stream) => stream.on('close', ended), ended);
      });
    }
  };
  await Promise.all(crowd.map((_, i) => reconnect(i)));
  const seconds = (performance.now() - began) / 1000;
  done.abort();
  const sorted = (await latencies).sort((a, b) => a - b);
  console.log(
    JSON.stringify({
      'until all are current, s': seconds,
      'failed connections': failures,
      'a connected device meanwhile, median ms': sorted[sorted.length >> 1],
      'a connected device meanwhile, longest ms': sorted.at(-1),
    }),
  );
}

await rate(devices.length, (i) => devices[i].signIn(gateway));
if (process.argv[2] === 'compare') {
  await comparePushes();
  await compareReturns();
} else {
  await failover();
}
process.exit(0);
