package io.varve.http;

/**
 * The result of a health check.
 *
 * @param text one line, for operators
 */
public record HealthReport(boolean healthy, String text) {}
