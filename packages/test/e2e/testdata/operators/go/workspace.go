// A Workspace is a developer's pod on a randomly chosen storage shard. This operator uses leader election.
package main

import (
	"context"
	"fmt"
	"math/rand/v2"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type WorkspaceSpec struct {
	Image  string `json:"image"`
	Shards int    `json:"shards"`
}

type WorkspaceStatus struct {
	Shard string `json:"shard,omitempty"`
}

type Workspace = Resource[WorkspaceSpec, WorkspaceStatus]

type workspaceReconciler struct {
	client.Client
	live client.Reader
}

func setupWorkspace(mgr ctrl.Manager) error {
	register[WorkspaceSpec, WorkspaceStatus](mgr, "Workspace")
	return ctrl.NewControllerManagedBy(mgr).For(&Workspace{}).Owns(&corev1.Pod{}).
		Complete(&workspaceReconciler{mgr.GetClient(), mgr.GetAPIReader()})
}

func (r *workspaceReconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	var workspace Workspace
	if err := r.live.Get(ctx, req.NamespacedName, &workspace); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	// Record the choice before anything depends on it.
	if workspace.Status.Shard == "" {
		patch := client.MergeFromWithOptions(clone(&workspace), client.MergeFromWithOptimisticLock{})
		if bug {
			patch = client.MergeFrom(clone(&workspace))
		}
		workspace.Status.Shard = fmt.Sprintf("shard-%d", rand.IntN(workspace.Spec.Shards))
		if err := r.Status().Patch(ctx, &workspace, patch); err != nil {
			return ctrl.Result{}, err
		}
	}
	if err := r.Get(ctx, req.NamespacedName, &corev1.Pod{}); err == nil || client.IgnoreNotFound(err) != nil {
		return ctrl.Result{}, err
	}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: req.Name, Namespace: req.Namespace},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{
			Name: "editor", Image: workspace.Spec.Image,
			Env: []corev1.EnvVar{{Name: "HOME_SHARD", Value: workspace.Status.Shard}},
		}}},
	}
	if err := ctrl.SetControllerReference(&workspace, pod, r.Scheme()); err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{}, client.IgnoreAlreadyExists(r.Create(ctx, pod))
}
