import { writeSync } from 'node:fs';

let pending = 0;

/** Writes directly, because neither a process warning nor an asynchronous logger runs after `exit`. */
function warn(): void {
  try {
    writeSync(
      2,
      `varve-client: exiting with ${pending} unacknowledged append(s), which may be lost; await them first\n`,
    );
  } catch {
    // A closed standard error must not change the exit code.
  }
}

/** Reports an append whose caller never learns its outcome, because the process or worker exits first. */
export async function warnIfPendingAtExit<T>(append: Promise<T>): Promise<T> {
  if (pending++ === 0) process.on('exit', warn);
  // A listener that is added during `exit` is not called.
  if ('_exiting' in process && process._exiting) warn();
  try {
    return await append;
  } finally {
    if (--pending === 0) process.off('exit', warn);
  }
}
