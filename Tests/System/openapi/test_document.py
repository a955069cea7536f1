"""/openapi.json avoids what generators of clients get wrong. test_openapi_generator.py runs such clients."""


def objects_in(value):
    if isinstance(value, dict):
        yield value
    for member in value.values() if isinstance(value, dict) else value if isinstance(value, list) else []:
        yield from objects_in(member)


def types_of(schema):
    kind = schema.get("type")
    return kind if isinstance(kind, list) else [kind]


def test_numbers_have_64_bits_and_the_only_unions_are_with_null(node):
    document = node.get("/openapi.json").json()
    schemas = list(objects_in(document))
    integers = [each for each in schemas if "integer" in types_of(each)]
    assert len(integers) > 100
    # Without a format, Go's are int32 and float32.
    assert [each for each in integers if each.get("format") != "int64" or each.get("maximum", 0) >= 1 << 63] == []
    assert [each for each in schemas if "number" in types_of(each) and each.get("format") != "double"] == []
    assert [each for each in schemas if each.keys() & {"enum", "const"} and "type" not in each] == []
    assert [each for each in schemas if "oneOf" in each or isinstance(each.get("const"), bool)] == []
    # Generators ignore what is under `if` and `then`.
    ignored = {id(each["then"]) for each in schemas if "if" in each}
    unions = [each["anyOf"] for each in schemas if "anyOf" in each and id(each) not in ignored]
    assert [each for each in unions if each[1:] != [{"type": "null"}]] == []


def test_no_schema_has_the_name_of_a_constructor_in_go(node):
    names = node.get("/openapi.json").json()["components"]["schemas"].keys()
    assert names & {f"New{name}" for name in names} == set()
