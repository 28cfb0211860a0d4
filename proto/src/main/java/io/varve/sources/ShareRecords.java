package io.varve.sources;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.ShareAccess;
import io.varve.proto.v1.ShareHolder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The storage layout of shares ({@code docs/storage-format.md}). Each change of a share is a record
 * in its holder's source, keyed by the prefix. Every node must write the same bytes.
 */
public final class ShareRecords {
  /** The prefix of the records' sources. */
  public static final String SOURCES = SystemSource.PREFIX + "shares/";

  public static final String SET = SystemSource.PREFIX + "ShareSet";

  /** A tombstone. */
  public static final String WITHDRAWN = SystemSource.PREFIX + "ShareWithdrawn";

  private static final String CLIENT_TAG = SystemSource.PREFIX + "client:";
  private static final ByteString READ = ByteString.copyFromUtf8("{\"access\":\"read\"}");
  private static final ByteString READ_AND_APPEND =
      ByteString.copyFromUtf8("{\"access\":\"readAndAppend\"}");

  private ShareRecords() {}

  public static boolean areIn(String source) {
    return source.startsWith(SOURCES);
  }

  public static boolean hasShares(Append append) {
    for (int i = 0; i < append.getEventsCount(); i++) {
      if (append.getEvents(i).hasShare()) {
        return true;
      }
    }
    return false;
  }

  /** Explains why a prefix cannot be shared; empty if it can. */
  public static Optional<String> whyUnshareable(String prefix) {
    if (prefix.isEmpty()) {
      return Optional.of("a shared prefix must not be empty");
    }
    if (prefix.endsWith("*")) {
      return Optional.of("a shared prefix matches literally, and must not end in '*'");
    }
    return SystemSource.mayBeginWith(prefix)
        ? Optional.of("a shared prefix must not match system sources")
        : Optional.empty();
  }

  /**
   * The source of a holder's records. It has a digest of the id, since an erasure keeps source
   * names.
   */
  public static String source(ShareHolder holder) {
    return sourceOfTag(tag(holder));
  }

  public static String sourceOfUser(String user) {
    return sourceOfTag(Intents.USER_TAG + user);
  }

  public static String sourceOfClient(String client) {
    return sourceOfTag(CLIENT_TAG + client);
  }

  private static String sourceOfTag(String tag) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(tag.getBytes(StandardCharsets.UTF_8));
      return SOURCES + HexFormat.of().formatHex(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String tag(ShareHolder holder) {
    return holder.hasUser() ? Intents.USER_TAG + holder.getUser() : CLIENT_TAG + holder.getClient();
  }

  /** Encodes a valid share. */
  public static NewEvent record(Share share) {
    NewEvent.Builder record =
        NewEvent.newBuilder()
            .setSource(source(share.getHolder()))
            .setKey(share.getPrefix())
            .addTags(tag(share.getHolder()));
    return share.getAccess() == ShareAccess.SHARE_ACCESS_NONE
        ? record.setType(WITHDRAWN).setTombstone(true).build()
        : record
            .setType(SET)
            .setData(share.getAccess() == ShareAccess.SHARE_ACCESS_READ ? READ : READ_AND_APPEND)
            .build();
  }

  /** Decodes the fields of a {@link #SET} record. */
  public static Share parse(String tag, String key, ByteString data) {
    ShareHolder.Builder holder = ShareHolder.newBuilder();
    return Share.newBuilder()
        .setHolder(
            tag.startsWith(CLIENT_TAG)
                ? holder.setClient(tag.substring(CLIENT_TAG.length()))
                : holder.setUser(tag.substring(Intents.USER_TAG.length())))
        .setPrefix(key)
        .setAccess(
            data.equals(READ_AND_APPEND)
                ? ShareAccess.SHARE_ACCESS_READ_AND_APPEND
                : ShareAccess.SHARE_ACCESS_READ)
        .build();
  }
}
