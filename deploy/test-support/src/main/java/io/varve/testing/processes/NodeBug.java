package io.varve.testing.processes;

import static net.bytebuddy.matcher.ElementMatchers.isStatic;
import static net.bytebuddy.matcher.ElementMatchers.named;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.UnaryOperator;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.MemberSubstitution;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.loading.ClassLoadingStrategy;
import net.bytebuddy.implementation.FixedValue;
import net.bytebuddy.pool.TypePool;

/**
 * A bug that a node can be started with, to show that a test would convict it. The class that has
 * it is altered before the node loads it.
 */
public enum NodeBug {
  /**
   * A follower confirms an entry that is sent again while the first copy is still being written.
   * Ratis's composing of appends and the order that Varve keeps each prevent it: both are off.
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
   * After a failed sync the log file is synced once more and taken for durable, and nobody knows
   * how far it had been.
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

  /** A leader takes itself for confirmed, so that one that was replaced answers reads. */
  LEADS_WITHOUT_ASKING {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.node.raft.RaftMember",
          "io.varve.node.raft.SharedRounds",
          type -> type.method(named("isMajority")).intercept(FixedValue.value(true)));
    }
  },

  /** No bug: it knows no higher format level than the first release, and so does as that one. */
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
   * Events keep the times that they bring along though that is not activated, and the command that
   * has them says that every release knows it.
   */
  TAKES_TIMES_WITHOUT_ACTIVATION {
    @Override
    void install() throws ReflectiveOperationException {
      alter(
          "io.varve.statemachine.store.StagedStore",
          "io.varve.statemachine.store.StoreState",
          type -> type.method(named("formatLevel")).intercept(FixedValue.value(2)));
      alter(
          "io.varve.node.pipeline.EntryBuilder",
          "io.varve.node.pipeline.PipelineOptions",
          type -> type.method(named("format")).intercept(FixedValue.value(1)));
    }
  };

  private static final String PROPERTY = "varve.faults.bug";

  abstract void install() throws ReflectiveOperationException;

  /** What a node's JVM is started with to have the bug. */
  String jvmArg() {
    return "-D" + PROPERTY + "=" + name();
  }

  /** Gives this process the bug that its arguments ask for; before anything of a node is loaded. */
  static void installWhatIsAskedFor() throws ReflectiveOperationException {
    String name = System.getProperty(PROPERTY);
    if (name != null) {
      valueOf(name).install();
      System.out.println("this node has a bug: " + name);
    }
  }

  /**
   * Loads a class with an alteration.
   *
   * @param neighbour another class of its package, through which Java gives access to it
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
        .apply(new ByteBuddy().redefine(type, ClassFileLocator.ForClassLoader.of(loader)))
        .make()
        .load(loader, ClassLoadingStrategy.UsingLookup.of(lookup));
  }

  /**
   * In place of {@link Files#move}: the copy goes, and what is there is cut to its length and
   * synced once more.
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
}
