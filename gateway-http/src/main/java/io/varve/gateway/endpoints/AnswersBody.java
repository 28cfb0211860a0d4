package io.varve.gateway.endpoints;

import io.varve.client.internal.api.Answer;
import io.varve.gateway.http.ProblemException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Parses the answers to deliveries that a consumer posts. */
final class AnswersBody {
  private static final int MAX_ANSWERS = 4_096;

  private static final Map<String, Answer.Verdict> VERDICTS =
      Map.of(
          "acknowledge",
          Answer.Verdict.ACKNOWLEDGE,
          "refuse",
          Answer.Verdict.REFUSE,
          "handBack",
          Answer.Verdict.HAND_BACK,
          "moreTime",
          Answer.Verdict.MORE_TIME);

  private long delivery;
  private int handled;
  private String error = "";

  private AnswersBody() {}

  /** Throws a {@link ProblemException} that names the field at fault. */
  static List<Answer> read(String json) {
    List<Answer> answers = new ArrayList<>();
    JsonReader.object(
        json,
        (name, value) -> {
          Answer.Verdict verdict = VERDICTS.get(name);
          if (verdict == null) {
            throw ProblemException.invalid(
                name, "unknown field; expected acknowledge, refuse, handBack or moreTime");
          }
          value.array(
              name,
              index -> {
                if (answers.size() == MAX_ANSWERS) {
                  throw ProblemException.invalid(
                      name, "too many answers in one request (limit " + MAX_ANSWERS + ")");
                }
                answers.add(new AnswersBody().answer(verdict, name + "[" + index + "]", value));
              });
        });
    return answers;
  }

  private Answer answer(Answer.Verdict verdict, String path, JsonReader value) {
    if (verdict == Answer.Verdict.ACKNOWLEDGE || verdict == Answer.Verdict.MORE_TIME) {
      return new Answer(value.number(path, 1, Long.MAX_VALUE), verdict, 0, "");
    }
    value.fields(
        path,
        (name, at) -> {
          String field = path + "." + name;
          switch (name) {
            case "delivery" -> delivery = at.number(field, 1, Long.MAX_VALUE);
            case "handled" -> handled = (int) at.number(field, 0, 999);
            case "error" -> error = at.text(field);
            default ->
                throw ProblemException.invalid(field, "unknown field '" + name + "' in an answer");
          }
        });
    if (delivery == 0) {
      throw ProblemException.invalid(path + ".delivery", "an answer needs a 'delivery'");
    }
    return new Answer(delivery, verdict, handled, error);
  }
}
