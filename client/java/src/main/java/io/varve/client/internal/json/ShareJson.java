package io.varve.client.internal.json;

import io.varve.client.Share;
import tools.jackson.core.JsonGenerator;

/** The JSON form of a share. */
public final class ShareJson {
  private ShareJson() {}

  public static void writeFields(JsonGenerator out, Share share) {
    out.writeStringProperty(word(share.holder().kind()), share.holder().id());
    out.writeStringProperty("prefix", share.prefix());
    out.writeStringProperty("access", word(share.access()));
  }

  public static String word(Share.Holder.Kind kind) {
    return kind == Share.Holder.Kind.USER ? "user" : "client";
  }

  public static String word(Share.Access access) {
    return switch (access) {
      case NONE -> "none";
      case READ -> "read";
      case READ_AND_APPEND -> "readAndAppend";
    };
  }
}
