// Answers with what upstream's merge library makes of objects and their owners.
//
// The first line on stdin is the schema in the library's own form; every further line is a case: {"steps": [...]}.
// The answer to a case is one line: what each step led to.
package main

import (
	"bufio"
	"encoding/json"
	"os"
	"sort"

	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/merge"
	"sigs.k8s.io/structured-merge-diff/v6/typed"
)

const version = fieldpath.APIVersion("v1")

type step struct {
	Manager string `json:"manager"`
	Apply   bool   `json:"apply"`
	Force   bool   `json:"force"`
	Object  any    `json:"object"`
}

type outcome struct {
	Error     bool                       `json:"error,omitempty"`
	Conflicts []string                   `json:"conflicts,omitempty"`
	Object    any                        `json:"object,omitempty"`
	Owners    map[string]json.RawMessage `json:"owners,omitempty"`
}

// There is one version only.
type sameVersion struct{}

func (sameVersion) Convert(object *typed.TypedValue, _ fieldpath.APIVersion) (*typed.TypedValue, error) {
	return object, nil
}
func (sameVersion) IsMissingVersionError(error) bool { return false }

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 64<<20)
	lines.Scan()
	parser, err := typed.NewParser(typed.YAMLObject(lines.Text()))
	must(err)
	kind := parser.Type("object")
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	for lines.Scan() {
		var asked struct {
			Steps []step `json:"steps"`
		}
		must(json.Unmarshal(lines.Bytes(), &asked))
		answer, err := json.Marshal(run(kind, asked.Steps))
		must(err)
		out.Write(append(answer, '\n'))
	}
	must(lines.Err())
}

func run(kind typed.ParseableType, steps []step) []outcome {
	updater := (&merge.UpdaterBuilder{Converter: sameVersion{}}).BuildUpdater()
	live, err := kind.FromUnstructured(map[string]any{})
	must(err)
	owners := fieldpath.ManagedFields{}
	outcomes := []outcome{}
	for _, step := range steps {
		next, nextOwners, err := take(updater, kind, live, owners.Copy(), step)
		if err != nil {
			outcomes = append(outcomes, failure(err))
			continue
		}
		if next != nil {
			live = next
		}
		owners = nextOwners
		outcomes = append(outcomes, outcome{Object: live.AsValue().Unstructured(), Owners: setsOf(owners)})
	}
	return outcomes
}

func take(updater *merge.Updater, kind typed.ParseableType, live *typed.TypedValue, owners fieldpath.ManagedFields, step step) (*typed.TypedValue, fieldpath.ManagedFields, error) {
	if step.Apply {
		config, err := kind.FromUnstructured(step.Object)
		if err != nil {
			return nil, nil, err
		}
		return updater.Apply(live, config, version, owners, step.Manager, step.Force)
	}
	object, err := kind.FromUnstructured(step.Object, typed.AllowDuplicates)
	if err != nil {
		return nil, nil, err
	}
	return updater.Update(live, object, version, owners, step.Manager)
}

func failure(err error) outcome {
	conflicts, isConflict := err.(merge.Conflicts)
	if !isConflict {
		return outcome{Error: true}
	}
	texts := []string{}
	for _, conflict := range conflicts {
		texts = append(texts, conflict.Manager+" "+conflict.Path.String())
	}
	sort.Strings(texts)
	return outcome{Conflicts: texts}
}

func setsOf(owners fieldpath.ManagedFields) map[string]json.RawMessage {
	sets := map[string]json.RawMessage{}
	for manager, owned := range owners {
		text, err := owned.Set().ToJSON()
		must(err)
		sets[manager] = text
	}
	return sets
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
