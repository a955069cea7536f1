"""Makes the calls of calls.json with the generated package. See test_openapi_generator.py."""

import json
import re
import sys
from pathlib import Path

import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
api.KeysApi(client).put_key("a/b c", Path("value").read_bytes())
Path("copy").write_bytes(api.KeysApi(client).get_key("a/b c"))


def snake_case(name: str) -> str:
    return re.sub(r"\B[A-Z]", r"_\g<0>", name).lower()


results = []
for call in json.loads(Path("calls.json").read_text()):
    arguments = dict(call["path"])
    for name, value in call["arguments"].items():
        arguments[snake_case(name)] = getattr(api, name).model_validate(value) if name[0].isupper() else value
    operation = getattr(getattr(api, f"{call['tag']}Api")(client), f"{snake_case(call['operation'])}_with_http_info")
    response = operation(**arguments)
    results.append([json.loads(response.raw_data), client.sanitize_for_serialization(response.data)])
Path("results.json").write_text(json.dumps(results))
