package io.varve.peers;

/**
 * What a load writes to.
 *
 * @param keys how many keys or sources exist beforehand; with 0, every write creates one
 * @param logs how many of Varve's logs they are spread over
 */
record Shape(int inFlight, int keys, int logs) {}
