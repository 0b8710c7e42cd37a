// Command operators runs one controller-runtime operator: operators NAME.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

var bug = os.Getenv("BUG") == "1"

// Resource and List stand in for generated API types.
type Resource[S, T any] struct {
	meta.TypeMeta   `json:",inline"`
	meta.ObjectMeta `json:"metadata,omitempty"`
	Spec            S `json:"spec"`
	Status          T `json:"status,omitzero"`
}

type List[R any] struct {
	meta.TypeMeta `json:",inline"`
	meta.ListMeta `json:"metadata,omitempty"`
	Items         []R `json:"items"`
}

func (r *Resource[S, T]) DeepCopyObject() runtime.Object { return clone(r) }
func (l *List[R]) DeepCopyObject() runtime.Object        { return clone(l) }

func clone[T any](in *T) *T {
	data, err := json.Marshal(in)
	must(err)
	out := new(T)
	must(json.Unmarshal(data, out))
	return out
}

func register[R any](kind string) {
	gv := schema.GroupVersion{Group: "example.com", Version: "v1"}
	scheme.Scheme.AddKnownTypeWithName(gv.WithKind(kind), any(new(R)).(runtime.Object))
	scheme.Scheme.AddKnownTypeWithName(gv.WithKind(kind+"List"), &List[R]{})
	meta.AddToGroupVersion(scheme.Scheme, gv)
}

// reconciler reads the requested object and passes it to fn, unless it is gone or terminating.
func reconciler[S, T any](from client.Reader, fn func(context.Context, *Resource[S, T]) error) reconcile.Func {
	return func(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
		object := &Resource[S, T]{}
		if err := from.Get(ctx, req.NamespacedName, object); err != nil || object.DeletionTimestamp != nil {
			return ctrl.Result{}, client.IgnoreNotFound(err)
		}
		return ctrl.Result{}, fn(ctx, object)
	}
}

// ensure creates or updates a child of owner.
func ensure(ctx context.Context, c client.Client, owner, child client.Object, mutate func()) (controllerutil.OperationResult, error) {
	return ctrl.CreateOrUpdate(ctx, c, child, func() error {
		mutate()
		return ctrl.SetControllerReference(owner, child, c.Scheme())
	})
}

func setStatus[S any, T comparable](ctx context.Context, c client.Client, object *Resource[S, T], status T) error {
	if object.Status == status {
		return nil
	}
	object.Status = status
	return c.Status().Update(ctx, object)
}

func named(namespace, name string) meta.ObjectMeta {
	return meta.ObjectMeta{Namespace: namespace, Name: name}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	operators := map[string]func(ctrl.Manager) error{
		"tenant": tenant, "shardset": shardSet, "migration": migration, "route": route, "signingkey": signingKey,
	}
	if len(os.Args) != 2 || operators[os.Args[1]] == nil {
		log.Fatal("usage: operators NAME")
	}
	name := os.Args[1]
	ctrl.SetLogger(zap.New())
	options := ctrl.Options{Metrics: metrics.Options{BindAddress: "0"}}
	if name == "signingkey" {
		options.LeaderElection, options.LeaderElectionID, options.LeaderElectionNamespace = true, name, "default"
		options.Client.Cache = &client.CacheOptions{DisableFor: []client.Object{&core.Secret{}, &core.ConfigMap{}}}
	}
	mgr, err := ctrl.NewManager(ctrl.GetConfigOrDie(), options)
	must(err)
	must(operators[name](mgr))
	must(mgr.Start(ctrl.SetupSignalHandler()))
}
