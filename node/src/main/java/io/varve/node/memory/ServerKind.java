package io.varve.node.memory;

/** The kinds of server process, with the least memory in which each works under load. */
public enum ServerKind {
  NODE("a node", 512),
  GATEWAY("a gateway", 512),
  DEV("varve dev", 512),
  DEMO("varve demo", 1_024);

  private final String subject;
  private final long minMib;

  ServerKind(String subject, long minMib) {
    this.subject = subject;
    this.minMib = minMib;
  }

  /** Names the process in a message. */
  String subject() {
    return subject;
  }

  long minBytes() {
    return minMib << 20;
  }
}
