// Usage: node own-theatre.mjs CHROMIUM PAGE_PORT. Uses the application of docs/theatre.md; prints what held, line by line.
import { Line, Visitor } from './visitor.mjs';

const [chromium, port] = process.argv.slice(2);
const line = await Line.to(port);
const visitors = ['ada', 'grace'].map((name) => new Visitor(name, chromium, line.origin));
const [ada, grace] = visitors;
const SEAT = '#hall button:nth-child(3)';

try {
  for (const visitor of visitors) {
    await visitor.arrive();
    await visitor.sees('#status', 'online');
    await visitor.isPrepared();
    await visitor.page.click('#offline');
    await visitor.page.click(SEAT);
    await visitor.sees(`${SEAT}.wished`);
  }
  await grace.page.click('#offline');
  await grace.sees(`${SEAT}.mine`);
  await ada.page.click('#offline');
  await ada.sees('#wishes', 'A3: refused, AlreadyTaken');
  await ada.sees(`${SEAT}.taken`);
  console.log('one gets the seat, and the other is told why not');

  line.up = false;
  await ada.page.reload();
  await ada.sees('#wishes', 'A3: refused, AlreadyTaken');
  console.log('the page loads without its server');

  await ada.page.evaluate(() => window.varve.intend({ type: 'SeatWanted', data: { seat: 'Z9' } }));
  await ada.sees('#wishes', '/seat');
  console.log('the schema refuses a seat that the theatre does not have');

  const client = await grace.page.evaluate(() => window.varve.clientId);
  await grace.page.click('#leave');
  await ada.sees(`${SEAT}.free`);
  console.log('a returned seat is free');
  console.log(client);
} finally {
  await Promise.all(visitors.map((visitor) => visitor.browser?.close()));
}
