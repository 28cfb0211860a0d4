package io.varve.sources;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Reaction;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * How intents and their verdicts stand in a log ({@code docs/intents.md}). Each client has a source
 * of each, in any log.
 */
public final class Intents {
  /** Followed by a client's id. */
  public static final String SOURCES = OwnSource.PREFIX + "intents/";

  /** Followed by a client's id. */
  public static final String VERDICT_SOURCES = OwnSource.PREFIX + "verdicts/";

  /** The type of a verdict, whose append has the decided events before it. */
  public static final String ACCEPTED = "IntentAccepted";

  /** The type of the other verdict. */
  public static final String REFUSED = "IntentRefused";

  /** Followed by an intent's id: the tag of the events that were decided for it. */
  public static final String TAG = OwnSource.PREFIX + "intent:";

  /** Followed by a user's id: the tag that a gateway gives to what a user writes. */
  public static final String USER_TAG = OwnSource.PREFIX + "user:";

  /** The entry of an intent's metadata in which the gateway says who asked. */
  public static final String ASKER = "_varve";

  /** The entry that names the intent which it builds on. */
  public static final String BUILDS_ON = "buildsOn";

  /**
   * Stands for a group's id in the reaction that is a verdict. So an intent has one verdict,
   * whichever group delivers it, and the mark says how far a client's intents are decided.
   */
  public static final UUID MARK = new UUID(0, 1);

  private static final ByteString MARK_BYTES =
      ByteString.copyFrom(
          ByteBuffer.allocate(16)
              .putLong(MARK.getMostSignificantBits())
              .putLong(MARK.getLeastSignificantBits())
              .array());

  private static final Pattern ID = Pattern.compile("[A-Za-z0-9_-]{1,64}");

  /** For people. */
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

  /** The source that answers a source of intents. */
  public static String verdictSource(String intentSource) {
    return VERDICT_SOURCES + intentSource.substring(SOURCES.length());
  }

  /** The key of a verdict whose intent has no id of its own, as when it was erased. */
  public static String keyAt(long intentPosition) {
    return "@" + intentPosition;
  }

  /** The reaction that a verdict's append is. It names no log: both sources are in the same. */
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
