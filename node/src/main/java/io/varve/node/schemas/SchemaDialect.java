package io.varve.node.schemas;

/** What a schema may contain, and what its patterns mean. Fixed when the schema is registered. */
enum SchemaDialect {
  /** Only what nodes of format level 4 compile: JSON Schema 2020-12, with RE2's patterns. */
  RE2,
  /** From level 5: also older drafts and OpenAPI's keywords, with ECMAScript's patterns. */
  ECMASCRIPT
}
