// A person with a browser of their own, and a line to a site that can be cut.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import puppeteer from 'puppeteer-core';

export const LIMIT = { timeout: 120_000, polling: 50 };

/** Passes connections on to a port of this machine while `up` is set, and otherwise drops them. */
export class Line {
  #open = new Set();
  #up = true;

  static async to(port) {
    const line = new Line();
    const server = createServer((near) => line.#pass(near, port)).listen(0, '127.0.0.1').unref();
    await once(server, 'listening');
    line.origin = `http://127.0.0.1:${server.address().port}`;
    return line;
  }

  set up(up) {
    this.#up = up;
    if (!up) this.#open.forEach((socket) => socket.destroy());
  }

  #pass(near, port) {
    this.#open.add(near.on('error', () => {}));
    if (!this.#up) return near.destroy();
    const far = connect(port, '127.0.0.1').on('error', () => near.destroy());
    return near.on('close', () => far.destroy()).pipe(far).pipe(near);
  }
}

export class Visitor {
  #launch;

  /** `program` is Chromium or Firefox; `name` names the profile's directory. */
  constructor(name, program, address) {
    const which = program.includes('firefox') ? { browser: 'firefox' } : { args: ['--no-sandbox', '--disable-gpu', '--disable-background-networking'] };
    this.#launch = { ...which, executablePath: program, userDataDir: `${process.cwd()}/${name}`, timeout: LIMIT.timeout, defaultViewport: { width: 1280, height: 820 } };
    this.address = address;
  }

  async arrive() {
    this.browser = await puppeteer.launch(this.#launch);
    this.page = await this.browser.newPage();
    await this.page.goto(this.address, LIMIT);
  }

  async kill() {
    const gone = once(this.browser.process(), 'exit');
    process.kill(-this.browser.process().pid, 'SIGKILL');
    await gone;
    // Puppeteer then removes its files from Firefox's profile, which must not overlap with the next launch.
    const isLeft = (file) => existsSync(`${this.#launch.userDataDir}/${file}`);
    while (['user.js', 'prefs.js.puppeteer'].some(isLeft)) await sleep(20);
  }

  /** Waits until the page can be loaded without a network. */
  async isPrepared() {
    await this.page.evaluate(async () => void (await navigator.serviceWorker.ready));
  }

  /** Waits for an element that contains a text. The page may load again meanwhile. */
  async sees(selector, text = '') {
    try {
      await this.page.waitForFunction((s, t) => document.querySelector(s)?.textContent.includes(t), LIMIT, selector, text);
    } catch (cause) {
      throw new Error(`no ${selector} with "${text}" in: ${await this.page.evaluate(() => document.body.innerText.replaceAll('\n', ' '))}`, { cause });
    }
  }
}
