// @ts-check
// What the views share about field indexes.
import { command } from './problems.js';

/**
 * @typedef {{data?: string, metadata?: string, id?: boolean, types?: string[]}} IndexField
 * @typedef {{name: string, fields: IndexField[], ignoreCase: boolean, state: string, remainingPositions: number, totalPositions: number, indexedEvents: number, unindexableEvents: number, unindexablePositions: number[]}} Index
 */

/**
 * @param {string} index
 * @param {string} value
 */
export const fieldFilter = (index, value) => ({ anyOf: [{ fields: [{ index, value }] }] });

/**
 * The command that creates an index, ready to copy.
 *
 * @param {string} definition its name and flags
 * @param {string} log a name that the gateway has accepted, and so no shell syntax
 */
export const createCommand = (definition, log) => command(`varve index create ${definition}${log === 'default' ? '' : ` --log ${log}`} --wait`);
