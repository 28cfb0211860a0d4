package io.varve.statemachine.model;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Filter;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.KeyedEventPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * A script of commands and results, in the format of {@code transcripts/README.md}. Replaying it
 * yields the same text with a replica's actual results.
 */
final class Transcript {

  private static final String ANSWER = "=>";

  private final Replica replica;
  private final List<String> output = new ArrayList<>();
  private Optional<AppendBatch.Builder> entry = Optional.empty();
  private Optional<Append.Builder> append = Optional.empty();

  /** The indexes in {@link #output} at which to insert the results of the entry's appends. */
  private final List<Integer> ends = new ArrayList<>();

  private int lastLine;
  private long index;

  private Transcript(Replica replica) {
    this.replica = replica;
  }

  /** Returns the transcript with the replica's results. */
  static String replay(String text, Replica replica) {
    Transcript transcript = new Transcript(replica);
    int number = 0;
    for (String line : text.lines().toList()) {
      number++;
      try {
        transcript.line(line);
      } catch (RuntimeException e) {
        throw new IllegalArgumentException("line " + number + ": " + line, e);
      }
    }
    transcript.endEntry();
    return String.join("\n", transcript.output) + "\n";
  }

  private void line(String line) {
    String stripped = line.strip();
    if (stripped.startsWith(ANSWER)) {
      return; // Expected results are replaced by actual ones.
    }
    if (stripped.isEmpty() || stripped.startsWith("#")) {
      output.add(line);
      return;
    }
    List<String> words = Notation.words(line);
    switch (words.get(0)) {
      case "append" -> {
        endAppend();
        append = Optional.of(Notation.append(words));
        echo(line);
      }
      case "event" -> {
        currentAppend().addEvents(Notation.event(words));
        echo(line);
      }
      case "expect" -> {
        currentAppend().addConditions(Notation.expectation(words));
        echo(line);
      }
      case "scope" -> {
        currentAppend().addConditions(Notation.scope(words));
        echo(line);
      }
      default -> {
        endEntry();
        echo(line);
        statement(words);
      }
    }
  }

  private void statement(List<String> words) {
    switch (words.get(0)) {
      case "founding" -> replica.apply(1, index++, Notation.founding(words).toByteString());
      case "entry" -> entry = Optional.of(Notation.entry(words));
      case "erase" ->
          replica.apply(
              1, index++, Planner.erase(replica.reader(), numbers(words), 0).toByteString());
      case "expire" ->
          replica.apply(
              1,
              index++,
              Planner.expire(replica.reader().stretches(numbers(words), Long.MAX_VALUE))
                  .toByteString());
      case "hash" ->
          answer(
              List.of(
                  replica
                      .reader()
                      .chainHash(numbers(words).get(0))
                      .map(hash -> HexFormat.of().formatHex(hash.toByteArray(), 0, 8))
                      .orElse("unknown")));
      case "restart" -> replica.restart();
      case "head" -> answer(List.of(Long.toString(replica.reader().head())));
      case "version" -> answer(List.of(Long.toString(replica.reader().version(words.get(1)))));
      case "find" -> {
        Optional<AppendOutcome.Appended> found =
            replica.reader().append(Notation.uuid(Notation.value(words.get(1))));
        answer(List.of(found.map(Notation::line).orElse("nothing")));
      }
      case "last" ->
          answer(
              List.of(
                  Long.toString(
                      replica
                          .reader()
                          .lastSequence(
                              Notation.value(words.get(1)), Notation.value(words.get(2))))));
      case "latest" -> answer(latest(Notation.rest(words, 1)));
      case "sources" -> answer(sources(Notation.rest(words, 1)));
      case "position" ->
          answer(
              List.of(
                  Long.toString(
                      replica.reader().positionAt(Notation.number(Notation.value(words.get(1)))))));
      case "read" -> answer(read(Notation.rest(words, 1)));
      default -> throw Notation.unknown(words.get(0));
    }
  }

  private static List<Long> numbers(List<String> words) {
    return Notation.rest(words, 1).stream().map(Notation::number).toList();
  }

  /** {@code latest SOURCE [prefix=P] [after=KEY] [limit=N]}. */
  private List<String> latest(List<String> words) {
    Page asked = Page.of(Notation.rest(words, 1));
    KeyedEventPage page =
        replica
            .reader()
            .latest(words.get(0), asked.prefix(), asked.after(), asked.limit(), Long.MAX_VALUE);
    List<String> lines = new ArrayList<>();
    page.events().forEach(event -> lines.add(Notation.line(event)));
    page.lastKey().ifPresent(key -> lines.add("more after " + key));
    return lines.isEmpty() ? List.of("nothing") : lines;
  }

  /** {@code sources [prefix=P] [after=SOURCE] [limit=N]}. */
  private List<String> sources(List<String> words) {
    Page asked = Page.of(words);
    SourcePage page = replica.reader().sources(asked.prefix(), asked.after(), asked.limit());
    List<String> lines = new ArrayList<>();
    page.sources()
        .forEach(listed ->
            lines.add(
                listed.source() + "@" + listed.version() + ", newest is " + listed.lastPosition()));
    if (page.more()) {
      lines.add("more");
    }
    return lines.isEmpty() ? List.of("nothing") : lines;
  }

  /** The parameters of a paged read. */
  private record Page(String prefix, String after, int limit) {
    static Page of(List<String> words) {
      String prefix = "";
      String after = "";
      int limit = 1_000;
      for (String word : words) {
        switch (Notation.name(word)) {
          case "prefix" -> prefix = Notation.value(word);
          case "after" -> after = Notation.value(word);
          case "limit" -> limit = (int) Notation.number(Notation.value(word));
          default -> throw Notation.unknown(word);
        }
      }
      return new Page(prefix, after, limit);
    }
  }

  /** {@code read [backward] [from=N] [source=S | filter ITEM [or ITEM…]]}. */
  private List<String> read(List<String> words) {
    LogReader reader = replica.reader();
    Direction direction = Direction.FORWARD;
    Optional<Long> from = Optional.empty();
    Optional<String> source = Optional.empty();
    Optional<Filter> filter = Optional.empty();
    for (int i = 0; i < words.size() && filter.isEmpty(); i++) {
      String word = words.get(i);
      switch (Notation.name(word)) {
        case "backward" -> direction = Direction.BACKWARD;
        case "from" -> from = Optional.of(Notation.number(Notation.value(word)));
        case "source" -> source = Optional.of(Notation.value(word));
        case "filter" -> filter = Optional.of(Notation.filter(Notation.rest(words, i + 1)));
        default -> throw Notation.unknown(word);
      }
    }
    long start = from.orElse(direction == Direction.FORWARD ? 1 : Long.MAX_VALUE);
    List<String> lines = new ArrayList<>();
    try (EventCursor cursor =
        filter.isPresent()
            ? reader.filter(filter.get(), start, direction)
            : source.isPresent()
                ? reader.source(source.get(), start, direction)
                : reader.log(start, direction)) {
      Optional<StoredEvent> next = cursor.next();
      while (next.isPresent()) {
        lines.add(Notation.line(next.get()));
        next = cursor.next();
      }
    }
    return lines.isEmpty() ? List.of("nothing") : lines;
  }

  private Append.Builder currentAppend() {
    return append.orElseThrow(() -> new IllegalArgumentException("no append stands above"));
  }

  private void endAppend() {
    append.ifPresent(builder -> {
      entry
          .orElseThrow(() -> new IllegalArgumentException("no entry stands above"))
          .addAppends(builder);
      ends.add(lastLine);
    });
    append = Optional.empty();
  }

  /** Applies the pending entry, if any, and inserts its results. */
  private void endEntry() {
    endAppend();
    if (entry.isEmpty()) {
      return;
    }
    Command command = Planner.command(entry.get());
    entry = Optional.empty();
    ByteString bytes = command.toByteString();
    List<AppendOutcome> outcomes = replica.apply(1, index++, bytes);
    for (int i = outcomes.size() - 1; i >= 0; i--) { // Backward, so that indexes stay valid.
      List<String> lines = new ArrayList<>();
      Notation.lines(outcomes.get(i)).forEach(line -> lines.add("  " + ANSWER + " " + line));
      output.addAll(ends.get(i), lines);
    }
    ends.clear();
  }

  private void echo(String line) {
    output.add(line.stripTrailing());
    lastLine = output.size();
  }

  private void answer(List<String> lines) {
    lines.forEach(line -> output.add(ANSWER + " " + line));
  }
}
