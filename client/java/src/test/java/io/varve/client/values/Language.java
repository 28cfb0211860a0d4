package io.varve.client.values;

enum Language {
  JAVA,
  JAVASCRIPT,
  PYTHON
}
