// @ts-check
import { asVarveError, plainError, VarveError } from '../errors.js';
import { callListener } from '../listeners.js';
/** @import { Tab } from './tab.js' */

/** Takes errors to the application, in this tab or in all. */
class Reporter {
  #deps;

  /**
   * @param {object} deps
   * @param {Tab} deps.tab
   * @param {AbortSignal} deps.closing
   * @param {((error: VarveError) => void) | undefined} deps.onError
   * @param {() => void} deps.onChange
   * @param {() => void} deps.onFull
   */
  constructor(deps) {
    this.#deps = deps;
  }

  /** The status may have changed. */
  changed() {
    this.#deps.onChange();
  }

  /**
   * Calls this tab's `onError`.
   * @param {VarveError} error
   */
  notify = (error) => callListener(this.#deps.onError, error);

  /** @param {unknown} cause of a failure in the background */
  storeFailed = (cause) => {
    const error = asVarveError(cause, 'STORE_FAILED', 'the store failed');
    if (error.code === 'QUOTA_EXCEEDED') this.#deps.onFull();
    if (!this.#deps.closing.aborted || !['CLOSED', 'STORE_LOST'].includes(error.code)) this.notify(error);
  };

  /**
   * Calls `onError` in all tabs, and shows the error until `retry()`.
   * @param {VarveError} error
   */
  report(error) {
    this.#deps.tab.publish({ t: 'report', error: /** @type {any} */ (plainError(error)) });
  }

  /** @param {string} dropped what the log has too */
  reportFull(dropped) {
    this.report(
      new VarveError('QUOTA_EXCEEDED', `the store is full, and has dropped ${dropped}: data may be missing offline`),
    );
  }
}

export { Reporter };
