package io.varve.example.orders;

import io.varve.client.VarveClient;
import io.varve.client.commands.Commands;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.example.orders.billing.BillingEvent;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** Starts the service. It needs a cluster: {@code ./varve demo} starts one. */
@SpringBootApplication
public class OrdersApplication {

  /** Starts the service. */
  public static void main(String[] arguments) {
    SpringApplication.run(OrdersApplication.class, arguments);
  }

  /** How events are written and read: as JSON, by their classes. */
  @Bean
  EventCodec codec() {
    return EventCodec.json(EventTypes.of(StockEvent.class, BillingEvent.class));
  }

  /** Executes commands over the starter's client. Their handle() methods can take beans. */
  @Bean
  Commands commands(VarveClient varve, EventCodec codec, ApplicationContext context) {
    return Commands.builder(varve).codec(codec).collaboratorsFrom(context::getBean).build();
  }
}
