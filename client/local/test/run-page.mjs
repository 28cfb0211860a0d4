import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FakeGateway } from './fake-gateway.mjs';

const LIMIT_MS = 240_000;
const WEBKIT = fileURLToPath(new URL('../../../tests/support/src/main/python/webkit_browser.py', import.meta.url));
export const file = (path) => readFileSync(new URL(path, import.meta.url));
export const html = (script) => `<!doctype html><meta charset="utf-8"><body><script type="module" src="/${script}"></script>`;

/** Refuses the undecided intents whose data is 'no', and accepts the others. */
export function decideAll(gateway) {
  for (const intent of gateway.undecided) gateway.decide(intent, intent.data === 'no' ? { reason: 'no' } : [{ source: 's', type: 'Granted', key: intent.data }]);
}

function launch(program, profile, url) {
  const group = { stdio: 'ignore', detached: true };
  if (program === 'webkit') return spawn('xvfb-run', ['--auto-servernum', `--auth-file=${profile}/Xauthority`, WEBKIT, profile, url], group);
  const options = ['--headless=new', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-dev-shm-usage', '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup', `--user-data-dir=${profile}`];
  return spawn(program, [...options, url], group);
}

/**
 * Opens /page.html in `program`, which is 'webkit' or a Chromium executable.
 * A fake gateway serves `files` (path → function that returns the content), and starts
 * with `log` if there is one, after `prepare` has changed it. A request for /meanwhile lets `meanwhile` change it.
 * Resolves with that gateway and the lines that the page has posted to /report, up to END or FAILED.
 */
export async function runPage({ program = 'chromium', host = 'localhost', files, log, prepare, meanwhile }) {
  const gateway = await new FakeGateway().start();
  if (log !== undefined) gateway.load(log);
  prepare?.(gateway);
  gateway.files = (path, response) => {
    if (files[path] === undefined) return false;
    response.writeHead(200, { 'content-type': path.endsWith('.html') ? 'text/html' : 'text/javascript' });
    response.end(files[path]());
    return true;
  };
  const profile = mkdtempSync(join(tmpdir(), 'varve-browser-'));
  const browser = launch(program, profile, `http://${host}:${gateway.port}/page.html`);
  try {
    const lines = await new Promise((resolve, reject) => {
      const reported = [];
      const timer = setTimeout(() => reject(new Error(`no end within ${LIMIT_MS} ms: ${reported}`)), LIMIT_MS);
      browser.once('error', reject);
      browser.once('exit', (code) => reject(new Error(`${browser.spawnargs.join(' ')} exited with ${code}`)));
      gateway.fault = ({ path, text }) => {
        const change = { '/decide': decideAll, '/meanwhile': meanwhile }[path];
        if (change) {
          change(gateway);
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
    if (browser.pid !== undefined && (browser.exitCode ?? browser.signalCode) === null) {
      const gone = new Promise((resolve) => browser.once('exit', resolve));
      // After SIGKILL, Xvfb would leave its lock file behind.
      process.kill(-browser.pid, program === 'webkit' ? 'SIGTERM' : 'SIGKILL');
      await gone;
    }
    await gateway.stop();
    rmSync(profile, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}
