package io.varve.faults;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.SubscribeRequest;
import java.util.List;

/** The filter and start position of a subscription to {@link DeviceLoad}'s events. */
record Selected(String name, Kind kind, int number, boolean fromHead) {

  /** The kind of filter. */
  enum Kind {
    /** Everything. */
    LOG,
    /** One device. */
    SOURCE,
    /** A tag, which a tenth of the devices carry. */
    TAG,
    /** Any of three devices, each combined with an event type. */
    DEVICES
  }

  Selected(Kind kind, int number, boolean fromHead) {
    this(
        kind + (kind == Kind.LOG ? "" : "-" + number) + (fromHead ? " from the head" : ""),
        kind,
        number,
        fromHead);
  }

  /** Whether it selects a device's events. */
  boolean selects(int device) {
    return switch (kind) {
      case LOG -> true;
      case SOURCE -> device == number;
      case TAG -> DeviceLoad.shard(device) == number;
      case DEVICES -> devices().contains(device);
    };
  }

  SubscribeRequest request() {
    SubscribeRequest.Builder request = SubscribeRequest.newBuilder();
    switch (kind) {
      case LOG -> {}
      case SOURCE -> request.setSource(DeviceLoad.source(number));
      case TAG ->
          request.setFilter(
              Filter.newBuilder()
                  .addAnyOf(
                      FilterItem.newBuilder()
                          .setSourceType("Device")
                          .addTags(DeviceLoad.tag(number))));
      case DEVICES -> {
        Filter.Builder filter = Filter.newBuilder();
        for (int device : devices()) {
          filter.addAnyOf(
              FilterItem.newBuilder().setSource(DeviceLoad.source(device)).addTypes("Measured"));
        }
        request.setFilter(filter);
      }
    }
    return fromHead ? request.setAfterHead(true).build() : request.setAfterPosition(0).build();
  }

  private List<Integer> devices() {
    return List.of(
        number % DeviceLoad.DEVICES,
        (number + 77) % DeviceLoad.DEVICES,
        (number + 154) % DeviceLoad.DEVICES);
  }

  @Override
  public String toString() {
    return name;
  }
}
