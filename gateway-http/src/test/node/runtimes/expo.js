// Expo's modules need native code, so react-native.mjs supplies substitutes.
export const { fetch, getRandomValues, openDatabaseSync } = globalThis.expo;
