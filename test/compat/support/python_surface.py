"""Prints a line for each class, base class, method and parameter that the package exports."""

import inspect
import json

import blanket_client


def parameters(name, function):
    for index, parameter in enumerate(inspect.signature(function).parameters.values()):
        yield f"{name} {parameter.name}"
        if (
            parameter.kind is not parameter.KEYWORD_ONLY
            and parameter.kind is not parameter.VAR_KEYWORD
        ):
            yield f"{name} {parameter.name} at {index}"
        if parameter.default is not parameter.empty:
            yield f"{name} {parameter.name} is optional"


def surface():
    for name in blanket_client.__all__:
        exported = getattr(blanket_client, name)
        yield from (f"{name} is {base.__name__}" for base in exported.__mro__)
        for member, value in inspect.getmembers(exported):
            if member.startswith("_") and member != "__init__":
                continue
            yield f"{name}.{member}"
            if inspect.isfunction(value):
                yield from parameters(f"{name}.{member}", value)


print(json.dumps({"source": blanket_client.__file__, "found": list(surface())}))
