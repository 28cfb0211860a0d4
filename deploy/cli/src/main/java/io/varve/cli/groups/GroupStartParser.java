package io.varve.cli.groups;

import io.varve.cli.command.UsageException;
import io.varve.client.GroupStart;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;

/** Parses a group's start position. */
final class GroupStartParser {
  static final String LABEL = "first|head|POSITION|TIME";

  private GroupStartParser() {}

  static GroupStart parse(String flag, String text) {
    try {
      if (text.equals("first") || text.equals("head")) {
        return text.equals("head") ? GroupStart.head() : GroupStart.first();
      }
      if (text.matches("[1-9][0-9]{0,17}")) {
        return new GroupStart.AfterPosition(Long.parseLong(text) - 1);
      }
      return new GroupStart.AfterTime(OffsetDateTime.parse(text).toInstant().minusNanos(1));
    } catch (DateTimeParseException e) {
      throw new UsageException(
          flag
              + " is first, head, a position from 1 on, or a time like 2026-03-01T12:00:00Z: "
              + text);
    }
  }
}
