package io.varve.testing.processes;

import static net.bytebuddy.matcher.ElementMatchers.any;
import static net.bytebuddy.matcher.ElementMatchers.isStatic;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.namedOneOf;
import static net.bytebuddy.matcher.ElementMatchers.none;
import static net.bytebuddy.matcher.ElementMatchers.not;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import com.google.common.collect.Lists;
import com.google.protobuf.LazyStringArrayList;
import com.google.protobuf.ProtocolStringList;
import com.google.protobuf.UnknownFieldSet;
import io.varve.node.read.Selection;
import io.varve.node.read.Selections;
import io.varve.node.wire.Events;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.PrefixFilter;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.column.MetaColumn;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.write.StagedLog;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.MemberSubstitution;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.loading.ClassLoadingStrategy;
import net.bytebuddy.implementation.FixedValue;
import net.bytebuddy.implementation.MethodCall;
import net.bytebuddy.implementation.StubMethod;
import net.bytebuddy.pool.TypePool;

/**
 * A bug to seed into a node, to show that a test detects it. The affected classes are rewritten
 * before the node loads them.
 */
public enum NodeBug {
  /**
   * A follower acknowledges a resent entry while it is still writing the first copy. Disables both
   * safeguards: Ratis's composing of appends, and Varve's own append ordering.
   */
  CONFIRMS_WHAT_IS_SENT_AGAIN {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "org.apache.ratis.server.RaftServerConfigKeys$Log",
          "org.apache.ratis.server.RaftServer",
          type ->
              type.method(named("appendEntriesComposeEnabled")).intercept(FixedValue.value(false)));
      alter(
          "io.varve.node.raft.AppendOrder",
          "io.varve.node.raft.SharedRounds",
          type -> type.method(named("continues")).intercept(FixedValue.value(true)));
    }
  },

  /**
   * After a failed sync, the node syncs the log file again and treats it as durable. It also
   * forgets the last synced index.
   */
  TRUSTS_A_SECOND_SYNC {
    @Override
    void install() throws ReflectiveOperationException {
      Method syncAgain =
          NodeBug.class.getMethod("syncAgain", Path.class, Path.class, CopyOption[].class);
      alter(
          "io.varve.node.raft.RaftLogFiles",
          "io.varve.node.raft.SharedRounds",
          type ->
              type.visit(
                  MemberSubstitution.relaxed()
                      .method(isStatic().and(named("move")))
                      .replaceWith(syncAgain)
                      .on(named("rewrite"))));
      alter(
          "io.varve.node.disk.SyncedMark",
          "io.varve.node.disk.DiskFailure",
          type -> type.method(named("index")).intercept(FixedValue.value(-1L)));
    }
  },

  /** A leader skips the quorum check, so a deposed leader serves reads. */
  LEADS_WITHOUT_ASKING {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.node.raft.RaftMember",
          "io.varve.node.raft.SharedRounds",
          type -> type.method(named("isMajority")).intercept(FixedValue.value(true)));
    }
  },

  /** The history cache keeps serving events after they were erased or have expired. */
  SERVES_OUTDATED_HISTORIES {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.node.read.HistoryCache",
          "io.varve.node.read.History",
          type -> type.method(named("isCurrent")).intercept(FixedValue.value(true)));
    }
  },

  /** The history cache overlooks a source's new events. */
  OVERLOOKS_APPENDS {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.statemachine.store.RecentChanges",
          "io.varve.statemachine.store.RecentErasures",
          type -> type.method(named("isUnchanged")).intercept(FixedValue.value(true)));
    }
  },

  /** An append id without a row is found only in its own Raft entry. */
  LOSES_IDS_WITHOUT_A_ROW {
    @Override
    void install() throws ReflectiveOperationException {
      Method empty = Optional.class.getMethod("empty");
      alter(
          "io.varve.statemachine.store.column.AppendsColumn",
          "io.varve.statemachine.store.column.AppendRow",
          type -> type.method(named("search")).intercept(MethodCall.invoke(empty)));
    }
  },

  /** A log that arrives by a move loses the index of its pending timers. */
  LOSES_TIMERS_IN_A_MOVE {
    @Override
    void install() throws ReflectiveOperationException {
      Method put =
          NodeBug.class.getMethod(
              "putUnlessTimer", Column.class, Batch.class, byte[].class, byte[].class);
      alter(
          "io.varve.statemachine.store.StoredImage",
          "io.varve.statemachine.store.LogColumns",
          type ->
              type.visit(
                  MemberSubstitution.relaxed()
                      .method(named("putEncoded"))
                      .replaceWith(put)
                      .on(any())));
    }
  },

  /** An index's build starts below the head, and its listing of new events above. */
  BUILD_MISSES_THE_HEAD {
    @Override
    void install() throws ReflectiveOperationException {
      Method below = NodeBug.class.getMethod("belowHead", StagedLog.class);
      alter(
          "io.varve.statemachine.store.write.IndexOperation",
          "io.varve.statemachine.store.write.SourceEntry",
          type ->
              type.visit(
                  MemberSubstitution.relaxed()
                      .method(named("head"))
                      .replaceWith(below)
                      .on(named("create"))));
    }
  },

  /** An indexed value keeps its name row after its last event is gone. */
  KEEPS_ERASED_VALUES {
    @Override
    void install() throws ReflectiveOperationException {
      Method delete =
          NodeBug.class.getMethod("deleteUnlessValue", NamesColumn.class, Batch.class, Label.class);
      alter(
          "io.varve.statemachine.store.write.LabelTable",
          "io.varve.statemachine.store.write.SourceEntry",
          type ->
              type.visit(
                  MemberSubstitution.relaxed()
                      .method(named("delete").and(takesArguments(2)))
                      .replaceWith(delete)
                      .on(named("remove"))));
    }
  },

  /** A group skips the events that wait while their source has an open delivery. */
  GROUP_SKIPS_WAITING_EVENTS {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.node.groups.GroupEvents",
          "io.varve.node.groups.GroupKey",
          type -> type.method(named("includes")).intercept(FixedValue.value(false)));
    }
  },

  /** A new leader redelivers at once what its predecessor's consumers are still handling. */
  GROUP_FORGETS_OPEN_DELIVERIES {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.node.groups.Lane",
          "io.varve.node.groups.GroupKey",
          type -> type.method(named("setDelivery")).intercept(StubMethod.INSTANCE));
    }
  },

  /** A delivery has its events in reverse order. */
  GROUP_REVERSES_DELIVERIES {
    @Override
    void install() throws ReflectiveOperationException {
      replaceCalls(
          "io.varve.node.groups.RunningGroup",
          "io.varve.node.groups.GroupKey",
          "asField",
          "reversedAsField");
    }
  },

  /** A group with a filter gets no erasure notices. */
  GROUP_OMITS_NOTICES {
    @Override
    void install() throws ReflectiveOperationException {
      replaceCalls(
          "io.varve.node.groups.GroupEvents",
          "io.varve.node.groups.GroupKey",
          "matching",
          "matchingWithoutNotices");
    }
  },

  /** A filter of several source prefixes selects only the sources of the first. */
  READS_ONLY_THE_FIRST_PREFIX {
    @Override
    void install() throws ReflectiveOperationException {
      replaceCalls(
          "io.varve.node.read.Selections",
          "io.varve.node.read.BatchReads",
          "getSourcePrefixesList",
          "firstPrefix");
    }
  },

  /** Not a bug: the machine's clock is an hour ahead. */
  CLOCK_AN_HOUR_AHEAD {
    @Override
    void install() throws ReflectiveOperationException {
      Method ahead = NodeBug.class.getMethod("clockAnHourAhead");
      alter(
          "io.varve.node.pipeline.PipelineOptions",
          "io.varve.node.pipeline.LogQuota",
          type ->
              type.visit(
                  MemberSubstitution.relaxed()
                      .method(isStatic().and(named("system")))
                      .replaceWith(ahead)
                      .on(named("builder"))));
    }
  },

  /** Not a bug: the node supports only format level 1, like the first release. */
  KNOWS_ONLY_THE_FIRST_FORMAT {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.statemachine.StoreOptions",
          "io.varve.statemachine.LogReader",
          type -> type.method(named("formatLevel")).intercept(FixedValue.value(1)));
    }
  },

  /**
   * Events keep their client-supplied times before that format level is activated, and their
   * command claims format level 1.
   */
  TAKES_TIMES_WITHOUT_ACTIVATION {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.statemachine.store.write.StagedStore",
          "io.varve.statemachine.store.write.SourceEntry",
          type -> type.method(named("formatLevel")).intercept(FixedValue.value(2)));
      alter(
          "io.varve.node.pipeline.EntryBuilder",
          "io.varve.node.pipeline.PipelineOptions",
          type -> type.method(named("format")).intercept(FixedValue.value(1)));
    }
  };

  private static final String PROPERTY = "varve.faults.bug";

  abstract void install() throws ReflectiveOperationException;

  /** Returns the JVM flag that enables this bug. */
  String jvmArg() {
    return "-D" + PROPERTY + "=" + name();
  }

  /** Installs the bug named by the JVM flag, if any. Must run before node classes are loaded. */
  static void installWhatIsAskedFor() throws ReflectiveOperationException {
    String name = System.getProperty(PROPERTY);
    if (name != null) {
      valueOf(name).install();
      System.out.println("this node has a bug: " + name);
    }
  }

  /**
   * Rewrites and loads a class.
   *
   * @param neighbour another class in the same package, used to get access to that package
   */
  private static void alter(
      String name, String neighbour, UnaryOperator<DynamicType.Builder<?>> alteration)
      throws ReflectiveOperationException {
    ClassLoader loader = NodeBug.class.getClassLoader();
    TypeDescription type = TypePool.Default.of(loader).describe(name).resolve();
    MethodHandles.Lookup lookup =
        MethodHandles.privateLookupIn(
            Class.forName(neighbour, false, loader), MethodHandles.lookup());
    alteration
        .apply(
            new ByteBuddy()
                .ignore(none())
                .redefine(type, ClassFileLocator.ForClassLoader.of(loader)))
        .make()
        .load(loader, ClassLoadingStrategy.UsingLookup.of(lookup));
  }

  /** Makes a class call a static method of this one instead of the methods with some name. */
  private static void replaceCalls(String name, String neighbour, String called, String instead)
      throws ReflectiveOperationException {
    Method replacement =
        Stream.of(NodeBug.class.getMethods())
            .filter(method -> method.getName().equals(instead))
            .findFirst()
            .orElseThrow();
    alter(
        name,
        neighbour,
        type ->
            type.visit(
                MemberSubstitution.relaxed()
                    .method(named(called))
                    .replaceWith(replacement)
                    // Byte Buddy cannot parse the generated methods of a record.
                    .on(not(namedOneOf("toString", "hashCode", "equals")))));
  }

  /**
   * Replaces {@link Files#move}: deletes the copy, truncates the target to the copy's length, and
   * syncs it again.
   */
  public static Path syncAgain(Path copy, Path target, CopyOption... options) throws IOException {
    if (!Files.exists(target)) {
      return Files.move(copy, target, options);
    }
    long whole = Files.size(copy);
    Files.delete(copy);
    try (FileChannel file = FileChannel.open(target, StandardOpenOption.WRITE)) {
      file.truncate(whole);
      file.force(true);
    }
    return target;
  }

  public static InstantSource clockAnHourAhead() {
    return InstantSource.offset(InstantSource.system(), Duration.ofHours(1));
  }

  public static long belowHead(StagedLog log) {
    return log.head() - 1;
  }

  public static void deleteUnlessValue(NamesColumn names, Batch batch, Label label) {
    if (label.kind() != LabelKind.FIELD) {
      names.delete(batch, label);
    }
  }

  public static UnknownFieldSet reversedAsField(int number, List<StoredEvent> events) {
    return Events.asField(number, Lists.reverse(events));
  }

  @SuppressWarnings("NonApiType") // The type of the method that it replaces.
  public static ProtocolStringList firstPrefix(PrefixFilter filter) {
    return new LazyStringArrayList(filter.getSourcePrefixesList().subList(0, 1));
  }

  public static Selection matchingWithoutNotices(Filter filter, boolean notices) {
    return Selections.matching(filter, false);
  }

  public static void putUnlessTimer(Column column, Batch batch, byte[] key, byte[] value) {
    if (!(column instanceof MetaColumn && key[0] == 0x0D)) {
      column.putEncoded(batch, key, value);
    }
  }
}
