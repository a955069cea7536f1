// Makes the calls of calls.json with the generated package. See test_openapi_generator.py.
package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"reflect"
	"strings"

	api "client"
)

type call struct {
	Tag, Operation string
	Path           [][2]string
	Arguments      map[string]json.RawMessage
}

func must[T any](value T, failure error) T {
	if failure != nil {
		panic(failure)
	}
	return value
}

func method(object reflect.Value, name string) reflect.Value {
	return object.MethodByName(strings.ToUpper(name[:1]) + name[1:])
}

func perform(client *api.APIClient, each call) []any {
	path := []reflect.Value{reflect.ValueOf(context.Background())}
	for _, variable := range each.Path {
		path = append(path, reflect.ValueOf(variable[1]))
	}
	request := method(reflect.ValueOf(client).Elem().FieldByName(each.Tag+"API"), each.Operation).Call(path)[0]
	for name, text := range each.Arguments {
		setter := method(request, name)
		argument := reflect.New(setter.Type().In(0))
		must(0, json.Unmarshal(text, argument.Interface()))
		request = setter.Call([]reflect.Value{argument.Elem()})[0]
	}
	results := method(request, "execute").Call(nil)
	if !results[2].IsNil() {
		panic(each.Operation + ": " + results[2].Interface().(error).Error())
	}
	body := must(io.ReadAll(results[1].Interface().(*http.Response).Body))
	return []any{json.RawMessage(body), results[0].Interface()}
}

func main() {
	configuration := api.NewConfiguration()
	configuration.Servers = api.ServerConfigurations{{URL: os.Args[1]}}
	client := api.NewAPIClient(configuration)

	_, _, failure := client.KeysAPI.PutKey(context.Background(), "a/b c").Body(must(os.Open("value"))).Execute()
	must(0, failure)
	value, _, failure := client.KeysAPI.GetKey(context.Background(), "a/b c").Execute()
	must(0, os.WriteFile("copy", must(io.ReadAll(must(value, failure))), 0o600))

	var calls []call
	must(0, json.Unmarshal(must(os.ReadFile("calls.json")), &calls))
	var results [][]any
	for _, each := range calls {
		results = append(results, perform(client, each))
	}
	must(0, os.WriteFile("results.json", must(json.Marshal(results)), 0o600))
}
