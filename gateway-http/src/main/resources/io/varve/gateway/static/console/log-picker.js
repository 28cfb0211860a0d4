// @ts-check
// The header's log picker. Choosing a log reloads the page, so nothing of the previous log remains.
import { h, replace } from './dom.js';

const MAX_OPTIONS = 200;
const MORE = '*';

/**
 * @param {HTMLSelectElement} select
 * @param {import('./api.js').Api} api
 * @param {() => string} view returns the view to open in the chosen log
 */
export function startLogPicker(select, api, view) {
  let chosen = api.log;

  /** @param {string[]} names */
  function render(names) {
    const options = [...new Set([...names.slice(0, MAX_OPTIONS), chosen])].map((name) => h('option', { value: name }, name || '–'));
    replace(select, options, h('option', { value: MORE }, 'All logs …'));
    select.value = chosen;
  }

  async function load() {
    try {
      /** @type {{own: string, logs: {log: string, movedTo?: string}[]}} */
      const { own, logs } = await api.get('logs');
      chosen ||= own;
      render(logs.filter(({ movedTo }) => !movedTo).map(({ log }) => log));
    } catch {
      // The next focus retries, and the page "All logs" shows the error.
    }
  }

  select.addEventListener('focus', load);
  select.addEventListener('change', () => {
    const { value } = select;
    // The Back button may restore this page as it is now.
    select.value = chosen;
    location.assign(value === MORE ? '#/logs' : `?log=${value}#/${view()}`);
  });
  render([]);
  load();
}
