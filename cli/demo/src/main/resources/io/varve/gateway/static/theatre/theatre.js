// @ts-check
// Connects the page to a theatre's log. It only writes intents: the box office writes the seats.
import { openVarve } from '../varve-local.js';
import { Hall } from './hall.js';
import { showWishes } from './wishes.js';

const THEATRES = {
  lantern: { play: 'The Tempest', rows: [10, 10, 12, 12, 12, 12, 10] },
  orchard: { play: 'As You Like It', rows: [6, 8, 10, 10, 8] },
};
const NAME = 'varve-theatre-name';

const find = (/** @type {string} */ selector) => /** @type {HTMLInputElement} */ (document.querySelector(selector));

/** @param {string} text */
function showProblem(text) {
  Object.assign(find('#problem'), { textContent: text, hidden: text === '' });
}

/** @param {import('../varve-local.js').VarveStatus} status */
function showStatus({ state, pending, error, simulatedOffline }) {
  document.body.dataset.state = state;
  find('#status').textContent = pending > 0 ? `${state}, ${pending} unsent` : state;
  find('#offline').checked = simulatedOffline;
  showProblem(error === undefined || error.code === 'NETWORK' ? '' : `${error.detail}. This page needs the logs and the box office of "varve demo".`);
}

async function start() {
  const theatre = new URL(location.href).searchParams.get('theatre') === 'orchard' ? 'orchard' : 'lantern';
  find('#play').textContent = THEATRES[theatre].play;
  find(`nav [href$=${theatre}]`).setAttribute('aria-current', 'page');
  const name = find('#name');
  name.value = localStorage.getItem(NAME) ?? '';
  name.oninput = () => localStorage.setItem(NAME, name.value);

  const varve = await openVarve({
    name: 'theatre',
    log: `theatre-${theatre}`,
    onError: ({ code }) => code === 'SIGNED_OUT' && location.reload(),
  });
  const seats = varve.source('seats');
  const intend = (/** @type {import('../varve-local.js').NewIntent} */ intent) => varve.intend(intent).catch((error) => showProblem(error.message));

  const hall = new Hall(find('#hall'), THEATRES[theatre].rows, (seat, standing) => {
    const shown = { source: 'seats', key: seat };
    const buildsOn = standing === 'wished' ? seats.state.get(seat)?.intent : undefined;
    if (standing === 'free') intend({ type: 'SeatWanted', data: { seat, name: name.value.trim() || 'Guest' }, ...shown });
    else if (standing === 'mine' || buildsOn) intend({ type: 'ReturnWanted', data: { seat }, ...shown, ...(buildsOn && { buildsOn }) });
  });

  let leaving = false;
  async function show() {
    const intents = varve.intents();
    hall.show(seats.state, varve.clientId);
    showWishes(find('#wishes'), intents, seats.state);
    find('#no-wishes').hidden = intents.length > 0;
    if (leaving || !intents.some(({ type, state }) => type === 'ErasureWanted' && state === 'accepted')) return;
    leaving = true;
    localStorage.removeItem(NAME);
    await varve.signOut({ discardUnsent: true }).then(
      () => location.reload(),
      (error) => showProblem(error.message),
    );
  }

  seats.onChange(show);
  varve.onIntents(show);
  varve.onStatus(showStatus);
  find('#offline').onchange = () => varve.simulateOffline(find('#offline').checked);
  find('#erase').onclick = () => intend({ type: 'ErasureWanted', data: {} });
  showStatus(varve.status);
  await seats.ready;
  await show();
  await navigator.serviceWorker?.register('sw.js');
}

start().catch((error) => showProblem(error.message));
