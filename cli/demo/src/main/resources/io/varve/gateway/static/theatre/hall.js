// @ts-check
// The plan of the seats.

/**
 * @typedef {import('../varve-local.js').SeenEvent} SeenEvent
 * @typedef {'free' | 'wished' | 'mine' | 'returning' | 'taken'} Standing
 */

const SAID = { free: 'free', wished: 'wished by you', mine: 'yours', returning: 'being returned', taken: 'taken' };

/**
 * @param {SeenEvent | undefined} newest what the source shows for the seat, a pending intent included
 * @param {string} me
 * @returns {Standing}
 */
function standingOf(newest, me) {
  if (newest === undefined) return 'free';
  if (newest.type === 'SeatWanted') return 'wished';
  if (newest.type === 'ReturnWanted') return 'returning';
  return /** @type {{ client?: string }} */ (newest.data)?.client === me ? 'mine' : 'taken';
}

/** @param {SeenEvent | undefined} event */
export function nameIn(event) {
  return String(/** @type {{ name?: unknown } | undefined} */ (event?.data)?.name ?? '');
}

export class Hall {
  /** @type {Map<string, HTMLButtonElement>} */
  #seats = new Map();

  /**
   * @param {HTMLElement} place
   * @param {number[]} rows how many seats each has, from the stage
   * @param {(seat: string, standing: Standing) => void} onChosen
   */
  constructor(place, rows, onChosen) {
    rows.forEach((length, index) => {
      const row = Object.assign(document.createElement('div'), { className: 'row' });
      const letter = String.fromCharCode(65 + index);
      row.dataset.row = letter;
      for (let number = 1; number <= length; number++) {
        const seat = letter + number;
        const button = Object.assign(document.createElement('button'), { className: 'seat', type: 'button' });
        Object.assign(button.dataset, { seat, number });
        button.style.setProperty('--from-middle', String(number - (length + 1) / 2));
        button.onclick = () => onChosen(seat, /** @type {Standing} */ (button.dataset.is));
        this.#seats.set(seat, button);
        row.append(button);
      }
      place.append(row);
    });
  }

  /**
   * @param {ReadonlyMap<string, SeenEvent>} state
   * @param {string} me
   */
  show(state, me) {
    for (const [seat, button] of this.#seats) {
      const standing = standingOf(state.get(seat), me);
      const name = nameIn(state.get(seat));
      button.dataset.is = standing;
      button.textContent = [...name][0] ?? button.dataset.number ?? '';
      button.title = `${seat}, ${SAID[standing]}${standing === 'taken' ? ` by ${name}` : ''}`;
      button.setAttribute('aria-label', button.title);
      button.setAttribute('aria-disabled', String(standing === 'taken' || standing === 'returning'));
    }
  }
}
