// This file answers calls in plain Go. Each line of its input is a method of Shop and a JSON array
// of arguments. For each, it prints the answer and the state in the form of the HTTP API.

package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"reflect"
	"strings"

	"example.com/libraries"
)

type answer struct {
	Result any             `json:"result"`
	Code   string          `json:"code"`
	Detail string          `json:"detail"`
	State  *libraries.Shop `json:"state"`
}

func main() {
	shop := libraries.NewShop("corner")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		name, arguments, _ := strings.Cut(lines.Text(), " ")
		a := call(reflect.ValueOf(shop).MethodByName(name), arguments)
		a.State = shop
		if err := json.NewEncoder(os.Stdout).Encode(a); err != nil {
			log.Fatal(err)
		}
	}
}

func call(method reflect.Value, arguments string) (a answer) {
	var texts []json.RawMessage
	err := json.Unmarshal([]byte(arguments), &texts)
	if err != nil || len(texts) != method.Type().NumIn() {
		log.Fatalf("%s are not the arguments of a %s", arguments, method.Type())
	}
	var in []reflect.Value
	for i, text := range texts {
		value := reflect.New(method.Type().In(i))
		if err := json.Unmarshal(text, value.Interface()); err != nil {
			return answer{Code: "InvalidArgument", Detail: err.Error()}
		}
		in = append(in, value.Elem())
	}
	defer func() {
		if value := recover(); value != nil {
			a = answer{Code: "Panic", Detail: fmt.Sprint(value)}
		}
	}()
	var results []any
	for _, out := range method.Call(in) {
		if out.Type() != reflect.TypeFor[error]() {
			results = append(results, out.Interface())
		} else if !out.IsNil() {
			return answer{Code: "Application", Detail: out.Interface().(error).Error()}
		}
	}
	if len(results) == 1 {
		return answer{Result: results[0]}
	}
	return answer{Result: results}
}
