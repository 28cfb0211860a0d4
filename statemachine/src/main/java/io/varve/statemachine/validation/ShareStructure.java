package io.varve.statemachine.validation;

import static io.varve.statemachine.validation.AppendStructure.eventField;
import static io.varve.statemachine.validation.AppendStructure.refused;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.ShareAccess;
import io.varve.proto.v1.ShareHolder;
import io.varve.sources.ShareRecords;
import io.varve.statemachine.AppendOutcome.Refused;
import java.util.Optional;
import java.util.regex.Pattern;

/** The part of {@link AppendStructure} that checks a share. */
public final class ShareStructure {
  private static final int MAX_USER_BYTES = 400;
  private static final Pattern CLIENT_ID = Pattern.compile("[A-Za-z0-9_-]{43}");

  private ShareStructure() {}

  static Optional<Refused> check(Append append, int index) {
    NewEvent entry = append.getEvents(index);
    Share share = entry.getShare();
    String field = eventField(index, "share");
    if (append.hasOrigin() || append.hasRecorded()) {
      return refused(field, "an append with an origin or a recorded time cannot have shares");
    }
    if (entry.toBuilder().clearShare().build().getSerializedSize() > 0) {
      return refused(field, "an entry with a share cannot have an event or a timer");
    }
    if (share.getAccessValue() < ShareAccess.SHARE_ACCESS_NONE_VALUE
        || share.getAccessValue() > ShareAccess.SHARE_ACCESS_READ_AND_APPEND_VALUE) {
      return refused(
          field + ".access",
          "access must be NONE, READ or READ_AND_APPEND, not " + share.getAccessValue());
    }
    return check(share.getHolder(), field + ".holder")
        .or(() ->
            ShareRecords.whyUnshareable(share.getPrefix())
                .flatMap(why -> refused(field + ".prefix", why)));
  }

  /** Refuses a holder that no gateway could authenticate. */
  public static Optional<Refused> check(ShareHolder holder, String field) {
    int bytes = holder.getUserBytes().size();
    return switch (holder.getKindCase()) {
      case USER ->
          bytes > 0 && bytes <= MAX_USER_BYTES && holder.getUser().indexOf('\0') < 0
              ? Optional.empty()
              : refused(
                  field + ".user",
                  "a user id must have 1 to "
                      + MAX_USER_BYTES
                      + " bytes without NUL, and has "
                      + bytes);
      case CLIENT ->
          CLIENT_ID.matcher(holder.getClient()).matches()
              ? Optional.empty()
              : refused(field + ".client", "a client id must have 43 characters of A-Za-z0-9_-");
      case KIND_NOT_SET -> refused(field, "a share's holder must be a user or a client");
    };
  }
}
