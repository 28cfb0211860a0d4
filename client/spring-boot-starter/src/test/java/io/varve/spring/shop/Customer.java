package io.varve.spring.shop;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Customer {
  @Id String source = "";

  @Column(length = 10)
  String name = "";

  long cents;

  Customer() {}

  Customer(String source) {
    this.source = source;
  }
}
