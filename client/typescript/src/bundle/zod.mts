// The entry point for bundlers. The main one loads all that this one shares with it.
import './index.mjs';

export * from '../zod.js';
