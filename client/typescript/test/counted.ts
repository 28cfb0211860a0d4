// A state for tests whose commands only need to load something.
import { aggregate, eventType } from '../src/index.js';

export const T = eventType('T');

/** How many events of the type `T` a selection has. */
export const Count = aggregate({ events: [T], initial: () => 0, evolve: (count) => count + 1, cacheSize: 0 });
