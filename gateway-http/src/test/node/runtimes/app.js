import './globals.js';
import { storeContract } from 'varve-local/store-contract';
import { open } from './manual-react-native.js';

globalThis.app = { open, storeContract };
