package io.varve.client.internal.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.AppendId;
import io.varve.client.AppendRequest;
import io.varve.client.DeadlineExceededException;
import io.varve.client.FateUnknownException;
import io.varve.client.InternalException;
import io.varve.client.InvalidArgumentException;
import io.varve.client.Origin;
import io.varve.client.OriginDivergedException;
import io.varve.client.OutcomeUnknownException;
import io.varve.client.OverloadedException;
import io.varve.client.SequenceGapException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.append.AppendRetry.Next;
import io.varve.client.internal.transport.Failure;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when an append is retried, and which error its caller gets otherwise. */
class AppendRetryTest {

  private static final int MAX = 3;

  private static final Failure BUSY = Failure.local("busy");
  private static final Failure INVALID =
      nonRetriable(new InvalidArgumentException("bad", "events"));
  private static final Failure TOO_OLD = nonRetriable(new FateUnknownException("too old"));
  private static final Failure GAP = nonRetriable(new SequenceGapException("gap", 7));

  private static Failure nonRetriable(VarveException exception) {
    return new Failure(exception, false, true, Duration.ZERO);
  }

  /** An append that was sent once. */
  private static AppendOp sent(AppendOp.Naming naming) {
    AppendRequest.Identity identity =
        switch (naming) {
          case AUTOMATIC -> AppendRequest.Automatic.INSTANCE;
          case EXPLICIT -> new AppendRequest.Explicit(new AppendId(new UUID(1, 2), 0));
          case ORIGIN -> new Origin("client", "buffer", 1, List.of());
          case NONE -> AppendRequest.None.INSTANCE;
        };
    AppendOp op = new AppendOp(identity, new byte[0], 0);
    op.sends = 1;
    op.attempts = 1;
    return op;
  }

  @ParameterizedTest
  @EnumSource
  void sentAppendIsRetriedOnlyWithIdOrOrigin(AppendOp.Naming naming) {
    Next expected = naming == AppendOp.Naming.NONE ? Next.GIVE_UP : Next.SEND_AGAIN;
    assertThat(AppendRetry.refused(sent(naming), BUSY, false, MAX)).isEqualTo(expected);
    assertThat(AppendRetry.unanswered(sent(naming), MAX)).isEqualTo(expected);
    // An unsent attempt cannot have committed.
    assertThat(AppendRetry.notSent(sent(naming), BUSY, MAX)).isEqualTo(Next.SEND_AGAIN);
  }

  @ParameterizedTest
  @EnumSource
  void nonRetriableFailureIsNotRetried(AppendOp.Naming naming) {
    assertThat(AppendRetry.refused(sent(naming), INVALID, false, MAX)).isEqualTo(Next.GIVE_UP);
    assertThat(AppendRetry.notSent(sent(naming), INVALID, MAX)).isEqualTo(Next.GIVE_UP);
  }

  @Test
  void attemptsAreBounded() {
    AppendOp op = sent(AppendOp.Naming.AUTOMATIC);
    op.attempts = MAX;

    assertThat(AppendRetry.refused(op, BUSY, false, MAX)).isEqualTo(Next.GIVE_UP);
    assertThat(AppendRetry.unanswered(op, MAX)).isEqualTo(Next.GIVE_UP);
    assertThat(AppendRetry.notSent(op, BUSY, MAX)).isEqualTo(Next.GIVE_UP);
  }

  @Test
  void closedOrCancelledAppendIsNotRetried() {
    AppendOp op = sent(AppendOp.Naming.AUTOMATIC);
    op.open = false;
    assertThat(AppendRetry.refused(op, BUSY, false, MAX)).isEqualTo(Next.GIVE_UP);

    AppendOp cancelled = sent(AppendOp.Naming.AUTOMATIC);
    cancelled.cancel(false);
    assertThat(AppendRetry.unanswered(cancelled, MAX)).isEqualTo(Next.GIVE_UP);
  }

  @ParameterizedTest
  @CsvSource({
    "AUTOMATIC, 1, false, SEND_AGAIN_RENAMED",
    "AUTOMATIC, 2, false, SEND_AGAIN_RENAMED",
    // An earlier attempt may have committed under this id.
    "AUTOMATIC, 2, true, GIVE_UP",
    "EXPLICIT, 1, false, GIVE_UP",
  })
  void staleIdIsRenewedOnlyIfAutomaticAndUncommitted(
      AppendOp.Naming naming, int sends, boolean maybeCommitted, Next expected) {
    AppendOp op = sent(naming);
    op.sends = sends;
    op.maybeCommitted = maybeCommitted;

    assertThat(AppendRetry.refused(op, TOO_OLD, false, MAX)).isEqualTo(expected);
  }

  @Test
  void sequenceGapIsRetriedOnlyIfPredecessorIsRetried() {
    AppendOp op = sent(AppendOp.Naming.ORIGIN);

    assertThat(AppendRetry.refused(op, GAP, true, MAX)).isEqualTo(Next.SEND_AGAIN);
    assertThat(AppendRetry.refused(op, GAP, false, MAX)).isEqualTo(Next.GIVE_UP);
  }

  @Test
  void possiblyCommittedAppendIsUnknownUnlessErrorIsDefinitive() {
    AppendOp op = sent(AppendOp.Naming.EXPLICIT);
    VarveException busy = BUSY.exception();
    assertThat(AppendRetry.givenUp(op, busy)).isSameAs(busy);

    op.maybeCommitted = true;

    assertThat(AppendRetry.givenUp(op, busy))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessage("the answer was lost: busy")
        .hasCause(busy);
    assertThat(((OutcomeUnknownException) AppendRetry.givenUp(op, busy)).appendId())
        .map(AppendId::id)
        .contains(new UUID(1, 2));
    for (VarveException certain :
        new VarveException[] {
          TOO_OLD.exception(), GAP.exception(), new OriginDivergedException("other", "events")
        }) {
      assertThat(AppendRetry.givenUp(op, certain)).isSameAs(certain);
    }
    for (VarveException unknown :
        new VarveException[] {
          new OutcomeUnknownException("unknown", Optional.empty(), null),
          new InternalException("unknown", null)
        }) {
      assertThat(AppendRetry.givenUp(op, unknown))
          .isInstanceOf(OutcomeUnknownException.class)
          .hasMessage("unknown");
    }
  }

  @Test
  void expiredAppendReportsLastFailure() {
    AppendOp op = sent(AppendOp.Naming.AUTOMATIC);
    assertThat(AppendRetry.expired(op, null))
        .isInstanceOf(DeadlineExceededException.class)
        .hasMessage("not sent within the deadline");
    assertThat(AppendRetry.expired(op, BUSY))
        .isInstanceOf(UnavailableException.class)
        .hasMessage("not appended within the deadline: busy");

    VarveException overloaded = new OverloadedException("full", Duration.ofSeconds(1));
    op.lastFailure = nonRetriable(overloaded);
    assertThat(AppendRetry.expired(op, BUSY)).isSameAs(overloaded);

    op.maybeCommitted = true;
    assertThat(AppendRetry.expired(op, null))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessage("no answer within the deadline: full");
  }

  @Test
  void unknownOutcomeMessageNeverClaimsNothingWasAppended() {
    AppendOp op = sent(AppendOp.Naming.AUTOMATIC);
    op.maybeCommitted = true;
    Failure refused = Failure.local("no leader is known; nothing was appended");

    assertThat(AppendRetry.expired(op, refused))
        .hasMessage("no answer within the deadline: no leader is known");
    assertThat(AppendRetry.givenUp(op, refused.exception()))
        .hasMessage("the answer was lost: no leader is known");
  }
}
