package io.varve.example.orders;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.example.orders.billing.InvoiceTable;
import io.varve.spring.ReadModels;
import io.varve.testkit.AwaitGroup;
import io.varve.testkit.EmbeddedVarve;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** The whole service, over HTTP, against a node in this process. */
@SpringBootTest(
    webEnvironment = WebEnvironment.RANDOM_PORT,
    properties = "varve.read-models.invoices.await-timeout=1m")
class OrdersApplicationTest {

  private static final EmbeddedVarve VARVE = EmbeddedVarve.start();

  /** Before Spring makes its beans. */
  @DynamicPropertySource
  static void registerVarveTarget(DynamicPropertyRegistry properties) {
    properties.add("varve.target", VARVE::target);
    // After the context has closed, so that projections can release their leases.
    SpringApplication.getShutdownHandlers().add(VARVE::close);
  }

  private final HttpClient http = HttpClient.newHttpClient();

  @Value("${local.server.port}")
  private int port;

  @Test
  void placesAnOrderAndReadsItBack() throws Exception {
    assertThat(post("/products/pie/stock", "{\"quantity\": 3}").body())
        .isEqualTo("{\"product\":\"pie\",\"quantity\":3}");

    HttpResponse<String> placed = put("/orders/o-1", "{\"product\": \"pie\", \"quantity\": 2}");

    assertThat(placed.statusCode()).isEqualTo(201);
    assertThat(placed.body()).contains("\"order\":\"o-1\"", "\"quantity\":2", "\"position\":");
    assertThat(get("/orders/o-1").body()).isEqualTo(placed.body());
    assertThat(get("/products/pie/stock").body()).contains("\"quantity\":1");
    assertThat(get("/orders/o-2").statusCode()).isEqualTo(404);
  }

  @Test
  void rejectsDuplicateOutOfStockAndEmptyOrders() throws Exception {
    post("/products/cake/stock", "{\"quantity\": 1}");
    String one = "{\"product\": \"cake\", \"quantity\": 1}";
    assertThat(put("/orders/c-1", one).statusCode()).isEqualTo(201);

    HttpResponse<String> again = put("/orders/c-1", one);
    assertThat(again.statusCode()).isEqualTo(409);
    assertThat(again.body()).contains("there is an order c-1");

    HttpResponse<String> none = put("/orders/c-2", one);
    assertThat(none.statusCode()).isEqualTo(409);
    assertThat(none.body()).contains("only 0 of cake left");

    assertThat(put("/orders/c-3", "{\"product\": \"cake\", \"quantity\": 0}").statusCode())
        .isEqualTo(400);
  }

  @Test
  void concurrentOrdersDoNotOversell() throws Exception {
    post("/products/tart/stock", "{\"quantity\": 3}");
    List<CompletableFuture<HttpResponse<String>>> orders = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      String body = "{\"product\": \"tart\", \"quantity\": 1}";
      HttpRequest request = request("/orders/t-" + i).PUT(BodyPublishers.ofString(body)).build();
      orders.add(http.sendAsync(request, BodyHandlers.ofString()));
    }
    long placed =
        orders.stream()
            .map(order -> order.join().statusCode())
            .filter(status -> status == 201)
            .count();

    assertThat(placed).isEqualTo(3);
    assertThat(get("/products/tart/stock").body()).contains("\"quantity\":0");
  }

  @Test
  void billsANewSubscription(@Autowired ReadModels readModels) throws Exception {
    String ada = "{\"email\": \"ada@example.com\", \"cents\": 900}";
    assertThat(put("/subscriptions/s-1", ada).statusCode()).isEqualTo(201);
    assertThat(put("/subscriptions/s-2", ada).statusCode()).isEqualTo(409);
    assertThat(put("/subscriptions/s-2", "{\"cents\": 900}").statusCode()).isEqualTo(400);

    AwaitGroup.done(VARVE.client(), "billing");
    readModels.await(InvoiceTable.class, VARVE.client().head().position());
    assertThat(get("/subscriptions/s-1/invoices").body())
        .isEqualTo("[{\"number\":1,\"cents\":900}]");
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return http.send(request(path).GET().build(), BodyHandlers.ofString());
  }

  private HttpResponse<String> post(String path, String json)
      throws IOException, InterruptedException {
    return http.send(
        request(path).POST(BodyPublishers.ofString(json)).build(), BodyHandlers.ofString());
  }

  private HttpResponse<String> put(String path, String json)
      throws IOException, InterruptedException {
    return http.send(
        request(path).PUT(BodyPublishers.ofString(json)).build(), BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
        .timeout(Duration.ofMinutes(1))
        .header("Content-Type", "application/json");
  }
}
