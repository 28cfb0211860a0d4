package io.varve.client;

import io.varve.client.internal.text.Names;
import java.util.Objects;

/**
 * Gives a user or a client access to a source prefix through gateways, or withdraws it, atomically
 * with the append that it is part of. A share is identified by its log, holder and prefix, and the
 * newest one counts. Needs format level 7 and, with access tokens, the right {@code share}.
 * Immutable.
 *
 * <p>Return it from a command, or add it to an {@link AppendRequest}.
 *
 * @param holder who gets or loses the access
 * @param prefix 1 to 512 bytes, ending in a separator such as {@code /}. Gateways ignore it unless
 *     it begins with one of their {@code identity.shareable} prefixes
 * @param access {@link Access#NONE} withdraws the share of exactly this prefix, if there is one
 */
public record Share(Holder holder, String prefix, Access access) {
  public Share {
    Objects.requireNonNull(holder, "holder");
    Names.require(prefix, "prefix");
    Objects.requireNonNull(access, "access");
  }

  /** Names a user, on all devices: 1 to 400 bytes, including the issuer's {@code userPrefix}. */
  public static Holder with(String user) {
    return new Holder(Holder.Kind.USER, user);
  }

  /** Names one client by its 43-character id. */
  public static Holder withClient(String client) {
    return new Holder(Holder.Kind.CLIENT, client);
  }

  /** What a share allows, in ascending order. */
  public enum Access {
    /** Nothing. */
    NONE,
    /** Reading. */
    READ,
    /** Reading and appending. */
    READ_AND_APPEND;

    /** Whether it allows reading. */
    public boolean mayRead() {
      return this != NONE;
    }

    /** Whether it allows appending. */
    public boolean mayAppend() {
      return this == READ_AND_APPEND;
    }
  }

  /**
   * A user or a client.
   *
   * @param kind which of the two
   * @param id its id; it need not have signed in yet
   */
  public record Holder(Kind kind, String id) {
    public Holder {
      Objects.requireNonNull(kind, "kind");
      Names.require(id, "id");
    }

    /** The kinds of holders. */
    public enum Kind {
      /** Someone who logs in. */
      USER,
      /** A key pair. */
      CLIENT
    }

    /** Allows reading the sources under a prefix. */
    public Share read(String prefix) {
      return new Share(this, prefix, Access.READ);
    }

    /** Allows reading and appending to the sources under a prefix. */
    public Share readAndAppend(String prefix) {
      return new Share(this, prefix, Access.READ_AND_APPEND);
    }

    /** Withdraws the share of exactly this prefix. Other shares and grants still apply. */
    public Share withdraw(String prefix) {
      return new Share(this, prefix, Access.NONE);
    }
  }
}
