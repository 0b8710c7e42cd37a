// A Backup runs one Job with a generated name and reports its progress.
package main

import (
	"context"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

type BackupSpec struct {
	Database string `json:"database"`
}

type BackupStatus struct {
	Phase string `json:"phase,omitempty"`
	Job   string `json:"job,omitempty"`
}

type Backup = Resource[BackupSpec, BackupStatus]

type backupReconciler struct {
	client.Client
	live client.Reader
}

func setupBackup(mgr ctrl.Manager) error {
	register[BackupSpec, BackupStatus](mgr, "Backup")
	return ctrl.NewControllerManagedBy(mgr).For(&Backup{}).Owns(&batchv1.Job{}).
		Complete(&backupReconciler{mgr.GetClient(), mgr.GetAPIReader()})
}

func (r *backupReconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	var backup Backup
	if err := r.Get(ctx, req.NamespacedName, &backup); err != nil || backup.Status.Phase == "Completed" {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	labels := client.MatchingLabels{"backup": backup.Name}
	var jobs batchv1.JobList
	err := r.List(ctx, &jobs, client.InNamespace(req.Namespace), labels)
	if err == nil && len(jobs.Items) == 0 && !bug {
		// The cache may not have seen a new Job yet.
		err = r.live.List(ctx, &jobs, client.InNamespace(req.Namespace), labels)
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{GenerateName: backup.Name + "-", Namespace: req.Namespace, Labels: labels}}
	if len(jobs.Items) > 0 {
		job = &jobs.Items[0]
	} else {
		job.Spec.Template.Spec = corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever,
			Containers:    []corev1.Container{{Name: "dump", Image: "postgres:17", Args: []string{"pg_dump", backup.Spec.Database}}},
		}
		if err := ctrl.SetControllerReference(&backup, job, r.Scheme()); err != nil {
			return ctrl.Result{}, err
		}
		if err := r.Create(ctx, job); err != nil {
			return ctrl.Result{}, err
		}
	}
	status := BackupStatus{Phase: "Running", Job: job.Name}
	if job.Status.Succeeded > 0 {
		status.Phase = "Completed"
	}
	// Report only a change of phase.
	if status.Phase != backup.Status.Phase {
		backup.Status = status
		if err := r.Status().Update(ctx, &backup); err != nil {
			return ctrl.Result{}, err
		}
	}
	return ctrl.Result{RequeueAfter: 30 * time.Second}, nil
}
