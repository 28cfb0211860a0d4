package io.varve.spring;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties under {@code varve.read-models.NAME}.
 *
 * @param enabled whether it runs in this instance
 * @param log its log; null = the client's
 * @param generation replaces the annotation's lower one, as after a restore
 * @param waitAtStartup whether startup waits until it has caught up and is live
 * @param resetAtStartup whether every start empties its tables and checkpoint
 * @param awaitTimeout the timeout of {@link ReadModels#await}
 */
record ReadModelProperties(
    @DefaultValue("true") boolean enabled,
    @Nullable String log,
    @Nullable Integer generation,
    @DefaultValue("true") boolean waitAtStartup,
    @DefaultValue("false") boolean resetAtStartup,
    @DefaultValue("10s") Duration awaitTimeout,
    @DefaultValue("30s") Duration lease,
    @DefaultValue("100") int batchEvents,
    @DefaultValue("10m") Duration handlerTimeout) {}
