"""The gRPC API's messages and methods.

They are built at import time from a descriptor set, in a private pool. Generated code would tie the package to a range
of protobuf versions, and collide with an application's own stubs of the same files.
"""

from importlib import resources
from types import SimpleNamespace
from typing import Any, NamedTuple, TypeAlias

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

Message: TypeAlias = Any


class Method(NamedTuple):
    path: str
    request: Message
    response: Message


_files = descriptor_pb2.FileDescriptorSet.FromString((resources.files(__package__) / "api.binpb").read_bytes()).file
_pool = descriptor_pool.DescriptorPool()
for _file in _files:
    _pool.AddSerializedFile(_file.SerializeToString())
# Protobuf 4.21 has only the latter.
_class_of = getattr(message_factory, "GetMessageClass", None) or message_factory.MessageFactory(_pool).GetPrototype
_descriptors = [_pool.FindFileByName(file.name) for file in _files]

#: Message classes by name.
pb = SimpleNamespace(
    **{name: _class_of(message) for file in _descriptors for name, message in file.message_types_by_name.items()}
)

#: Methods by name.
rpc = SimpleNamespace(
    **{
        method.name: Method(
            f"/{service.full_name}/{method.name}", _class_of(method.input_type), _class_of(method.output_type)
        )
        for file in _descriptors
        for service in file.services_by_name.values()
        for method in service.methods
    }
)

#: The names of error codes by number.
ERROR_CODES: dict[int, str] = {
    value.number: value.name.removeprefix("ERROR_CODE_")
    for value in _pool.FindEnumTypeByName("varve.v1.ErrorCode").values
}
