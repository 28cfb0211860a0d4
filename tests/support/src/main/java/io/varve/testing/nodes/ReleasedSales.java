package io.varve.testing.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Checks the read model {@code sales} of {@link ReleasedIntegrations}, in any client.
 *
 * <p>Each client has a program that runs a variant of that read model up to the log's head. It
 * reports {@code refused: REASON} or each {@code parked SOURCE}, and then the rows in the order of
 * their insertion. A row names the variant that wrote it, so a rebuild would show.
 *
 * <ul>
 *   <li>{@code released}, with which the release has stopped, is generation 2. It handles {@code
 *       Sold} under {@code customer/}, fails for a negative sale, and skips {@code Viewed}.
 *   <li>{@code unchanged} is the same, and {@code fixed} accepts a negative sale.
 *   <li>{@code older} is generation 1, which the release has run first.
 *   <li>{@code other-sources} reads {@code supplier/}, and {@code other-handlers} also handles
 *       {@code Viewed}.
 *   <li>{@code late-handler} also handles {@code Named}, which the others know, but have never met.
 * </ul>
 */
public final class ReleasedSales {
  private static final List<String> RELEASED =
      List.of("customer/ada 1 released", "customer/bob 2 released", "customer/ada 5 released");
  private static final List<String> UNPARKED =
      List.of("customer/bob -3 fixed", "customer/bob 4 fixed", "customer/bob 7 fixed");

  /** By variant, the recorded fact that its refusal must name. */
  private static final Map<String, String> REFUSALS =
      Map.of("older", "generation", "other-sources", "customer/", "other-handlers", "Viewed");

  private ReleasedSales() {}

  /** Takes a client's program, as a function from the variant to the lines that it reports. */
  public static void assertResumes(Path sample, Function<String, List<String>> program) {
    // The refusals come first, because a successful start would record the selection itself.
    REFUSALS.forEach((variant, reason) -> {
      List<String> lines = program.apply(variant);
      assertThat(lines).as(variant).first().asString().startsWith("refused: ").contains(reason);
      assertThat(lines.subList(1, lines.size())).as(variant).isEqualTo(RELEASED);
    });

    // 0.8 has recorded each type without a handler as skipped.
    String next = ReleasedIntegrations.isFrom09(sample) ? "late-handler" : "unchanged";
    List<String> later = List.of("customer/ada 6 " + next, "customer/cy 8 " + next);
    assertThat(program.apply(next))
        .isEqualTo(concat(List.of("parked customer/bob"), RELEASED, later));
    assertThat(program.apply("fixed")).isEqualTo(concat(RELEASED, later, UNPARKED));
  }

  private static List<String> concat(List<String> first, List<String> second, List<String> third) {
    return Stream.of(first, second, third).flatMap(List::stream).toList();
  }
}
