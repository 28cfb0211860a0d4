/**
 * Test support for applications: a complete node inside the test process.
 *
 * <pre>{@code
 * @VarveTest
 * class AccountsTest {
 *   @Test
 *   void opens(VarveClient client) {
 *     client.append(NewEvent.builder("account-17", "AccountOpened").build());
 *   }
 * }
 * }</pre>
 *
 * <p>Use {@link io.varve.testkit.VarveTest} with JUnit, or {@link io.varve.testkit.EmbeddedVarve}
 * without it.
 */
@NullMarked
package io.varve.testkit;

import org.jspecify.annotations.NullMarked;
