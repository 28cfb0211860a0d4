"""Marks a call as deprecated for type checkers only, so that released programs get no warning at run time."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    # Type checkers have its stubs, whether or not it is installed.
    from typing_extensions import deprecated as deprecated
else:

    def deprecated(message):
        return lambda function: function
