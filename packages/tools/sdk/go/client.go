// Package sdk is a client for the gRPC API of a Lenj cluster.
//
// [Connect] reads a kubeconfig, or in a pod its service account. [For] and [Custom] return the typed calls of one kind, which accept ordinary manifests.
// Errors of the server are gRPC errors: test them with [google.golang.org/grpc/status.Code].
// Package [lenj.dev/api/sdk/lenjtest] starts a lab for a test and injects faults.
package sdk

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"regexp"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "lenj.dev/api/k8s/core/v1"
	apiv1 "lenj.dev/api/v1"
)

const (
	pollInterval = 100 * time.Millisecond
	// How long a kind may take to be served after its CRD was created.
	discoveryTimeout = 5 * time.Second
)

// Client is a connection to an api-server. It is safe for concurrent use.
type Client struct {
	// Conn is for the generated clients, such as those of lenj.dev/api/apps/v1.
	Conn *grpc.ClientConn
	// Config is what the client was created from.
	Config Config

	objects apiv1.ResourceServiceClient
	schema  apiv1.SchemaServiceClient
	kinds   sync.Map
}

// Connect creates a client from the current context of a kubeconfig, or in a pod from its service account.
// See [LoadConfig] for the empty path.
func Connect(kubeconfig string) (*Client, error) {
	config, err := LoadConfig(kubeconfig, "")
	if err != nil {
		return nil, err
	}
	return New(config)
}

// New creates a client, which connects on its first call and reconnects by itself.
func New(config Config) (*Client, error) {
	conn, err := config.Dial()
	if err != nil {
		return nil, err
	}
	return &Client{
		Conn:    conn,
		Config:  config,
		objects: apiv1.NewResourceServiceClient(conn),
		schema:  apiv1.NewSchemaServiceClient(conn),
	}, nil
}

// Close closes the connection, which also stops the client's informers.
func (c *Client) Close() error { return c.Conn.Close() }

// Apply creates or updates the objects of YAML or JSON text in order, like kubectl apply --server-side.
func (c *Client) Apply(ctx context.Context, manifests string, options ...WriteOption) error {
	parts := []string{manifests}
	// The output of a chart can exceed the size of a request. Other text stays whole, for the line numbers in errors.
	if len(manifests) > 1<<20 {
		parts = regexp.MustCompile(`(?m)^---\s*$`).Split(manifests, -1)
	}
	var objects []*apiv1.DecodeResponse_Decoded
	for _, part := range parts {
		decoded, err := c.schema.Decode(ctx, &apiv1.DecodeRequest{Manifests: []byte(part)})
		if err != nil {
			return err
		}
		objects = append(objects, decoded.Objects...)
	}
	for _, object := range objects {
		var h header
		if err := json.Unmarshal(object.Json, &h); err != nil {
			return fmt.Errorf("invalid manifest: %w", err)
		}
		if _, err := Custom[struct{}](c, h.APIVersion, h.Kind).Apply(ctx, json.RawMessage(object.Json), options...); err != nil {
			return err
		}
	}
	return nil
}

// ApplyFile is [Client.Apply] for the content of a file.
func (c *Client) ApplyFile(ctx context.Context, file string, options ...WriteOption) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := c.Apply(ctx, string(text), options...); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// Bind assigns a pod to a node, as a scheduler does. It fails with codes.Aborted if the pod has a node, is being deleted, or was replaced.
func (c *Client) Bind(ctx context.Context, pod *corev1.Pod, node string) error {
	name, namespace := pod.GetMetadata().GetName(), cmp.Or(pod.GetMetadata().GetNamespace(), c.Config.Namespace)
	binding, err := json.Marshal(map[string]map[string]string{
		"metadata": {"name": name, "uid": pod.GetMetadata().GetUid()},
		"target":   {"kind": "Node", "name": node},
	})
	if err != nil {
		return err
	}
	_, err = c.objects.Create(ctx, &apiv1.CreateRequest{
		Ref:    &apiv1.ResourceRef{Version: "v1", Resource: "pods", Namespace: namespace, Name: name, Subresource: "binding"},
		Object: &apiv1.Object{Data: binding},
	})
	return err
}

// AsServiceAccount returns a new client with a one-hour token of a service account in this client's namespace.
func (c *Client) AsServiceAccount(ctx context.Context, name string) (*Client, error) {
	response, err := c.objects.Create(ctx, &apiv1.CreateRequest{
		Ref:    &apiv1.ResourceRef{Version: "v1", Resource: "serviceaccounts", Namespace: c.Config.Namespace, Name: name, Subresource: "token"},
		Object: &apiv1.Object{Data: []byte("{}")},
	})
	if err != nil {
		return nil, err
	}
	var request struct{ Status struct{ Token string } }
	if err := json.Unmarshal(response.Data, &request); err != nil {
		return nil, err
	}
	config := c.Config
	config.Cert, config.Key, config.TokenFile, config.Token = nil, nil, "", request.Status.Token
	return New(config)
}

func (c *Client) discover(ctx context.Context, apiVersion, kind string) (*apiv1.DiscoverResponse_Resource, error) {
	key := [2]string{apiVersion, kind}
	if found, ok := c.kinds.Load(key); ok {
		return found.(*apiv1.DiscoverResponse_Resource), nil
	}
	if apiVersion == "" || kind == "" {
		return nil, status.Error(codes.InvalidArgument, "apiVersion and kind must be set")
	}
	for deadline := time.Now().Add(discoveryTimeout); time.Now().Before(deadline); sleep(ctx, pollInterval) {
		served, err := c.schema.Discover(ctx, &apiv1.DiscoverRequest{})
		if err != nil {
			return nil, err
		}
		for _, resource := range served.Resources {
			if resource.Kind == kind && path.Join(resource.Group, resource.Version) == apiVersion {
				c.kinds.Store(key, resource)
				return resource, nil
			}
		}
	}
	return nil, status.Errorf(codes.InvalidArgument, "no matches for kind %q in version %q", kind, apiVersion)
}

// sleep returns false if the context is done first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}

func isTransient(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.ResourceExhausted, codes.DeadlineExceeded, codes.Internal:
		return true
	}
	return false
}
