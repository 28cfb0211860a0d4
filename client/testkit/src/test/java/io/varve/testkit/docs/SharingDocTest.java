package io.varve.testkit.docs;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Share;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Rejection;
import io.varve.testing.SnippetPage;
import io.varve.testkit.Specification;
import io.varve.testkit.VarveTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The Java of {@code docs/sharing.md}. */
@VarveTest
class SharingDocTest {
  @Test
  void pageShowsExactlyTheseSnippets() throws IOException {
    SnippetPage.assertShows(
        Path.of("../../docs/sharing.md"),
        Path.of("src/test/java/io/varve/testkit/docs/SharingDocTest.java"));
  }

  @EventType
  record MemberAdded(String user) {}

  @EventType
  record MemberRemoved(String user) {}

  record NotAMember() implements Rejection {}

  record InvalidUser() implements Rejection {}

  // snippet: members
  @Command
  record AddMember(EventSourceId project, String user) {
    Effect handle() {
      return Effect.append(
          project, new MemberAdded(user), Share.with(user).readAndAppend(project.value() + "/"));
    }
  }

  @Command
  record RemoveMember(EventSourceId project, String user) {
    Effect handle() {
      return Effect.append(
          project, new MemberRemoved(user), Share.with(user).withdraw(project.value() + "/"));
    }
  }

  // end

  // snippet: invite
  @Command
  record Invite(EventSourceId project, String user, List<Share.Holder> caller) {
    Effect handle(Decision decision) {
      if (user == null || !user.matches("[\\w.@|-]{1,100}")) {
        return Effect.reject(new InvalidUser()); // an invalid share would fail, and park the device
      }
      return decision.sharedAccess(caller, project.value() + "/").mayAppend()
          ? new AddMember(project, user).handle()
          : Effect.reject(new NotAMember());
    }
  }

  // end

  // snippet: sharing-specification
  private final EventSourceId project = EventSourceId.of("projects/7");

  @Test
  void memberInvitesAColleague(Specification specification) {
    specification
        .given(Share.with("alice").readAndAppend("projects/7/"))
        .when(new Invite(project, "bob", List.of(Share.with("alice"))))
        .thenShares(Share.with("bob").readAndAppend("projects/7/"))
        .thenEvents(new MemberAdded("bob"));
  }

  // end

  @Test
  void invalidInviteeIsRejected(Specification specification) {
    specification
        .given(new AddMember(project, "alice"))
        .when(new Invite(project, "", List.of(Share.with("alice"))))
        .thenRejected();
  }

  @Test
  void readerCannotInvite(Specification specification) {
    specification
        .given(Share.with("alice").read("projects/7/"))
        .when(new Invite(project, "bob", List.of(Share.with("alice"))))
        .thenRejected();
  }

  @Test
  void invitationLosesTheRaceWithAWithdrawal(Specification specification) {
    specification
        .given(new AddMember(project, "alice"))
        .meanwhile(new RemoveMember(project, "alice"))
        .when(new Invite(project, "bob", List.of(Share.with("alice"))))
        .thenViolation();
  }

  @Test
  void unexpectedShareFailsTheSpecification(Specification specification) {
    assertThatThrownBy(() -> specification.given().when(new AddMember(project, "bob")).thenShares())
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("projects/7/");
  }
}
