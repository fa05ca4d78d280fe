// This file is the whole command.

// Kubecheck decodes the manifests on its standard input into Kubernetes' own types, and prints the kind of each. It fails for unknown, repeated
// and mistyped fields, for invalid names, and for selectors that miss the pods. It is a module of its own, so that sfc does not require Kubernetes.
package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer/json"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/yaml"
)

func main() {
	objects, err := decode(os.Stdin)
	if err == nil {
		err = check(objects)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "kubecheck:", err)
		os.Exit(1)
	}
}

// decode returns the objects in a stream of YAML documents.
func decode(r io.Reader) (objects []runtime.Object, err error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(apps.AddToScheme(scheme), core.AddToScheme(scheme), policy.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	decoder := json.NewSerializerWithOptions(json.DefaultMetaFactory, scheme, scheme, json.SerializerOptions{Yaml: true, Strict: true})
	for documents := yaml.NewYAMLReader(bufio.NewReader(r)); ; {
		text, err := documents.Read()
		if errors.Is(err, io.EOF) {
			return objects, nil
		} else if err != nil {
			return nil, err
		}
		object, kind, err := decoder.Decode(text, nil, nil)
		if err != nil {
			return nil, err
		}
		fmt.Println(kind.Kind)
		objects = append(objects, object)
	}
}

// check returns an error unless the names are valid, and all objects select the pods of the StatefulSet.
func check(objects []runtime.Object) error {
	var pods labels.Set
	var names []string
	var selectors []*meta.LabelSelector
	for _, object := range objects {
		switch o := object.(type) {
		case *apps.StatefulSet:
			pods = o.Spec.Template.Labels
			names, selectors = append(names, o.Name+"-0123456789"), append(selectors, o.Spec.Selector) // a revision's name becomes a label
		case *core.Service:
			names, selectors = append(names, o.Name), append(selectors, meta.SetAsLabelSelector(o.Spec.Selector))
		case *policy.PodDisruptionBudget:
			names, selectors = append(names, o.Name), append(selectors, o.Spec.Selector)
		}
	}
	for i, name := range names {
		if faults := validation.IsDNS1035Label(name); len(faults) > 0 {
			return fmt.Errorf("invalid name %q: %s", name, faults[0])
		}
		selector, err := meta.LabelSelectorAsSelector(selectors[i])
		if err != nil {
			return err
		}
		if !selector.Matches(pods) {
			return fmt.Errorf("%s selects no pods", name)
		}
	}
	return nil
}
