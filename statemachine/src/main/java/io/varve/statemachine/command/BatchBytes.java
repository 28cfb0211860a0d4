package io.varve.statemachine.command;

import static io.varve.statemachine.command.WireFields.number;
import static io.varve.statemachine.command.WireFields.sized;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An {@link AppendBatch} command whose appends are still encoded.
 *
 * @param format the command's format level
 * @param logs the log name of each append; empty if all go to the default log
 */
public record BatchBytes(
    int format,
    long recordedMicros,
    ByteString saltSeed,
    List<AppendBytes> appends,
    List<String> logs) {

  /** Converts a parsed batch. */
  public static BatchBytes of(int format, AppendBatch batch) {
    return new BatchBytes(
        format,
        batch.getRecordedMicros(),
        batch.getSaltSeed(),
        batch.getAppendsList().stream().map(AppendBytes::of).toList(),
        batch.getLogsList());
  }

  /**
   * Reads the command at the start of an array.
   *
   * @return empty unless the command is a batch with only known fields, in field order
   */
  public static Optional<BatchBytes> read(byte[] command, int length) {
    WireFields in = new WireFields();
    in.start(command, 0, length);
    long format = in.takes(number(Command.FORMAT_FIELD_NUMBER), length) ? in.varint() : 0;
    if (!in.takes(sized(Command.APPEND_BATCH_FIELD_NUMBER), length) || in.enter() != length) {
      return Optional.empty();
    }
    long recordedMicros =
        in.takes(number(AppendBatch.RECORDED_MICROS_FIELD_NUMBER), length) ? in.varint() : 0;
    int seedLength = in.takes(sized(AppendBatch.SALT_SEED_FIELD_NUMBER), length) ? in.skip() : 0;
    int seedEnd = in.offset();
    List<AppendBytes> appends = new ArrayList<>();
    while (in.takes(sized(AppendBatch.APPENDS_FIELD_NUMBER), length)) {
      int size = in.skip();
      appends.add(new AppendBytes(command, in.offset() - size, in.offset()));
    }
    List<String> logs = new ArrayList<>();
    while (in.takes(sized(AppendBatch.LOGS_FIELD_NUMBER), length)) {
      int size = in.skip();
      logs.add(size == 0 ? "" : new String(command, in.offset() - size, size, UTF_8));
    }
    if (!in.isAt(length)) {
      return Optional.empty();
    }
    ByteString seed = ByteString.copyFrom(command, seedEnd - seedLength, seedLength);
    return Optional.of(new BatchBytes((int) format, recordedMicros, seed, appends, logs));
  }
}
