"""The messages and enums. mypy sees the stubs that `client/python/typecheck` generates from the same descriptors."""

# ruff: noqa: F403
from typing import TYPE_CHECKING

from .descriptors import ENUM_VALUES, ENUMS, MESSAGES

if TYPE_CHECKING:
    from google.protobuf.duration_pb2 import Duration as Duration
    from google.protobuf.timestamp_pb2 import Timestamp as Timestamp
    from google.rpc.status_pb2 import Status as Status
    from varve.v1.append_pb2 import *
    from varve.v1.cluster_service_pb2 import *
    from varve.v1.event_pb2 import *
    from varve.v1.group_service_pb2 import *
    from varve.v1.index_service_pb2 import *
    from varve.v1.log_service_pb2 import *

globals().update(**MESSAGES, **ENUMS, **ENUM_VALUES)
