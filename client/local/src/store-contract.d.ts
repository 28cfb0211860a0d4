import type { StoreBackend } from './varve-local.js';

/** The argument of `customStore`. */
export type Connect = (name: string) => StoreBackend | Promise<StoreBackend>;

export interface ContractTest {
  readonly name: string;
  /** Rejects if the backend breaks the contract. */
  readonly run: () => Promise<void>;
}

/** The tests that a backend must pass, for any test framework. Each calls `createStorage` once, for new and empty storage. */
export function storeContract(createStorage: () => Connect | Promise<Connect>): ContractTest[];
