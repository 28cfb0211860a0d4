// @ts-check

/** Starts asynchronous tasks in order, a limited number at a time. */
class TaskQueue {
  #free;
  /** @type {{start: (value?: unknown) => void, isUrgent: () => boolean}[]} */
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
   * @param {() => boolean} isUrgent whether it now goes before the waiting tasks that are not
   */
  async run(task, isUrgent = () => true) {
    if (this.#free > 0) this.#free--;
    else await new Promise((start) => this.#waiting.push({ start, isUrgent }));
    try {
      return await task();
    } finally {
      const urgent = this.#waiting.findIndex((waiting) => waiting.isUrgent());
      const next = urgent > 0 ? this.#waiting.splice(urgent, 1)[0] : this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next.start();
    }
  }
}

export { TaskQueue };
