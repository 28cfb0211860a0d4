// Usage: node theatre.mjs CHROMIUM FIREFOX GATEWAY_PORT SCREENSHOTS. Visits the demo's theatre; prints what held, line by line.
import assert from 'node:assert/strict';
import { Line, Visitor } from './visitor.mjs';

const [chromium, firefox, port, screenshots] = process.argv.slice(2);
const lines = [await Line.to(port), await Line.to(port)];
const ada = new Visitor('ada', chromium, `${lines[0].origin}/theatre/`);
const grace = new Visitor('grace', firefox, `${lines[1].origin}/theatre/`);
const seat = (name, standing) => `[data-seat=${name}][data-is=${standing}]`;

async function choose(visitor, name, standing) {
  await visitor.page.click(`[data-seat=${name}]`);
  await visitor.sees(seat(name, standing));
}

async function photograph(name, width, height, scheme) {
  await ada.page.setViewport({ width, height });
  await ada.page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value: scheme }, { name: 'prefers-reduced-motion', value: 'reduce' }]);
  assert.equal(await ada.page.evaluate(() => document.documentElement.scrollWidth), width, 'nothing is wider than the window');
  await ada.page.screenshot({ path: `${screenshots}/theatre-${name}.png`, fullPage: true });
}

try {
  for (const [visitor, name] of [[ada, 'Ada'], [grace, 'Grace']]) {
    await visitor.arrive();
    await visitor.sees(seat('A5', 'taken'));
    await visitor.page.type('#name', name);
    await visitor.isPrepared();
  }
  await choose(ada, 'E3', 'mine');
  await grace.sees(seat('E3', 'taken'), 'A');
  console.log('a seat that is taken online shows in the other browser');

  for (const line of lines) line.up = false;
  for (const visitor of [ada, grace]) {
    await choose(visitor, 'C5', 'wished');
    await visitor.page.reload();
    await visitor.sees(seat('C5', 'wished'));
    await visitor.kill();
    await visitor.arrive();
    await visitor.sees(seat('C5', 'wished'));
    await visitor.sees('#wishes [data-state=pending]', 'Waiting');
    await visitor.sees('#status', 'offline');
    await visitor.sees('#problem[hidden]');
  }
  console.log('offline, both wishes outlast a reload and a kill');

  await choose(ada, 'C5', 'returning');
  lines[1].up = true;
  await grace.page.reload();
  await grace.sees(seat('C5', 'mine'));
  lines[0].up = true;
  await ada.page.reload();
  await ada.sees('#wishes', 'Grace was first');
  await ada.sees('#wishes', 'You did not get the seat');
  await ada.sees(seat('C5', 'taken'), 'G');
  console.log('one gets the seat, and the other is told why not');

  await ada.page.click('#offline');
  await choose(ada, 'E4', 'wished');
  await photograph('dark', 1280, 820, 'dark');
  await photograph('narrow', 360, 740, 'light');
  await photograph('light', 1280, 820, 'light');

  lines[0].up = false;
  await ada.page.reload();
  await ada.sees('#wishes', 'was first');
  console.log('the verdict is there offline after a reload');

  for (const name of ['E5', 'E6', 'E7']) await choose(ada, name, 'wished');
  lines[0].up = true;
  await ada.page.reload();
  await ada.sees('#wishes', 'Nobody gets more than 4 seats');
  await ada.sees(seat('E6', 'mine'));
  await ada.sees(seat('E7', 'free'));
  console.log('the fifth seat is refused');

  await grace.page.click('#erase');
  await ada.sees(seat('C5', 'free'));
  await ada.sees('#wishes', 'Somebody else was first');
  await grace.sees('#no-wishes:not([hidden])');
  console.log('an erased visitor is gone from both pages');
} finally {
  await Promise.all([ada, grace].map((visitor) => visitor.browser?.close()));
}
