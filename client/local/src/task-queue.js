// @ts-check

/** Starts asynchronous tasks in order, a limited number at a time. */
class TaskQueue {
  #free;
  /** @type {((value?: unknown) => void)[]} */
  #waiting = [];

  constructor(concurrency = 1) {
    this.#free = concurrency;
  }

  get hasWaiting() {
    return this.#waiting.length > 0;
  }

  /**
   * @template T
   * @param {() => T | Promise<T>} task
   */
  async run(task) {
    if (this.#free > 0) this.#free--;
    else await new Promise((resolve) => this.#waiting.push(resolve));
    try {
      return await task();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next();
    }
  }
}

export { TaskQueue };
