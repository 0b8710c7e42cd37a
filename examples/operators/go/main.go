// An operator that gives each Database one Secret with a password. BUGS names a seeded bug; see ../README.md.
package main

import (
	"context"
	"crypto/rand"
	"log"
	"log/slog"
	"os"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

type reconciler struct {
	client.Client
	bug string
}

func newDatabase() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": "example.com/v1", "kind": "Database"}}
}

func (r reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	database := newDatabase()
	if err := r.Get(ctx, request.NamespacedName, database); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	labels := client.MatchingLabels{"database": request.Name}
	var secrets corev1.SecretList
	if err := r.List(ctx, &secrets, client.InNamespace(request.Namespace), labels); err != nil || len(secrets.Items) > 0 {
		return ctrl.Result{}, err
	}

	secret := &corev1.Secret{
		Namespace: request.Namespace, Name: request.Name, Labels: labels,
		StringData: map[string]string{"password": rand.Text()},
	}
	if r.bug == "check-then-create" {
		// The list above can be out of date. Only a fixed name lets the API server reject a second Secret.
		secret.Name, secret.GenerateName = "", request.Name+"-"
	}
	if err := ctrl.SetControllerReference(database, secret, r.Scheme()); err != nil {
		return ctrl.Result{}, err
	}
	ctrl.LoggerFrom(ctx).Info("Creating the password")
	return ctrl.Result{}, client.IgnoreAlreadyExists(r.Create(ctx, secret))
}

func main() {
	ctrl.SetLogger(logr.FromSlogHandler(slog.Default().Handler()))
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Metrics:                 metrics.Options{BindAddress: "0"},
		LeaderElection:          true,
		LeaderElectionID:        "database-operator",
		LeaderElectionNamespace: "default",
	})
	if err != nil {
		log.Fatal(err)
	}
	builder := ctrl.NewControllerManagedBy(manager).For(newDatabase()).Owns(&corev1.Secret{})
	if err := builder.Complete(reconciler{manager.GetClient(), os.Getenv("BUGS")}); err != nil {
		log.Fatal(err)
	}
	if err := manager.Start(ctrl.SetupSignalHandler()); err != nil {
		log.Fatal(err)
	}
}
