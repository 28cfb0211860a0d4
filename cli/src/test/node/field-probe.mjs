// FieldExampleTest inlines this script in the example's page, since WebKit's driver cannot observe requests.
const probe = (window.probe = { requests: {}, failures: [], skipTimersIn: [] });
const { fetch: realFetch, setTimeout: realSetTimeout } = window;

window.fetch = async (url, options) => {
  const request = `${options?.method ?? 'GET'} ${new URL(url).pathname.split('/').slice(0, 3).join('/')}`;
  probe.requests[request] = (probe.requests[request] ?? 0) + 1;
  try {
    const response = await realFetch(url, options);
    if (response.status >= 400) probe.failures.push(`${url}: ${response.status}`);
    return response;
  } catch (error) {
    if (!options?.signal?.aborted) probe.failures.push(`${url}: ${error}`);
    throw error;
  }
};

// Drops the timers that handlers of these event types start, so that no result depends on the machine's speed.
window.setTimeout = (...args) => (probe.skipTimersIn.includes(window.event?.type) ? 0 : realSetTimeout(...args));

/** Milliseconds from the start of navigation to the end of the first frame with records. */
probe.firstRender = new Promise((resolve) => {
  const check = () => {
    if (document.querySelector('article')) realSetTimeout(() => resolve(Math.round(performance.now())));
    else window.requestAnimationFrame(check);
  };
  check();
});
