package sdk

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	k8s "lenj.dev/api/k8s/options"
	apiv1 "lenj.dev/api/v1"
)

// Resource has the calls for one kind, whose objects are of type T.
//
// A manifest is YAML or JSON in a string or []byte, or any value that encoding/json can encode. It may omit apiVersion and kind.
// An unknown field is an error.
type Resource[T any] struct {
	client                      *Client
	apiVersion, kind, namespace string
}

// For returns a built-in resource in the client's namespace:
//
//	pods := sdk.For[corev1.Pod](client)
func For[T any, P interface {
	*T
	Message
}](client *Client) Resource[T] {
	descriptor := P(nil).ProtoReflect().Descriptor()
	apiVersion := proto.GetExtension(descriptor.ParentFile().Options(), k8s.E_GroupVersion).(string)
	return Custom[T](client, apiVersion, string(descriptor.Name()))
}

// Custom returns any resource, with objects that encoding/json decodes: your own struct, a map, or a type of k8s.io/api.
func Custom[T any](client *Client, apiVersion, kind string) Resource[T] {
	return Resource[T]{client, apiVersion, kind, client.Config.Namespace}
}

// In returns the resource in another namespace. For lists and informers, "" means all namespaces.
func (r Resource[T]) In(namespace string) Resource[T] {
	r.namespace = namespace
	return r
}

// Selector restricts a list. The zero value selects all objects.
type Selector struct {
	Labels string // such as "app=web"
	Fields string // such as "spec.nodeName=node-1"
}

// WriteOption modifies a write.
type WriteOption func(*apiv1.PatchRequest)

// DryRun validates the write and returns its result, but stores nothing.
func DryRun() WriteOption { return func(w *apiv1.PatchRequest) { w.Options.DryRun = true } }

// Force makes an apply take over the fields of other managers, instead of failing with codes.Aborted.
func Force() WriteOption { return func(w *apiv1.PatchRequest) { w.Force = true } }

// Status writes the status subresource.
func Status() WriteOption { return func(w *apiv1.PatchRequest) { w.Ref.Subresource = "status" } }

// Strategic makes a patch a strategic merge patch, which merges lists such as containers. Only built-in kinds support it.
func Strategic() WriteOption {
	return func(w *apiv1.PatchRequest) { w.Type = apiv1.PatchRequest_STRATEGIC_MERGE_PATCH }
}

// FieldManager names the owner of the written fields. The default is "lenj-sdk".
func FieldManager(name string) WriteOption {
	return func(w *apiv1.PatchRequest) { w.Options.FieldManager = name }
}

// Get reads one object. It fails with codes.NotFound if the object does not exist.
func (r Resource[T]) Get(ctx context.Context, name string) (*T, error) {
	ref, err := r.ref(ctx, identity{Name: name})
	if err != nil {
		return nil, err
	}
	return result[T](r.client.objects.Get(ctx, &apiv1.GetRequest{Ref: ref, Accept: contentType[T]()}))
}

// List reads the selected objects.
func (r Resource[T]) List(ctx context.Context, selector Selector) ([]*T, error) {
	items, _, err := r.list(ctx, selector)
	var objects []*T
	for _, found := range items {
		objects = append(objects, found.object)
	}
	return objects, err
}

// Create creates an object from a manifest or a *T. It fails with codes.AlreadyExists if the name is taken.
func (r Resource[T]) Create(ctx context.Context, manifest any, options ...WriteOption) (*T, error) {
	object, id, err := r.encode(ctx, manifest)
	if err != nil {
		return nil, err
	}
	w, err := r.write(ctx, identity{Namespace: id.Namespace}, options)
	if err != nil {
		return nil, err
	}
	return result[T](r.client.objects.Create(ctx, &apiv1.CreateRequest{Ref: w.Ref, Object: object, Options: w.Options, Accept: &w.Accept}))
}

// Update replaces an object. It fails with codes.Aborted if the object has changed since it was read.
func (r Resource[T]) Update(ctx context.Context, changed *T, options ...WriteOption) (*T, error) {
	object, id, err := r.encode(ctx, changed)
	if err != nil {
		return nil, err
	}
	w, err := r.write(ctx, id, options)
	if err != nil {
		return nil, err
	}
	return result[T](r.client.objects.Update(ctx, &apiv1.UpdateRequest{Ref: w.Ref, Object: object, Options: w.Options}))
}

// Apply creates or updates an object from a manifest, with server-side apply. It fails with codes.Aborted if it would
// change a field of another manager; see [Force].
func (r Resource[T]) Apply(ctx context.Context, manifest any, options ...WriteOption) (*T, error) {
	data, id, err := r.manifestJSON(ctx, manifest)
	if err != nil {
		return nil, err
	}
	if id.Name == "" {
		return r.Create(ctx, data, options...)
	}
	w, err := r.write(ctx, id, options)
	if err != nil {
		return nil, err
	}
	w.Type, w.Patch = apiv1.PatchRequest_APPLY_PATCH, data
	return result[T](r.client.objects.Patch(ctx, w))
}

// Patch merges a partial manifest into an object (RFC 7386). A JSON array is a JSON Patch (RFC 6902).
func (r Resource[T]) Patch(ctx context.Context, name string, patch any, options ...WriteOption) (*T, error) {
	w, err := r.write(ctx, identity{Name: name}, options)
	if err != nil {
		return nil, err
	}
	if w.Patch, err = r.client.toJSON(ctx, patch); err != nil {
		return nil, err
	}
	if bytes.HasPrefix(bytes.TrimSpace(w.Patch), []byte("[")) {
		w.Type = apiv1.PatchRequest_JSON_PATCH
	}
	return result[T](r.client.objects.Patch(ctx, w))
}

// Delete deletes an object and, in the background, its dependents. It does not wait for finalizers.
func (r Resource[T]) Delete(ctx context.Context, name string) error {
	ref, err := r.ref(ctx, identity{Name: name})
	if err == nil {
		_, err = r.client.objects.Delete(ctx, &apiv1.DeleteRequest{Ref: ref, Options: []byte(`{"propagationPolicy":"Background"}`)})
	}
	return err
}

// Decode converts a manifest of a built-in kind to its message, with defaults. It stores nothing.
func (r Resource[T]) Decode(ctx context.Context, manifest any) (*T, error) {
	data, _, err := r.manifestJSON(ctx, manifest)
	if err != nil || contentType[T]() == apiv1.ContentType_CONTENT_TYPE_JSON {
		return result[T](&apiv1.Object{Data: data}, err)
	}
	decoded, err := r.client.schema.Decode(ctx, &apiv1.DecodeRequest{Manifests: data, WithMessages: true})
	if err != nil || len(decoded.Objects) == 0 {
		return nil, cmp.Or(err, errors.New("the manifest is empty"))
	}
	return result[T](&apiv1.Object{Data: decoded.Objects[0].Message}, nil)
}

// Wait polls until the object exists and meets the condition, also through outages of the api-server.
// If ctx has no deadline, it gives up after two minutes.
func (r Resource[T]) Wait(ctx context.Context, name string, condition func(*T) bool) (*T, error) {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
	}
	for {
		object, err := r.Get(ctx, name)
		if err == nil && condition(object) {
			return object, nil
		}
		if err != nil && !isTransient(err) && status.Code(err) != codes.NotFound {
			return nil, err
		}
		if !sleep(ctx, pollInterval) {
			return nil, fmt.Errorf("waiting for %s %q: %w", r.kind, name, errors.Join(ctx.Err(), err))
		}
	}
}

func (r Resource[T]) ref(ctx context.Context, id identity) (*apiv1.ResourceRef, error) {
	served, err := r.client.discover(ctx, r.apiVersion, r.kind)
	if err != nil {
		return nil, err
	}
	ref := &apiv1.ResourceRef{Group: served.Group, Version: served.Version, Resource: served.Resource, Name: id.Name}
	if served.Namespaced {
		ref.Namespace = cmp.Or(id.Namespace, r.namespace)
	}
	return ref, nil
}

// write returns a PatchRequest because that has a field for every option.
func (r Resource[T]) write(ctx context.Context, id identity, options []WriteOption) (*apiv1.PatchRequest, error) {
	ref, err := r.ref(ctx, id)
	if err != nil {
		return nil, err
	}
	w := &apiv1.PatchRequest{
		Ref:     ref,
		Type:    apiv1.PatchRequest_MERGE_PATCH,
		Accept:  contentType[T](),
		Options: &apiv1.WriteOptions{FieldManager: "lenj-sdk", FieldValidation: "Strict"},
	}
	for _, option := range options {
		option(w)
	}
	return w, nil
}

func (r Resource[T]) list(ctx context.Context, selector Selector) (items []item[T], version string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ref, err := r.ref(ctx, identity{})
	if err != nil {
		return nil, "", err
	}
	request := &apiv1.ListRequest{Ref: ref, LabelSelector: selector.Labels, FieldSelector: selector.Fields, Accept: contentType[T]()}
	stream, err := r.client.objects.List(ctx, request)
	if err != nil {
		return nil, "", err
	}
	err = each(stream.Recv, func(chunk *apiv1.ListChunk) error {
		version = chunk.ResourceVersion
		for _, data := range chunk.Items {
			decoded, err := unmarshal[T](data)
			if err != nil {
				return err
			}
			items = append(items, decoded)
		}
		return nil
	})
	return items, version, err
}

// each handles the messages of a stream until it ends.
func each[M any](receive func() (M, error), handle func(M) error) error {
	for {
		message, err := receive()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = handle(message)
		}
		if err != nil {
			return err
		}
	}
}
