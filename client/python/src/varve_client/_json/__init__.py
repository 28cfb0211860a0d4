"""JSON payloads, in the form that the Java client reads and writes."""
