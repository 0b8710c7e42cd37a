package main

import (
	"context"
	"errors"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
)

// schedule keeps a CronJob for each Report.
func schedule(o *operator) error {
	if bug {
		o.predicates = append(o.predicates, predicate.GenerationChangedPredicate{})
	}
	return o.control("Report", func(ctx context.Context, cr *object) error {
		job := &batchv1.CronJob{ObjectMeta: child(cr, cr.GetName())}
		_, err := controllerutil.CreateOrUpdate(ctx, o, job, func() error {
			if !metav1.IsControlledBy(job, cr) {
				return errors.New("the CronJob of an earlier Report still exists")
			}
			paused := spec[bool](cr, "paused")
			job.Spec.Schedule, job.Spec.Suspend = spec[string](cr, "schedule"), &paused
			if pod := &job.Spec.JobTemplate.Spec.Template.Spec; pod.Containers == nil {
				pod.RestartPolicy = corev1.RestartPolicyNever
				pod.Containers = []corev1.Container{{Name: "report", Image: "report:1"}}
			}
			return nil
		})
		return err
	})
}
