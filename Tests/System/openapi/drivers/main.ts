// Makes the calls of calls.json with the generated package. See test_openapi_generator.py.

import * as api from "./client/index.ts";

const configuration = new api.Configuration({ basePath: Deno.args[0] });
const keys = new api.KeysApi(configuration);
await keys.putKey({ key: "a/b c", body: new Blob([Deno.readFileSync("value")]) });
Deno.writeFileSync("copy", new Uint8Array(await (await keys.getKey({ key: "a/b c" })).arrayBuffer()));

const exported: Record<string, any> = api;
const results = [];
for (const call of JSON.parse(Deno.readTextFileSync("calls.json"))) {
  const parameters = Object.fromEntries(call.path);
  for (const [name, value] of Object.entries(call.arguments)) {
    parameters[name[0].toLowerCase() + name.slice(1)] = exported[`${name}FromJSON`]?.(value) ?? value;
  }
  const response = await new exported[`${call.tag}Api`](configuration)[`${call.operation}Raw`](parameters);
  results.push([await response.raw.clone().json(), await response.value()]);
}
Deno.writeTextFileSync("results.json", JSON.stringify(results));
