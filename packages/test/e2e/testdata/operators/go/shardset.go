package main

import (
	"context"
	"strconv"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type ShardSetSpec struct {
	Shards int32 `json:"shards"`
}
type ShardSetStatus struct {
	Ready int32 `json:"ready,omitempty"`
}
type ShardSet = Resource[ShardSetSpec, ShardSetStatus]

// shardSet runs a sharded store, and frees the volumes of removed shards.
func shardSet(mgr ctrl.Manager) error {
	register[ShardSet]("ShardSet")
	c, live := mgr.GetClient(), mgr.GetAPIReader()
	sync := func(ctx context.Context, s *ShardSet) error {
		labels := map[string]string{"shardset": s.Name}
		set := &apps.StatefulSet{ObjectMeta: named(s.Namespace, s.Name)}
		if _, err := ensure(ctx, c, s, set, func() {
			if set.ResourceVersion == "" {
				set.Spec = shardTemplate(s.Name, labels)
			}
			set.Spec.Replicas = new(s.Spec.Shards)
		}); err != nil {
			return err
		}
		var claims core.PersistentVolumeClaimList
		if err := live.List(ctx, &claims, client.InNamespace(s.Namespace), client.MatchingLabels(labels)); err != nil {
			return err
		}
		for _, claim := range claims.Items {
			ordinal, err := strconv.Atoi(strings.TrimPrefix(claim.Name, "data-"+s.Name+"-"))
			if err != nil || ordinal < int(s.Spec.Shards) || claim.DeletionTimestamp != nil {
				continue
			}
			if err := c.Delete(ctx, &claim, client.Preconditions{UID: &claim.UID}); client.IgnoreNotFound(err) != nil {
				return err
			}
		}
		return setStatus(ctx, c, s, ShardSetStatus{set.Status.ReadyReplicas})
	}
	from := live
	if bug {
		from = c
	}
	return ctrl.NewControllerManagedBy(mgr).Named("shardset").For(&ShardSet{}).Owns(&apps.StatefulSet{}).
		Complete(reconciler(from, sync))
}

func shardTemplate(name string, labels map[string]string) apps.StatefulSetSpec {
	return apps.StatefulSetSpec{
		ServiceName: name,
		Selector:    &meta.LabelSelector{MatchLabels: labels},
		Template: core.PodTemplateSpec{
			ObjectMeta: meta.ObjectMeta{Labels: labels},
			Spec: core.PodSpec{Containers: []core.Container{{
				Name: "store", Image: "redis:7", VolumeMounts: []core.VolumeMount{{Name: "data", MountPath: "data"}},
			}}},
		},
		VolumeClaimTemplates: []core.PersistentVolumeClaim{{
			ObjectMeta: meta.ObjectMeta{Name: "data", Labels: labels},
			Spec: core.PersistentVolumeClaimSpec{
				AccessModes: []core.PersistentVolumeAccessMode{core.ReadWriteOnce},
				Resources:   core.VolumeResourceRequirements{Requests: core.ResourceList{"storage": resource.MustParse("1Gi")}},
			},
		}},
	}
}
