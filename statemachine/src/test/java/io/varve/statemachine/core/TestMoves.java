package io.varve.statemachine.core;

import static io.varve.proto.v1.MoveState.MOVE_STATE_ARRIVING;
import static io.varve.proto.v1.MoveState.MOVE_STATE_OPEN;
import static io.varve.proto.v1.MoveState.MOVE_STATE_SEALED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.MoveLog;
import io.varve.proto.replicated.v1.Stamped;
import io.varve.proto.v1.ImageProgress;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import io.varve.statemachine.ApplyResult;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogImage;
import java.util.function.Function;

/** The commands that move the log "log" to the name "copy". */
public final class TestMoves {
  static final ByteString SEED = ByteString.copyFrom(new byte[16]);

  private TestMoves() {}

  /** Seals the log, and opens its copy in the same store. */
  public static void copy(StoreCore core) {
    apply(core, step(core, "log", MOVE_STATE_SEALED));
    apply(core, step(core, "copy", MOVE_STATE_ARRIVING));
    for (ImageProgress at = ImageProgress.getDefaultInstance();
        at.getSection() < LogImage.SECTIONS; ) {
      at = copyChunk(core, core, at);
    }
    apply(core, step(core, "copy", MOVE_STATE_OPEN));
  }

  static ImageProgress copyChunk(StoreCore from, StoreCore to, ImageProgress at) {
    LogImage.Rows rows = image(from, image -> image.read(at.getSection(), at.getKey(), 100));
    int checked = image(to, image -> image.check(at.getSection(), rows.encoded()));
    assertThat(checked).isEqualTo(rows.count());
    ImageProgress next =
        ImageProgress.newBuilder()
            .setSection(at.getSection() + (rows.next().isEmpty() ? 1 : 0))
            .setKey(rows.next())
            .build();
    Command.Builder chunk = step(to, "copy", MOVE_STATE_ARRIVING);
    chunk.getMoveLogBuilder().setRows(rows.encoded()).getNextBuilder().setProgress(next);
    apply(to, chunk);
    return next;
  }

  static Command.Builder step(StoreCore core, String name, MoveState next) {
    return Command.newBuilder()
        .setMoveLog(
            MoveLog.newBuilder()
                .setName(name)
                .setStamped(Stamped.newBuilder().setSaltSeed(SEED))
                .setExpected(
                    core.logs()
                        .find(name)
                        .map(CatalogEntry::move)
                        .orElse(LogMove.getDefaultInstance()))
                .setNext(LogMove.newBuilder().setState(next).setNumber(1)));
  }

  static <T> T image(StoreCore core, Function<LogImage, T> read) {
    return core.logs().readImage(core.logs().find("log").orElseThrow(), read);
  }

  static ApplyResult apply(StoreCore core, Command.Builder command) {
    return core.apply(
        1,
        core.appliedIndex() + 1,
        command.setFormat(Capability.NEWEST_LEVEL).build().toByteString());
  }
}
