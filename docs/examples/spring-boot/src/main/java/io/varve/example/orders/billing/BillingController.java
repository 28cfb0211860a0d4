package io.varve.example.orders.billing;

import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.client.commands.EventSourceId;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Subscriptions over HTTP. */
@RestController
record BillingController(Commands commands, Invoices table) {
  record SignUp(String email, long cents) {
    SignUp {
      if (email == null || !email.contains("@") || cents < 1) {
        throw new IllegalArgumentException("a sign-up needs an email address and a positive price");
      }
    }
  }

  @PutMapping("/subscriptions/{id}")
  ResponseEntity<Void> subscribe(@PathVariable String id, @RequestBody SignUp request) {
    EventSourceId source = EventSourceId.of(Subscription.PREFIX + id);
    var result = commands.execute(new Subscribe(source, request.email(), request.cents()));
    return new ResponseEntity<>(
        result instanceof CommandResult.Appended ? HttpStatus.CREATED : HttpStatus.CONFLICT);
  }

  @DeleteMapping("/subscriptions/{id}")
  ResponseEntity<Void> cancel(@PathVariable String id) {
    var result = commands.execute(new Cancel(EventSourceId.of(Subscription.PREFIX + id)));
    return new ResponseEntity<>(
        result instanceof CommandResult.Appended ? HttpStatus.NO_CONTENT : HttpStatus.CONFLICT);
  }

  @GetMapping("/subscriptions/{id}/invoices")
  List<Invoiced> invoices(@PathVariable String id) {
    return table.findBySourceOrderByVersion(Subscription.PREFIX + id).stream()
        .map(invoice -> new Invoiced(invoice.number, invoice.cents))
        .toList();
  }
}
