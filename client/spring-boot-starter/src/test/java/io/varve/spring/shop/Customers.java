package io.varve.spring.shop;

import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;

interface Customers extends JpaRepository<Customer, String> {
  @Modifying
  @Query("UPDATE Customer c SET c.cents = c.cents + ?2 WHERE c.source = ?1")
  int add(String source, long cents);
}
