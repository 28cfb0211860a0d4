package io.varve.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.commands.EventType;
import io.varve.client.groups.Delivered;
import io.varve.testing.Eventually;
import io.varve.testkit.AwaitGroup;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Annotated handlers of groups, in an application against a node. */
@VarveTest
class GroupHandlerTest {
  @EnableAutoConfiguration
  static class Application {}

  @EventType("OrderPlaced")
  record OrderPlaced(long total) {}

  static class Receipts {
    // snippet: spring
    @GroupHandler("receipts")
    void send(OrderPlaced order, Delivered delivered) {
      delivered.append(
          NewEvent.builder("receipts", "ReceiptSent").data("" + order.total()).build());
    }
    // end
  }

  static class Wrong {
    @GroupHandler("wrong")
    boolean handle(OrderPlaced order) {
      return order.total() > 0;
    }
  }

  private static ApplicationContextRunner application(EmbeddedVarve varve, Class<?> handlers) {
    return new ApplicationContextRunner()
        .withUserConfiguration(Application.class, handlers)
        .withPropertyValues("varve.target=" + varve.target());
  }

  @Test
  void aHandlerRunsWithItsApplicationAndItsEndIsReported(EmbeddedVarve varve) {
    VarveClient shop = varve.client().log("shop");
    varve.client().logs().create("shop");
    shop.append(NewEvent.builder("order-1", "OrderPlaced").data("{\"total\":40}").build());
    ApplicationContextRunner application =
        application(varve, Receipts.class)
            .withPropertyValues(
                "varve.groups.receipts.log=shop", "varve.groups.receipts.concurrency=2");
    application.run(context -> AwaitGroup.done(shop, "receipts"));
    assertThat(shop.version("receipts")).isOne();
    assertThat(shop.groups().describe("receipts").consumers()).isEmpty();

    shop.groups().delete("receipts");
    application
        .withPropertyValues("varve.groups.receipts.create=false")
        .run(
            context -> {
              HealthCheck health =
                  new HealthCheck(
                      shop,
                      new VarveProperties.Health(Eventually.TIMEOUT),
                      context.getBeanProvider(GroupConsumers.class));
              Eventually.holds(() -> !health.ask().up());
              assertThat(health.ask().details().get("endedConsumers"))
                  .asString()
                  .contains("receipts", "there is no group");
            });
  }

  @Test
  void whatCannotWorkStopsTheStart(EmbeddedVarve varve) {
    application(varve, Wrong.class)
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("cannot be a @GroupHandler"));
    application(varve, Receipts.class)
        .withPropertyValues("varve.groups.reciepts.concurrency=2")
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("varve.groups.reciepts is set, and no method"));
  }
}
