package io.varve.example.orders.billing;

import java.util.List;
import org.springframework.data.jpa.repository.JpaRepository;

interface Invoices extends JpaRepository<Invoice, Long> {
  List<Invoice> findBySourceOrderByVersion(String source);
}
