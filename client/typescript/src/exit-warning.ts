import { writeSync } from 'node:fs';
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';
import type { Signals } from './waiting.js';

const WORKERS_KEY = 'varve-client.pending-appends';

const running = new Set<{ description: string; signals: Signals }>();
let pending = 0;
/** The appends of all workers, for the main thread to report: a worker that is stopped runs no more code. */
let shared = isMainThread ? undefined : (getEnvironmentData(WORKERS_KEY) as Int32Array | undefined);

if (isMainThread && !getEnvironmentData(WORKERS_KEY) && typeof SharedArrayBuffer === 'function') {
  const ofWorkers = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  setEnvironmentData(WORKERS_KEY, ofWorkers);
  process.on('exit', () => warnOfAppends(Atomics.load(ofWorkers, 0)));
}

/** Writes directly, because neither a process warning nor an asynchronous logger runs after `exit`. */
function warn(message: string): void {
  try {
    writeSync(2, `varve-client: ${message}\n`);
  } catch {
    // A closed standard error must not change the exit code.
  }
}

function warnOfAppends(count: number): void {
  if (count > 0) warn(`exiting with ${count} unacknowledged append(s), which may be lost; await them first`);
}

function warnOfRunning(): void {
  for (const { description, signals } of running)
    if (!signals.some((signal) => signal?.aborted))
      warn(`exiting while ${description} is running; await it, or abort its signal first`);
}

function onExit(): void {
  warnOfAppends(pending);
  if (shared) Atomics.sub(shared, 0, pending);
  shared = undefined;
}

/** Reports an append whose caller never learns its outcome, because the process or worker exits first. */
export async function warnIfPendingAtExit<T>(append: Promise<T>): Promise<T> {
  if (pending++ === 0) process.on('exit', onExit);
  if (shared) Atomics.add(shared, 0, 1);
  // A listener that is added during `exit` is not called.
  if ('_exiting' in process && process._exiting) onExit();
  try {
    return await append;
  } finally {
    if (shared) Atomics.sub(shared, 0, 1);
    if (--pending === 0) process.off('exit', onExit);
  }
}

/** Reports a consumer or read model at exit, unless one of its signals has aborted. Call the result when it ends. */
export function warnIfRunningAtExit(description: string, signals: Signals): () => void {
  const entry = { description, signals };
  if (running.size === 0) process.on('exit', warnOfRunning);
  running.add(entry);
  return () => {
    running.delete(entry);
    if (running.size === 0) process.off('exit', warnOfRunning);
  };
}
