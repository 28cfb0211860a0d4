package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.NewEvent;
import java.util.List;
import org.junit.jupiter.api.Test;

class FieldNoticesTest extends CoordinatorFixture {
  @Test
  void olderConsumerFinishesItsDeliveriesAndEndsBeforeTheNotice() {
    create(group -> group.setAttempts(1));
    NewEvent.Builder named = NewEvent.newBuilder().setSource("a").setType("T").addTags("name:Ada");
    long position = world.append("", Append.newBuilder().addEvents(named)).lastPosition();
    SimulatedLeader.Call older = join(9, 1);
    assertThat(drain(older)).hasSize(1);
    append("b");
    Delivery open = only(older);

    Erase.Builder erase = Erase.newBuilder().addPositions(position);
    erase.getFieldsBuilder().addTagNames("name");
    world.apply(Command.newBuilder().setErase(erase));
    assertThat(poll(older).getDeliveriesList()).isEmpty();
    assertThat(older.ended).isFalse();
    older.send(1, acknowledge(open));
    assertThat(poll(older).getConfirmedList()).containsExactly(open.getNumber());
    assertThat(older.error.orElseThrow().getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_FAILED_PRECONDITION);

    SimulatedLeader.Call restarted = join(9, 1);
    assertThat(poll(restarted).getDeliveriesList()).isEmpty();
    assertThat(restarted.error.orElseThrow().getMessage()).contains("upgrade");

    Join knowing = Join.newBuilder().setGroup(name).setKnowsFieldErasures(true).build();
    Delivery notice = only(node.join(knowing, log -> true, 9));
    assertThat(events(List.of(notice))).containsExactly("a2");
    assertThat(notice.getAttempt()).isOne();
  }
}
