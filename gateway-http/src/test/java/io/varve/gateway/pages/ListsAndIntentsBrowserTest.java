package io.varve.gateway.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Erasures;
import io.varve.client.VarveClient;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.commands.Rejection;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.intents.IntentHandlers;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import io.varve.sources.Intents;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A browser follows a list, and has its intents decided by a handler. */
@Tag("system")
class ListsAndIntentsBrowserTest {
  private static final String OPEN =
      """
      const { openVarve } = await import('/varve-local.js');
      window.streamed = '';
      const watched = async (url, request) => {
        if (args[0] === 'offline') throw new Error('offline');
        const response = await fetch(url, request);
        if (!url.includes('/v1/stream')) return response;
        const transform = (bytes, out) => (streamed += new TextDecoder().decode(bytes), out.enqueue(bytes));
        return new Response(response.body.pipeThrough(new TransformStream({ transform })), response);
      };
      window.varve = await openVarve({ fetch: watched });
      window.halls = varve.list('canvas/t-hall/');
      await halls.ready;
      window.text = () => [...halls.state].map(([hall, seats]) => hall.at(-1) + ':' + [...seats].map(([seat, { type }]) => `${seat}=${type}`)).join(' ');
      window.shown = new Set();
      halls.onChange(() => shown.add(text()));
      window.want = (hall, seat) => varve.intend({ type: 'SeatWanted', data: { hall, seat }, source: hall, key: seat });
      """;

  @TempDir Path directory;

  @EventType("SeatWanted")
  record SeatWanted(String hall, String seat) {}

  @EventType("SeatTaken")
  record SeatTaken() {}

  record AlreadyTaken() implements Rejection {}

  @Command
  record TakeSeat(@Key String hall, String seat) {
    Object handle(Decision decision) {
      return seat.equals("A") ? new AlreadyTaken() : EventWith.of(new SeatTaken()).key(seat);
    }
  }

  private static GroupConsumer boxOffice(VarveClient log) {
    log.groups().create("box-office", IntentHandlers.settings());
    return IntentHandlers.builder(EventTypes.of(SeatWanted.class, SeatTaken.class))
        .on(SeatWanted.class, (wanted, intent) -> new TakeSeat(wanted.hall(), wanted.seat()))
        .build()
        .consumer(log, "box-office")
        .start();
  }

  private static void await(Browser browser, String expression, String value) {
    browser.await(
        () -> value + " in place of " + browser.run("return " + expression),
        () -> value.equals(browser.run("return " + expression)));
  }

  @InEachBrowser
  @SuppressWarnings("try") // A consumer works for as long as it is open.
  void offlineIntentsAreDecidedAndShownInList(Browser.Engine engine) {
    try (GatewaySite site = new GatewaySite(directory);
        Browser browser = Browser.open(engine, directory.resolve("profile"))) {
      Consumer<String> reload =
          network -> {
            browser.driver().get(site.uri() + "/openapi.json");
            browser.run(OPEN, network);
          };
      long sold = site.append("canvas/t-hall/1", "A", "1");
      reload.accept("online");
      browser.run("await varve.close();");
      reload.accept("offline");
      browser.run("await want('canvas/t-hall/1', 'A'); await want('canvas/t-hall/2', 'B');");
      reload.accept("offline");
      assertThat(browser.run("return text()")).isEqualTo("1:A=SeatWanted 2:B=SeatWanted");

      reload.accept("online");
      try (var _ = boxOffice(site.log())) {
        await(browser, "text()", "1:A=Appended 2:B=SeatTaken");
      }
      assertThat(browser.run("return [...shown].every((state) => / 2:B=\\w+$/.test(state))"))
          .isEqualTo(true);
      String verdicts = "varve.intents().map(({ state, reason }) => `${state} ${reason}`).join()";
      await(browser, verdicts, "refused AlreadyTaken,accepted undefined");

      browser.run(
          "await halls.append('canvas/t-hall/3', { type: 'Noted', key: 'C', dataJson: `[12345678901234567890,\"${'long '.repeat(20)}\"]` });");
      await(
          browser,
          "halls.state.get('canvas/t-hall/3').get('C').version + ' ' + streamed.includes('long')",
          "1 false");
      assertThat(
              (String)
                  browser.run(
                      "return (await import('/varve-local.js')).dataJson(halls.state.get('canvas/t-hall/3').get('C'))"))
          .isEqualTo(site.events("canvas/t-hall/3").get(0).data().toUtf8());

      site.log().erasures().erase(new Erasures.Selection.Positions(List.of(sold)), "asked");
      await(browser, "text()", "2:B=SeatTaken 3:C=Noted");
      browser.run("await varve.close();");
      reload.accept("offline");
      assertThat(browser.run("return text() + '|' + " + verdicts))
          .isEqualTo("2:B=SeatTaken 3:C=Noted|refused AlreadyTaken,accepted undefined");

      reload.accept("online");
      String verdictSource =
          Intents.VERDICT_SOURCES
              + browser.run(
                  "await want('canvas/t-hall/2', 'D'); await varve.drained(); await varve.close(); return varve.clientId;");
      try (var _ = boxOffice(site.log())) {
        Eventually.holds(() -> site.log().version(verdictSource) == 3);
      }
      site.log().rules().trim(verdictSource, 3);
      // A gateway may still have the verdict among the recent events in its memory.
      site.stop();
      site.start();
      reload.accept("online");
      await(
          browser,
          "varve.intents()[2].state + ' ' + text()",
          "unknown 2:B=SeatTaken,D=SeatTaken 3:C=Noted");
    }
  }
}
