package io.varve.client;

import io.varve.client.internal.text.Names;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Erases the content of events in one log. Their positions, versions, recorded times and sources
 * remain. {@code eraseFields} erases only some JSON fields, and keeps the rest of each event.
 *
 * <p>Thread-safe. Every call blocks, is safe to retry, and throws {@link VarveException} on
 * failure. Requires the rights {@code erase} and {@code read}, and format level 4, or 10 for
 * fields.
 */
public interface Erasures {
  /**
   * The events to erase. Erasing a key's newest event also erases its older ones. System records
   * are skipped. The timers that hold a selected event, pending or finished, are erased too, and
   * their records count as events.
   */
  sealed interface Selection {
    /** All events of one source, including expired ones. */
    record Source(String name) implements Selection {
      public Source {
        Names.require(name, "source");
      }
    }

    /** All events, including expired ones, of the sources with this non-empty prefix. */
    record Prefix(String prefix) implements Selection {
      public Prefix {
        Names.require(prefix, "prefix");
      }
    }

    /** All events that match the filter. */
    record Matching(Filter filter) implements Selection {}

    /**
     * The events at these positions. A position beyond the head or of a system record is rejected.
     */
    record Positions(List<Long> positions) implements Selection {
      public Positions {
        positions = List.copyOf(positions);
      }
    }
  }

  /** What an erasure does about expired events that its selection matches, or may match. */
  enum Expired {
    /** There are none. */
    NONE,
    /** They are purged, a notice covers them, and no restore brings them back. */
    COVERED,
    /**
     * They are purged, but they have lost their labels, so no notice names them. Older backups and
     * projections may still hold them; a restore names this erasure as one to repeat.
     */
    UNIDENTIFIED,
    /** The cluster has not activated format level 5. Repeat the erasure when it has. */
    NOT_COVERED
  }

  /**
   * The result of an erasure or its preview.
   *
   * @param unprovable the number of events from before format level 4; the chain hash cannot be
   *     verified across them once erased
   * @param sources the number of affected sources; an estimate above 100,000
   * @param examples the first ten of these sources, sorted by name
   * @param blockedGroups the consumer groups, sorted by name, that get a notice of this erasure
   *     only after a parked source is resumed or skipped; empty in a preview. An erasure of more
   *     than 4,096 events may also name a group that its later steps have unblocked
   * @param relatedLogs the log's original and exact copies that may still have these events, sorted
   *     by name. Repeat the erasure there. A log that the token is not for appears as "(another
   *     log)"
   * @param unindexable for a selection by field, the events and timers that are not covered,
   *     because an index of the filter cannot read their value. An upper bound: an event counts
   *     once for each such index, whatever its other labels
   */
  record Report(
      long events,
      long unprovable,
      long sources,
      List<String> examples,
      Expired expired,
      List<String> blockedGroups,
      List<String> relatedLogs,
      long unindexable) {
    public Report {
      examples = List.copyOf(examples);
      blockedGroups = List.copyOf(blockedGroups);
      relatedLogs = List.copyOf(relatedLogs);
    }
  }

  /**
   * The result of an erasure of fields, or of its preview.
   *
   * @param summary as for whole events. Its events and sources are those that changed
   * @param dataMatches for each pointer into the data, how many events had a value there
   * @param metadataMatches likewise, for each pointer into the metadata
   * @param tagMatches for each tag name, how many events had such a tag
   * @param timerRecords the records of finished timers that held a copy of the fields. They are
   *     erased whole
   */
  record FieldReport(
      Report summary,
      Map<String, Long> dataMatches,
      Map<String, Long> metadataMatches,
      Map<String, Long> tagMatches,
      long timerRecords) {
    public FieldReport {
      dataMatches = Collections.unmodifiableMap(new LinkedHashMap<>(dataMatches));
      metadataMatches = Collections.unmodifiableMap(new LinkedHashMap<>(metadataMatches));
      tagMatches = Collections.unmodifiableMap(new LinkedHashMap<>(tagMatches));
    }

    /** Returns the number of changed events. An event without the fields does not change. */
    public long events() {
      return summary.events();
    }
  }

  /**
   * How far the search for a person's fields has come.
   *
   * @param examined the events and timers read so far
   * @param changed the events changed so far; in a preview, those that would be
   * @param position where the current read is. Timers are read first, and then events
   * @param head the position at which that read ends
   */
  record Progress(long examined, long changed, long position, long head) {}

  /**
   * A member whose files may still contain erased bytes, a {@link FormerCluster} that still has its
   * copy, or a log that has moved away and whose copy a restore has brought back.
   *
   * @param id the member's or cluster's id, or the log's name
   * @param state a human-readable description of its progress
   */
  record Pending(String id, boolean reachable, String state) {}

  /**
   * A cluster that had a log before it moved here. Erasures here reach neither its files nor its
   * backups.
   *
   * @param clusterId its id at the time of the move
   * @param hasCopy whether the move is unfinished. Once it is finished, that cluster's own status
   *     shows when the copy is purged, and lists any {@linkplain Status#copies other copies}
   */
  record FormerCluster(String log, String clusterId, boolean hasCopy) {}

  /**
   * Where bytes of the cluster's erased events and dropped logs may remain. Does not cover devices
   * or older backups.
   *
   * @param newest the time of the latest erasure or drop, if any
   * @param removedMembers former members, whose disks the cluster cannot purge
   * @param backedUp whether a backup has recorded the latest erasure, so that a restore repeats it
   * @param mayMatchExpired whether any erasure had {@link Expired#UNIDENTIFIED} events
   * @param formerClusters where the accessible logs were before; at most 1,000, those with a copy
   *     first
   * @param copies human-readable descriptions of the accessible logs' other copies that erasures
   *     and drops do not reach, each with its remedy; at most 1,000. They may remain when the
   *     status is {@link #gone}
   */
  record Status(
      Optional<Instant> newest,
      List<Pending> pending,
      List<String> removedMembers,
      boolean backedUp,
      boolean mayMatchExpired,
      List<FormerCluster> formerClusters,
      List<String> copies) {
    public Status {
      pending = List.copyOf(pending);
      removedMembers = List.copyOf(removedMembers);
      formerClusters = List.copyOf(formerClusters);
      copies = List.copyOf(copies);
    }

    /**
     * Returns whether all members have purged the erased bytes, and no copy of a moved log is
     * {@link #pending}. Check {@link #copies} and {@link #formerClusters} too.
     */
    public boolean gone() {
      return pending.isEmpty();
    }
  }

  /**
   * Returns erasures and previews that select no event after a position. Use the same head for a
   * preview and its erasure, so that the erasure leaves the events that were appended in between.
   * It fails with a {@link FailedPreconditionException} if an index of the selection was dropped
   * after that position, or a timer that it names by position has fired.
   *
   * @throws IllegalArgumentException if the position is negative
   */
  Erasures upToPosition(long position);

  /** Reports what {@link #erase} would do now, without changing anything. */
  Report preview(Selection selection);

  /**
   * Erases all selected events, in atomic steps of up to 4,096. After a failure, call it again.
   *
   * @param reason 1 to 1,000 bytes. It is kept in the notices, so it must not contain personal data
   * @throws FailedPreconditionException if matching events keep being appended
   */
  default Report erase(Selection selection, String reason) {
    return erase(selection, reason, "");
  }

  /** Erases on behalf of {@code by}, which the notices record after the token's name. */
  Report erase(Selection selection, String reason, String by);

  /**
   * Reports what {@link #eraseFields(Selection, ErasedFields, String)} would do now, without
   * changing anything. Throws if that call would refuse an event.
   */
  FieldReport previewFields(Selection selection, ErasedFields fields);

  /**
   * Sets fields of the selected events to {@code null}, and removes tags, in atomic steps of up to
   * 4,096 events. Each source with a changed event gets a {@link FieldErasureNotice}. After a
   * failure, call it again.
   *
   * <p>Unlike {@link #erase}, this adds no older events of a key to the selection. It does not
   * check that the application can read the nulls.
   *
   * @param reason as for {@link #erase}
   * @throws FailedPreconditionException if a selected event cannot be changed, such as one that is
   *     not JSON or that a pending timer holds, or if matching events keep being appended. Earlier
   *     steps remain done
   */
  default FieldReport eraseFields(Selection selection, ErasedFields fields, String reason) {
    return eraseFields(selection, fields, reason, "");
  }

  /** Erases fields on behalf of {@code by}, which the notices record after the token's name. */
  FieldReport eraseFields(Selection selection, ErasedFields fields, String reason, String by);

  /**
   * Reports what {@link #eraseFields(MarkedTypes, String, String)} would do now, without changing
   * anything. Throws if that call would refuse an event.
   */
  default FieldReport previewFields(MarkedTypes types, String subject) {
    return previewFields(types, List.of(subject), progress -> {});
  }

  /** Previews {@link #eraseFields(MarkedTypes, Collection, String, String, Consumer)}. */
  FieldReport previewFields(
      MarkedTypes types, Collection<String> subjects, Consumer<Progress> onProgress);

  /**
   * Erases one person's {@link io.varve.client.commands.Personal} fields, and the tags declared on
   * them, in all registered generations of the types. After a failure, call it again.
   *
   * <p>It reads by source if that is the subject, or by a ready {@link Index} on the subject that
   * has no unindexable events. Otherwise it reads all events of the type, in bounded memory. It
   * fails like {@link #eraseFields(Selection, ErasedFields, String)}, and also as follows.
   *
   * @param subject the person's id, exactly as stored; a number in decimal digits
   * @param reason as for {@link #erase}
   * @throws IllegalArgumentException if no type has a mark, or the subject is empty
   * @throws io.varve.client.serialization.EventSerializationException if an event may be the
   *     person's, but its class cannot read it, now or with its nulls. That event is not changed
   */
  default FieldReport eraseFields(MarkedTypes types, String subject, String reason) {
    return eraseFields(types, List.of(subject), reason);
  }

  /** Erases the fields of several persons with one search. */
  default FieldReport eraseFields(MarkedTypes types, Collection<String> subjects, String reason) {
    return eraseFields(types, subjects, reason, "", progress -> {});
  }

  /**
   * Erases the fields of several persons, and reports its progress.
   *
   * @param by on whose behalf, as for {@link #erase(Selection, String, String)}; may be empty
   * @param onProgress runs on the calling thread, after every 10,000 events and after each pass. An
   *     exception from it ends the erasure
   */
  FieldReport eraseFields(
      MarkedTypes types,
      Collection<String> subjects,
      String reason,
      String by,
      Consumer<Progress> onProgress);

  /**
   * Reports whether the members have purged erased bytes from their files, which they do within a
   * day.
   */
  Status status();

  /** Asks the members to purge now, and returns the status without waiting for them. */
  Status purge();
}
