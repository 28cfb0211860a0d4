// Usage: node tabs.mjs FIREFOX GATEWAY PROFILE. Uses a gateway's pages in Firefox; prints what held, line by line.
import { renameSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import puppeteer from 'puppeteer-core';

const [executablePath, gateway, profile] = process.argv.slice(2);
const SOURCE = 'canvas/t-firefox';
const LIMIT = { timeout: 60_000 };

/** The way to the gateway, which can be cut; returns its port and what cuts it. */
async function line() {
  const sockets = new Set();
  const server = createServer((socket) => {
    const there = connect(new URL(gateway).port, 'localhost');
    for (const [one, other] of [[socket, there], [there, socket]]) {
      sockets.add(one);
      one.on('error', () => {}).on('close', () => other.destroy()).pipe(other);
    }
  });
  await new Promise((resolve) => server.listen(0, 'localhost', resolve));
  const cut = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { port: server.address().port, cut };
}

const launch = (userDataDir) => puppeteer.launch({ browser: 'firefox', executablePath, headless: true, userDataDir });

async function open(browser) {
  const page = await browser.newPage();
  await page.goto(`${gateway}/home.css`);
  await page.evaluate(async (name) => {
    const { openVarve } = await import('/varve-local.js');
    window.varve = await openVarve();
    window.source = window.varve.source(name);
    await window.source.ready;
  }, SOURCE);
  return page;
}

const append = (page, key) => page.evaluate((k) => window.source.append({ type: 'T', key: k, data: 1 }).then(() => true), key);
const landed = (page, key) => page.waitForFunction((k) => window.source.state.get(k)?.position > 0, LIMIT, key);

let browser = await launch(profile);
try {
  const first = await open(browser);
  await first.waitForFunction(() => window.varve.status.state === 'online', LIMIT);
  const second = await open(browser);

  const dialogue = new Promise((resolve) => first.once('dialog', resolve));
  first.evaluate(() => setTimeout(() => alert('stands still')));
  const shown = await dialogue;
  await append(second, 'past a dialogue');
  await landed(second, 'past a dialogue');
  await shown.accept();
  await landed(first, 'past a dialogue');
  console.log('a dialogue stops no other tab');

  await second.evaluate(() => window.varve.simulateOffline(true));
  await append(second, 'before the kill');
  const gone = new Promise((resolve) => browser.process().once('exit', resolve));
  browser.process().kill('SIGKILL');
  await gone;
  // Puppeteer still cleans up the killed browser's preferences, which would race with the next launch.
  renameSync(profile, `${profile}-killed`);
  browser = await launch(`${profile}-killed`);
  const again = await open(browser);
  await landed(again, 'before the kill');
  console.log('what was saved survives a kill');

  const { port, cut } = await line();
  const canvas = await browser.newPage();
  await canvas.goto(`http://localhost:${port}/canvas/#t-firefox`);
  await canvas.waitForFunction(() => document.body?.dataset.offlineShell === 'ready', LIMIT);
  cut();
  await canvas.reload();
  await canvas.waitForFunction(() => document.body?.dataset.ready === 'true', LIMIT);
  console.log('the canvas loads without a gateway');
} finally {
  await browser.close();
}
process.exit();
