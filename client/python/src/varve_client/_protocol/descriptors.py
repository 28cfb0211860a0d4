"""Loads the API's descriptor set into a private pool.

Generated code would tie the package to a range of protobuf versions, and collide with an application's own code for the
same files.
"""

from importlib import resources
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from google.protobuf.internal.enum_type_wrapper import EnumTypeWrapper

_set = descriptor_pb2.FileDescriptorSet.FromString((resources.files("varve_client") / "api.binpb").read_bytes())
_pool: Any = descriptor_pool.DescriptorPool()
for _file in _set.file:
    _pool.AddSerializedFile(_file.SerializeToString())
_files = [_pool.FindFileByName(file.name) for file in _set.file]
_factory: Any = message_factory
# Protobuf 4.21 has only the latter.
_class_of = getattr(_factory, "GetMessageClass", None) or _factory.MessageFactory(_pool).GetPrototype

MESSAGES = {name: _class_of(message) for file in _files for name, message in file.message_types_by_name.items()}
ENUMS = {name: EnumTypeWrapper(enum) for file in _files for name, enum in file.enum_types_by_name.items()}
ENUM_VALUES = {name: number for enum in ENUMS.values() for name, number in enum.items()}
#: Each method's path, by the classes of its request and response.
PATHS = {
    (_class_of(method.input_type), _class_of(method.output_type)): f"/{service.full_name}/{method.name}"
    for file in _files
    for service in file.services_by_name.values()
    for method in service.methods
}
