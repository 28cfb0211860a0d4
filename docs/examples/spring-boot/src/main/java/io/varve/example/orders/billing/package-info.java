/** Monthly subscriptions and their invoices. */
@NullMarked
package io.varve.example.orders.billing;

import org.jspecify.annotations.NullMarked;
