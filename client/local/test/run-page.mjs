import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeGateway } from './fake-gateway.mjs';

const LIMIT_MS = 240_000;
export const file = (path) => readFileSync(new URL(path, import.meta.url));
export const html = (script) => `<!doctype html><meta charset="utf-8"><body><script type="module" src="/${script}"></script>`;

/** Refuses the undecided intents whose data is 'no', and accepts the others. */
export function decideAll(gateway) {
  for (const intent of gateway.undecided) gateway.decide(intent, intent.data === 'no' ? { reason: 'no' } : [{ source: 's', type: 'Granted', key: intent.data }]);
}

/**
 * Opens /page.html in headless Chromium. A fake gateway serves `files` (path → function that returns the content), and starts
 * with `log` if there is one, after `prepare` has changed it.
 * Resolves with that gateway and the lines that the page has posted to /report, up to END or FAILED.
 */
export async function runPage({ program = 'chromium', host = 'localhost', files, log, prepare }) {
  const gateway = await new FakeGateway().start();
  if (log !== undefined) gateway.load(log);
  prepare?.(gateway);
  gateway.files = (path, response) => {
    if (files[path] === undefined) return false;
    response.writeHead(200, { 'content-type': path.endsWith('.html') ? 'text/html' : 'text/javascript' });
    response.end(files[path]());
    return true;
  };
  const profile = mkdtempSync(join(tmpdir(), 'varve-chromium-'));
  const options = ['--headless=new', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-dev-shm-usage', '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup', `--user-data-dir=${profile}`, '--host-resolver-rules=MAP varve.test 127.0.0.1'];
  const browser = spawn(program, [...options, `http://${host}:${gateway.port}/page.html`], { stdio: 'ignore', detached: true });
  try {
    const lines = await new Promise((resolve, reject) => {
      const reported = [];
      const timer = setTimeout(() => reject(new Error(`no end within ${LIMIT_MS} ms: ${reported}`)), LIMIT_MS);
      browser.once('error', reject);
      gateway.fault = ({ path, text }) => {
        if (path === '/decide') {
          decideAll(gateway);
          return { status: 204 };
        }
        if (path !== '/report') return null;
        reported.push(text);
        if (text === 'END' || text.startsWith('FAILED')) {
          clearTimeout(timer);
          resolve(reported);
        }
        return { status: 204 };
      };
    });
    return { lines, gateway };
  } finally {
    if (browser.pid !== undefined) {
      const gone = new Promise((resolve) => browser.once('exit', resolve));
      process.kill(-browser.pid, 'SIGKILL');
      await gone;
    }
    await gateway.stop();
    rmSync(profile, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}
