package io.varve.spring;

import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties under {@code varve.read-models.NAME}.
 *
 * @param enabled whether it runs in this instance
 * @param log its log; null = the client's
 * @param rebuildForLog the identity of a log for which checkpoints of another log are discarded
 * @param waitAtStartup whether startup waits until it has caught up and is live
 * @param resetAtStartup whether every start empties its tables and checkpoint
 * @param awaitTimeout the timeout of {@link ReadModels#await}
 */
record ReadModelProperties(
    @DefaultValue("true") boolean enabled,
    @Nullable String log,
    @Nullable UUID rebuildForLog,
    @DefaultValue("true") boolean waitAtStartup,
    @DefaultValue("false") boolean resetAtStartup,
    @DefaultValue("10s") Duration awaitTimeout,
    @DefaultValue("30s") Duration lease,
    @DefaultValue("100") int batchEvents,
    @DefaultValue("10m") Duration handlerTimeout) {}
