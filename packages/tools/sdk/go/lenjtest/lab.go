// Package lenjtest gives a test a namespace in a Lenj lab, and injects faults.
//
// It runs $LENJ_BIN, or lenj from the PATH. If $LENJ_TEST_STATE names the state directory of a running lab, it uses that lab.
// Faults, namespaces and the labs that it started are removed even if the test process is killed.
package lenjtest

import (
	"context"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "lenj.dev/api/k8s/core/v1"
	labv1 "lenj.dev/api/lab/v1"
	"lenj.dev/api/sdk"
)

// Lab is one test's view of a lab. Its methods fail the test on an error.
type Lab struct {
	// Client is an administrator whose default namespace is Namespace.
	Client *sdk.Client
	// Namespace is the name of the test's namespace.
	Namespace string
	// Kubeconfig is a path, for kubectl and other clients.
	Kubeconfig string
	// API is the whole lab API: status, events, nodes and snapshots.
	API labv1.LabServiceClient

	t       testing.TB
	session string
}

// New creates a namespace, which is deleted with the test's faults when the test ends. The flags are those of lenj up.
// Tests that pass the same flags share a lab, which stops when the process exits.
func New(t testing.TB, flags ...string) *Lab {
	t.Helper()
	l := &Lab{t: t}
	fixture, err := start(flags)
	l.check(err)
	config, err := sdk.LoadConfig(fixture.Kubeconfig, "")
	l.check(err)
	l.Client, err = sdk.New(config)
	l.check(err)
	t.Cleanup(func() { l.Client.Close() })
	config.Server = fixture.LabAPI
	conn, err := config.Dial()
	l.check(err)
	t.Cleanup(func() { conn.Close() })
	l.Kubeconfig, l.API = fixture.Kubeconfig, labv1.NewLabServiceClient(conn)

	// Not t.Context(), which is done before the test's own cleanups run.
	stream, err := l.API.OpenSession(context.Background(), &labv1.OpenSessionRequest{})
	l.check(err)
	session, err := stream.Recv()
	l.check(err)
	l.session = session.Id
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		defer cancel()
		_, err := l.API.CloseSession(ctx, session)
		l.check(err)
	})
	l.createNamespace()
	return l
}

func (l *Lab) createNamespace() {
	l.t.Helper()
	ctx, namespaces := l.t.Context(), sdk.For[corev1.Namespace](l.Client)
	// The api-server may still be recovering from the previous test.
	_, err := namespaces.Wait(ctx, "default", exists)
	l.check(err)
	created, err := namespaces.Create(ctx, `{"metadata": {"generateName": "lenj-test-"}}`)
	l.check(err)
	l.Namespace = created.Metadata.Name
	l.Client.Config.Namespace = l.Namespace
	_, err = l.API.OwnObject(ctx, &labv1.OwnObjectRequest{Session: l.session, Version: "v1", Resource: "namespaces", Name: l.Namespace, Uid: created.Metadata.Uid})
	l.check(err)
	Wait(l, "default", exists[corev1.ServiceAccount])
}

// ApplyFile applies the manifests of a file.
func (l *Lab) ApplyFile(file string) {
	l.t.Helper()
	l.check(l.Client.ApplyFile(l.t.Context(), file))
}

// Wait is [sdk.Resource.Wait] for an object of a built-in kind.
func Wait[T any, P interface {
	*T
	sdk.Message
}](l *Lab, name string, condition func(*T) bool) *T {
	l.t.Helper()
	object, err := sdk.For[T, P](l.Client).Wait(l.t.Context(), name, condition)
	l.check(err)
	return object
}

// Pods selects among running pods.
type Pods struct {
	Namespace string   // default: the test's
	Selector  string   // a label selector
	Where     []string // keeps the pods in which this command exits with 0
	NamedBy   []string // keeps the pod that the output of this command names
	Container string   // where the commands run; default: the first
	Pick      string   // "one" (default), "all", "3" or "30%"
	Seed      int      // 0 means random
}

// SelectPods returns at least one target for [Lab.Inject] or [sdk.Client.Pod].
func (l *Lab) SelectPods(pods Pods) []string {
	l.t.Helper()
	if pods.Namespace == "" {
		pods.Namespace = l.Namespace
	}
	selected, err := l.API.SelectPods(l.t.Context(), &labv1.SelectPodsRequest{
		Namespace: &pods.Namespace,
		Selector:  optional(pods.Selector),
		Where:     pods.Where,
		NamedBy:   pods.NamedBy,
		Container: optional(pods.Container),
		Pick:      optional(pods.Pick),
		Seed:      optional(float64(pods.Seed)),
	})
	l.check(err)
	return selected.Targets
}

// Params are the parameters of a fault as in an experiment file, such as {"latency": "100ms", "for": "10s"}.
type Params map[string]string

// Inject injects a fault, such as "pause" or "delay", and returns when it is in effect on every target.
// The returned function clears it before the test ends.
// The targets "pod/NAME" and "serviceaccount/NAME" are in the test's namespace.
func (l *Lab) Inject(fault string, params Params, targets ...string) (clear func()) {
	l.t.Helper()
	if len(targets) == 0 {
		l.t.Fatalf("the %s fault needs a target", fault)
	}
	var ids []string
	for _, target := range targets {
		spec := &labv1.FaultSpec{Type: fault, Target: target, Parameters: params, Namespace: l.Namespace}
		injected, err := l.API.InjectFault(l.t.Context(), &labv1.InjectFaultRequest{Spec: spec, Session: &l.session})
		l.check(err)
		l.t.Log(injected.Subject, injected.Text)
		if injected.Id != nil {
			ids = append(ids, *injected.Id)
		}
	}
	return func() {
		l.t.Helper()
		for _, id := range ids {
			if _, err := l.API.ClearFaults(context.Background(), &labv1.ClearFaultsRequest{Ids: []string{id}}); status.Code(err) != codes.NotFound {
				l.check(err)
			}
		}
	}
}

// Faults returns the faults that this test has injected, oldest first, with their hits and why they ended.
func (l *Lab) Faults() []*labv1.ActiveFault {
	l.t.Helper()
	listed, err := l.API.ListFaults(context.Background(), &labv1.ListFaultsRequest{IncludeEnded: new(true)})
	l.check(err)
	return slices.DeleteFunc(listed.Faults, func(fault *labv1.ActiveFault) bool { return fault.GetSession() != l.session })
}

func (l *Lab) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func exists[T any](*T) bool { return true }

func optional[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}
