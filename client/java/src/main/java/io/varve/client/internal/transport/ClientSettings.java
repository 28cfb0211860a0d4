package io.varve.client.internal.transport;

import io.varve.client.RetryPolicy;
import io.varve.client.TlsOptions;
import io.varve.client.Tracing;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;

/** The settings from {@link io.varve.client.VarveClient.Builder}, which documents them. */
public record ClientSettings(
    List<String> targets,
    String log,
    Optional<UUID> logIdentity,
    Duration deadline,
    Duration connectTimeout,
    RetryPolicy retry,
    int appendWindow,
    int appendQueue,
    Optional<Executor> executor,
    Optional<TlsOptions> tls,
    Optional<String> token,
    boolean learnAddresses,
    Duration subscriptionSilence,
    Tracing tracing,
    boolean causation) {}
