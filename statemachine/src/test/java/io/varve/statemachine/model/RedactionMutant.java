package io.varve.statemachine.model;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.ErasedFields;
import io.varve.proto.v1.RecordedEvent;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;

/** Seeded leaks in the model's erasure of fields. */
enum RedactionMutant {
  KEEPS_TAGS,
  KEEPS_METADATA,
  KEEPS_SALT;

  LogModel model() {
    RedactionMutant bug = this;
    return new LogModel() {
      @Override
      protected Optional<RecordedEvent> redact(RecordedEvent event, ErasedFields fields) {
        return super.redact(
            event,
            switch (bug) {
              case KEEPS_TAGS -> fields.toBuilder().clearTagNames().build();
              case KEEPS_METADATA -> fields.toBuilder().clearMetadata().build();
              case KEEPS_SALT -> fields;
            });
      }

      @Override
      protected ByteString newSalt(StoredEvent before) {
        return bug == KEEPS_SALT ? before.salt() : super.newSalt(before);
      }
    };
  }
}
