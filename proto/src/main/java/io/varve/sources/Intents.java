package io.varve.sources;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Reaction;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The storage layout of intents and verdicts ({@code docs/local-first-reference.md}). In any log, a
 * client has one source for each.
 */
public final class Intents {
  /** The prefix of intent sources, followed by the client id. */
  public static final String SOURCES = SystemSource.PREFIX + "intents/";

  /** The prefix of verdict sources, followed by the client id. */
  public static final String VERDICT_SOURCES = SystemSource.PREFIX + "verdicts/";

  /** The event type of an acceptance, which follows the decided events in the same append. */
  public static final String ACCEPTED = "IntentAccepted";

  /** The event type of a refusal. */
  public static final String REFUSED = "IntentRefused";

  /** The tag prefix on an intent's decided events, followed by the intent id. */
  public static final String TAG = SystemSource.PREFIX + "intent:";

  /** The tag prefix that a gateway puts on a user's events, followed by the user id. */
  public static final String USER_TAG = SystemSource.PREFIX + "user:";

  /** The tag that a gateway puts on live appends without a user, which have no origin either. */
  public static final String DEVICE_TAG = SystemSource.PREFIX + "device";

  /** The metadata key under which the gateway records the requester. */
  public static final String ASKER = "_varve";

  /** The metadata key for the id of the intent that this one builds on. */
  public static final String BUILDS_ON = "buildsOn";

  /**
   * The fixed group id of verdict reactions. It gives an intent one verdict whichever group
   * delivers it, and its mark records how far a client's intents are decided.
   */
  public static final UUID MARK = new UUID(0, 1);

  private static final ByteString MARK_BYTES =
      ByteString.copyFrom(
          ByteBuffer.allocate(16)
              .putLong(MARK.getMostSignificantBits())
              .putLong(MARK.getLeastSignificantBits())
              .array());

  private static final Pattern ID = Pattern.compile("[A-Za-z0-9_-]{1,64}");

  /** Describes valid ids in error messages. */
  public static final String ID_RULE = "1 to 64 characters of A-Za-z0-9_-";

  private Intents() {}

  public static boolean isId(String id) {
    return ID.matcher(id).matches();
  }

  public static boolean areIn(String source) {
    return source.startsWith(SOURCES);
  }

  public static boolean verdictsAreIn(String source) {
    return source.startsWith(VERDICT_SOURCES);
  }

  /** Returns the verdict source for an intent source. */
  public static String verdictSource(String intentSource) {
    return VERDICT_SOURCES + intentSource.substring(SOURCES.length());
  }

  /** The key of a verdict whose intent has no id of its own, as when it was erased. */
  public static String keyAt(long intentPosition) {
    return "@" + intentPosition;
  }

  /**
   * Returns the reaction for a verdict's append. It names no log, because both sources are in the
   * same one.
   */
  public static Reaction reaction(String intentSource, long version) {
    return Reaction.newBuilder()
        .setGroupId(MARK_BYTES)
        .setSource(intentSource)
        .setVersion(version)
        .build();
  }

  public static boolean isVerdict(Reaction reaction) {
    return reaction.getGroupId().equals(MARK_BYTES);
  }
}
