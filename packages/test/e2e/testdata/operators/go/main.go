// Command operators runs the operator that its first argument names.
package main

import (
	"encoding/json"
	"fmt"
	"os"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

var bug = os.Getenv("BUG") == "1"

var operators = map[string]func(ctrl.Manager) error{
	"broker":    setupBroker,
	"cache":     setupCache,
	"tenant":    setupTenant,
	"backup":    setupBackup,
	"workspace": setupWorkspace,
}

// Resource is a custom resource. It replaces generated code.
type Resource[Spec, Status any] struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`
	Spec              Spec   `json:"spec"`
	Status            Status `json:"status"`
}

type ResourceList[Spec, Status any] struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Resource[Spec, Status] `json:"items"`
}

func (r *Resource[Spec, Status]) DeepCopyObject() runtime.Object     { return clone(r) }
func (r *ResourceList[Spec, Status]) DeepCopyObject() runtime.Object { return clone(r) }

func clone[T any](in *T) *T {
	data, err := json.Marshal(in)
	must(err)
	out := new(T)
	must(json.Unmarshal(data, out))
	return out
}

func register[Spec, Status any](mgr ctrl.Manager, kind string) {
	gv := schema.GroupVersion{Group: "bench.example.com", Version: "v1"}
	mgr.GetScheme().AddKnownTypeWithName(gv.WithKind(kind), &Resource[Spec, Status]{})
	mgr.GetScheme().AddKnownTypeWithName(gv.WithKind(kind+"List"), &ResourceList[Spec, Status]{})
	metav1.AddToGroupVersion(mgr.GetScheme(), gv)
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func main() {
	if len(os.Args) != 2 || operators[os.Args[1]] == nil || os.Getenv("KUBECONFIG") == "" {
		must(fmt.Errorf("usage: KUBECONFIG=FILE operators NAME"))
	}
	name := os.Args[1]
	ctrl.SetLogger(zap.New())
	mgr, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Scheme:                  scheme.Scheme,
		Metrics:                 metrics.Options{BindAddress: "0"},
		LeaderElection:          name == "workspace",
		LeaderElectionID:        name + ".bench.example.com",
		LeaderElectionNamespace: "default",
	})
	must(err)
	must(operators[name](mgr))
	must(mgr.Start(ctrl.SetupSignalHandler()))
}
