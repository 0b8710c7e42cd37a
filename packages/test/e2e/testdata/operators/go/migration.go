package main

import (
	"context"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type MigrationSpec struct {
	Statement string `json:"statement"`
}
type MigrationStatus struct {
	Phase  string `json:"phase,omitempty"`
	Reason string `json:"reason,omitempty"`
}
type Migration = Resource[MigrationSpec, MigrationStatus]

// migration runs each schema migration at most once, as a Job.
func migration(mgr ctrl.Manager) error {
	register[Migration]("Migration")
	c, jobs := mgr.GetClient(), mgr.GetAPIReader()
	if bug {
		jobs = c
	}
	sync := func(ctx context.Context, m *Migration) error {
		job := &batch.Job{ObjectMeta: named(m.Namespace, m.Name)}
		switch m.Status.Phase {
		case "":
			job.Spec.BackoffLimit = new(int32(0))
			job.Spec.Template.Spec = core.PodSpec{RestartPolicy: core.RestartPolicyNever, Containers: []core.Container{{
				Name: "migrate", Image: "postgres:17", Command: []string{"psql", "-c", m.Spec.Statement},
			}}}
			if err := ctrl.SetControllerReference(m, job, c.Scheme()); err != nil {
				return err
			}
			if err := c.Create(ctx, job); client.IgnoreAlreadyExists(err) != nil {
				return err
			}
			return setStatus(ctx, c, m, MigrationStatus{Phase: "Running"})
		case "Running":
			switch err := jobs.Get(ctx, client.ObjectKeyFromObject(job), job); {
			case errors.IsNotFound(err):
				return setStatus(ctx, c, m, MigrationStatus{"Failed", "JobDeleted"})
			case err != nil:
				return err
			case job.Status.Succeeded > 0:
				return setStatus(ctx, c, m, MigrationStatus{Phase: "Succeeded"})
			case job.Status.Failed > 0:
				return setStatus(ctx, c, m, MigrationStatus{"Failed", "JobFailed"})
			}
		}
		return nil
	}
	return ctrl.NewControllerManagedBy(mgr).Named("migration").For(&Migration{}).Owns(&batch.Job{}).
		Complete(reconciler(mgr.GetAPIReader(), sync))
}
