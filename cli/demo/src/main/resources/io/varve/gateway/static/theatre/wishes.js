// @ts-check
// The visitor's intents as tickets, each with what became of it.
import { nameIn } from './hall.js';

/**
 * @typedef {import('../varve-local.js').Intent} Intent
 * @typedef {ReadonlyMap<string, import('../varve-local.js').SeenEvent>} Seats
 */

const MOST_SHOWN = 6;
const ASKED = new Map([['SeatWanted', 'Take'], ['ReturnWanted', 'Return'], ['ErasureWanted', 'Erase me']]);
const GRANTED = new Map([['SeatWanted', 'The seat was given to you.'], ['ReturnWanted', 'The seat was returned.']]);

/**
 * @param {Intent} intent
 * @param {Seats} seats
 */
function whyRefused({ reason, details, problem, key = '' }, seats) {
  if (reason === 'AlreadyTaken') return `${nameIn(seats.get(key)) || 'Somebody else'} was first.`;
  if (reason === 'TooManySeats') return `Nobody gets more than ${/** @type {{ most: number }} */ (details).most} seats.`;
  if (reason === 'NotYours') return 'The seat was not yours.';
  if (reason?.startsWith('builds on')) return 'You did not get the seat.';
  return `${problem?.detail ?? reason}.`;
}

/**
 * @param {Intent} intent
 * @param {Seats} seats
 */
function fate(intent, seats) {
  if (intent.state === 'refused') return whyRefused(intent, seats);
  if (intent.state === 'accepted') return GRANTED.get(intent.type) ?? 'Done.';
  if (intent.state === 'unknown') return 'Decided, outcome unknown.';
  return `Waiting for the box office since ${new Date(intent.created).toLocaleTimeString([], { timeStyle: 'short' })}.`;
}

/**
 * @param {string} tag
 * @param {string} textContent
 */
function text(tag, textContent) {
  return Object.assign(document.createElement(tag), { textContent });
}

/**
 * @param {HTMLElement} list
 * @param {readonly Intent[]} intents
 * @param {Seats} seats
 */
export function showWishes(list, intents, seats) {
  const tickets = intents.slice(-MOST_SHOWN).reverse().map((intent) => {
    const ticket = document.createElement('li');
    ticket.dataset.state = intent.state;
    ticket.append(text('b', intent.key ?? '–'), text('strong', `${ASKED.get(intent.type)} · ${intent.state}`), text('span', fate(intent, seats)));
    return ticket;
  });
  // A screen reader would read an unchanged list again.
  if (tickets.map((ticket) => ticket.textContent).join('') !== list.textContent) list.replaceChildren(...tickets);
}
