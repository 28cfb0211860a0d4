package io.varve.spring;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** The persistence contexts of a JPA transaction manager. Loaded only if JPA is present. */
final class JpaSessions {
  private static final boolean HAS_HIBERNATE =
      ClassUtils.isPresent("org.hibernate.Session", JpaSessions.class.getClassLoader());

  private final JpaTransactionManager manager;
  private final EntityManagerFactory factory;

  private JpaSessions(JpaTransactionManager manager) {
    this.manager = manager;
    this.factory = Objects.requireNonNull(manager.getEntityManagerFactory());
  }

  /** Empty for other transaction managers. */
  static Optional<JpaSessions> of(Object manager) {
    return manager instanceof JpaTransactionManager jpa
        ? Optional.of(new JpaSessions(jpa))
        : Optional.empty();
  }

  @Nullable DataSource dataSource() {
    return manager.getDataSource();
  }

  private Optional<EntityManager> bound() {
    return TransactionSynchronizationManager.getResource(factory)
            instanceof EntityManagerHolder holder
        ? Optional.of(holder.getEntityManager())
        : Optional.empty();
  }

  void flushAndClear() {
    EntityManager entities = bound().orElseThrow();
    entities.flush();
    entities.clear();
  }

  boolean recreatesSchema() {
    Object action = factory.getProperties().get("hibernate.hbm2ddl.auto");
    return "create".equals(action) || "create-drop".equals(action);
  }

  /** The schema of entities that name none, if Hibernate has one of its own. */
  Optional<String> defaultSchema() {
    return Optional.ofNullable(factory.getProperties().get("hibernate.default_schema"))
        .map(schema -> schema.toString().replaceAll("[\"`]", ""))
        .filter(schema -> !schema.isEmpty());
  }

  /**
   * Outside a transaction, a context is bound by open-in-view. Hibernate holds its connection from
   * the first query to the end of the request, and answers later queries with the entities it has.
   *
   * @return what could not be released, and the remedy
   */
  Optional<String> releaseOpenSession() {
    return bound().filter(any -> HAS_HIBERNATE).flatMap(WithHibernate::release);
  }

  private static final class WithHibernate {
    static Optional<String> release(EntityManager entities) {
      if (!(entities.getDelegate() instanceof SessionImplementor session)) {
        return Optional.empty();
      }
      boolean changed = session.isDirty();
      if (!changed) {
        session.clear();
      }
      // The next query takes another connection.
      session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
      return changed
          ? Optional.of(
              "with unsaved changes to entities. These keep all of the request's entities attached, so queries may return their older state. Save the changes first")
          : Optional.empty();
    }
  }
}
