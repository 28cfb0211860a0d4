package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.replicated.v1.ImageGroup;
import io.varve.proto.v1.BroadFilter;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.CreateGroupResponse;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.GroupStart;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FilterChangesTest extends CoordinatorFixture {

  private static Filter types(String... types) {
    return Filter.newBuilder()
        .addAnyOf(FilterItem.newBuilder().addAllTypes(List.of(types)))
        .build();
  }

  private Map<String, Long> change(Filter filter) {
    return node.changes
        .update(Group.newBuilder().setName(name).setFilter(filter).build())
        .getFilterAppliesAfterMap();
  }

  private void appendTypes(String log, String... types) {
    Stream.of(types).forEach(type -> world.append(log, "s", type));
  }

  /** Leaves the source parked at the first of A, B, A, under a filter for A. */
  private void park(String log) {
    create(group -> group.setFilter(types("A")).setAttempts(1));
    appendTypes(log, "A", "B", "A");
    assertThat(refuseAll(join(9, 9))).containsExactly("s1");
  }

  private List<String> resumeOnNewLeader() {
    node = new SimulatedLeader(world);
    node.changes.resume(whole(), Optional.empty());
    return drain(join(9, 9)).stream().map(event -> event.getType() + event.getPosition()).toList();
  }

  @Test
  void eachFilterSelectsItsOwnPositionsOfAParkedSource() {
    park("");
    assertThat(change(types("B"))).isEqualTo(Map.of("default", 3L));
    appendTypes("", "A", "B");
    assertThat(drain(join(9, 9))).isEmpty();
    assertThat(change(Filter.newBuilder().setBroad(BroadFilter.getDefaultInstance()).build()))
        .isEqualTo(Map.of("default", 5L));
    appendTypes("", "C");

    assertThat(describe().getGroup().hasFilter()).isFalse();
    assertThat(hasFormerFilters()).isTrue();
    assertThat(describe().getParkedEvents()).isEqualTo(4);
    assertThat(resumeOnNewLeader()).containsExactly("A1", "A3", "B5", "C6");
    assertThat(hasFormerFilters()).isFalse();
  }

  private boolean hasFormerFilters() {
    return GroupImages.hasFormerFilters(world.core.logs(), "default");
  }

  @Test
  void repeatedChangeReportsTheSamePositionUntilARewind() {
    park("");
    change(types("A", "B"));
    appendTypes("", "B");
    assertThat(resumeOnNewLeader()).containsExactly("A1", "A3", "B4");
    assertThat(change(types("B", "A"))).isEqualTo(Map.of("default", 3L));

    node.changes.rewind(whole(), GroupStart.getDefaultInstance());
    assertThat(resumeOnNewLeader()).containsExactly("A1", "B2", "A3", "B4");
  }

  @Test
  void noEventIsAddedBeforeAnOpenDelivery() {
    create(group -> group.setFilter(types("A")));
    appendTypes("", "B", "A");
    only(join(9, 9));
    assertThat(change(types("A", "B"))).isEqualTo(Map.of("default", 2L));
    assertThat(resumeOnNewLeader()).containsExactly("A2");
  }

  @Test
  void newFilterAppliesAfterARestoredHead() {
    park("");
    change(types("B"));
    RestoredGroups.cutBack(world.core, Map.of("default", 1L), world::apply);
    assertThat(resumeOnNewLeader()).containsExactly("A1", "B2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void imageKeepsThePrefixGroupsProgress(boolean predatesChange) {
    name = TENANTS;
    world.create("t-1", "t-2");
    park("t-1");
    ImageGroup before = image("t-1");
    assertThat(change(types("B"))).isEqualTo(Map.of("t-1", 3L, "t-2", 0L));
    ImageGroup image = predatesChange ? before : image("t-1");
    node.changes.rewind(whole(), GroupStart.getDefaultInstance());

    node.coordinator
        .journal()
        .commit(new GroupMoves(node.coordinator, node.changes).arrive("t-1", image, false));
    appendTypes("t-1", "A", "B");
    assertThat(resumeOnNewLeader()).containsExactly("A1", "A3", "B5");
  }

  private ImageGroup image(String log) {
    return GroupImages.next(world.core.logs(), log, log, "").orElseThrow();
  }

  @Test
  void createAcceptsAWiderFilterAndKeepsIt() {
    create(group -> group.setFilter(types("A", "B")));
    assertThat(recreate(types("B", "A")).getWiderFilter()).isFalse();
    assertThat(recreate(types("A")).getWiderFilter()).isTrue();
    assertThatThrownBy(() -> recreate(types("A", "C"))).hasMessageContaining("varve group update");
    assertThat(describe().getGroup().getFilter()).isEqualTo(types("A", "B"));
  }

  private CreateGroupResponse recreate(Filter filter) {
    return node.changes.create(
        CreateGroupRequest.newBuilder()
            .setUpdate(true)
            .setGroup(Group.newBuilder().setName(name).setFilter(filter))
            .build());
  }

  @Test
  void widerFilterDoesNotGoBackOverPassedEvents() {
    create(group -> group.setFilter(types("A")));
    appendTypes("", "B", "B");

    assertThat(change(types("A", "B"))).isEqualTo(Map.of("default", 2L));
    assertThat(resumeOnNewLeader()).isEmpty();
  }
}
