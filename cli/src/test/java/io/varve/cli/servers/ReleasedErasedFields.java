package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErasedFields;
import io.varve.client.Erasures.Selection;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.Filter;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.proto.features.Capability;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/**
 * Checks the five payments of a {@link ReleasedNode}, which are at the positions 1 to 5.
 *
 * <p>Before the first backup, Ada's has lost all personal fields, and Dee's and Eve's their names.
 * After it, Bob's and Dee's have lost all personal fields, and Eve's was erased whole. Cy's is
 * unchanged.
 */
final class ReleasedErasedFields {
  private static final String LOG = "fields";

  /** The second was restored from the first backup, and has repeated the later erasures. */
  static final List<String> LOGS = List.of(LOG, "fields-copy");

  private static final ErasedFields PERSONAL =
      ErasedFields.data("/name", "/lines/*/note").withMetadata("/agent").withTags("email");

  private ReleasedErasedFields() {}

  static boolean areIn(ReleasedNode node) throws IOException {
    return Capability.FIELD_ERASURE.isIn(node.formatLevel());
  }

  static void assertLaterErasuresAreOnlyInRaftLog(ReleasedNode node) {
    assertThat(node.inspect(LOG).done().get("head").asInt())
        .as("five payments and three notices")
        .isEqualTo(8);
  }

  /** A restore may have appended to each log. */
  static void assertIntact(ReleasedNode node) throws IOException {
    try (VarveClient client = VarveClient.builder().target(node.address()).build()) {
      for (String log : LOGS) {
        assertThat(node.cli().run("export", "--log", log).out())
            .startsWith(Files.readString(node.saved(log + ".jsonl")));
        assertErased(client.log(log));
      }
    }
    assertThat(node.cli().run("read", "--source", "_varve/erasures", "--json").out())
        .startsWith(Files.readString(node.saved("erasures.jsonl")));
  }

  static void assertErased(ReleasedNode node) {
    try (VarveClient client = VarveClient.builder().target(node.address()).build()) {
      assertErased(client.log(LOG));
    }
  }

  private static void assertErased(VarveClient log) {
    assertThat(read(log, Filter.tags("region:eu")))
        .map(ReleasedErasedFields::describe)
        .containsExactly(erased(1), erased(2), payment(3, "Cy"), erased(4));
    assertThat(history(log, 5).getFirst().isErased()).isTrue();
    for (int account : List.of(1, 2, 4)) {
      assertThat(FieldErasureNotice.of(history(log, account).getLast()))
          .map(FieldErasureNotice::versions)
          .contains(List.of(1L));
    }
    for (String name : List.of("Ada", "Bob", "Cy", "Dee", "Eve")) {
      for (Filter label : List.of(Filter.field("name", name), Filter.tags("email:" + name))) {
        assertThat(read(log, label)).as("%s", label).hasSize(name.equals("Cy") ? 1 : 0);
      }
    }
  }

  /** Events that have lost fields can lose more, or be erased whole, and the store stays sound. */
  static void assertErasuresContinue(VarveClient client) {
    VarveClient log = client.log(LOG);
    Selection all = new Selection.Prefix("account/");
    assertThat(log.erasures().eraseFields(all, PERSONAL, "test").events()).as("only Cy's").isOne();
    log.erasures().erase(new Selection.Source("account/1"), "test");
    log.erasures()
        .eraseFields(new Selection.Source("account/2"), ErasedFields.data("/amount"), "test");

    assertThat(history(log, 1).getFirst().isErased()).isTrue();
    assertThat(read(log, Filter.tags("region:eu")))
        .map(ReleasedErasedFields::describe)
        .containsExactly(erased(2).replace("2.10", "null"), erased(3), erased(4));
  }

  static void assertAuditPasses(ReleasedNode stopped) {
    for (String log : LOGS) {
      assertThat(stopped.inspect(log).done().get("outcome").asString()).as(log).isEqualTo("sound");
    }
  }

  private static String describe(Event payment) {
    return payment.data().toUtf8() + " " + payment.metadata().toUtf8() + " " + payment.tags();
  }

  private static String payment(int account, String name) {
    return """
    {"amount":%d.10,"name":"%2$s","lines":[{"note":"for %2$s","items":2},{"items":3}]} \
    {"agent":"phone of %2$s","trace":"t"} [email:%2$s, region:eu]\
    """
        .formatted(account, name);
  }

  private static String erased(int account) {
    return """
    {"amount":%d.10,"name":null,"lines":[{"note":null,"items":2},{"items":3}]} \
    {"agent":null,"trace":"t"} [region:eu]\
    """
        .formatted(account);
  }

  private static List<Event> read(VarveClient log, Filter filter) {
    return log.read(ReadOptions.matching(filter)).stream().toList();
  }

  private static List<Event> history(VarveClient log, int account) {
    return log.read(ReadOptions.builder().source("account/" + account).build()).stream().toList();
  }
}
