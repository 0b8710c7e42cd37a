package sdk

import (
	"context"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/connectivity"
	apiv1 "lenj.dev/api/v1"
)

// EventType says how an object has changed.
type EventType string

// The types of event. Deleted comes with the last state that the informer knew.
const (
	Added    EventType = "ADDED"
	Modified EventType = "MODIFIED"
	Deleted  EventType = "DELETED"
)

const backoffMax = 5 * time.Second

// Informer is a cache of objects that a watch keeps current. Do not modify its objects.
type Informer[T any] struct {
	resource Resource[T]
	selector Selector
	handler  func(EventType, *T)
	version  string // where to resume; empty if a list is due

	mu    sync.RWMutex
	items map[string]item[T]
}

// Inform returns an informer when its cache is filled. Until ctx is done, the informer resumes broken watches with backoff.
// If its resource version has expired, it lists again and reports the differences.
//
// The handler may be nil. It is called for one event at a time, after the cache has changed, starting with the existing objects.
func (r Resource[T]) Inform(ctx context.Context, selector Selector, handler func(EventType, *T)) (*Informer[T], error) {
	i := &Informer[T]{resource: r, selector: selector, handler: handler, items: map[string]item[T]{}}
	for err := i.relist(ctx); err != nil; err = i.relist(ctx) {
		if !isTransient(err) || !sleep(ctx, time.Second) {
			return nil, err
		}
	}
	go i.run(ctx)
	return i, nil
}

// List returns the cached objects, sorted by namespace and name.
func (i *Informer[T]) List() []*T {
	i.mu.RLock()
	defer i.mu.RUnlock()
	var objects []*T
	for _, key := range slices.Sorted(maps.Keys(i.items)) {
		objects = append(objects, i.items[key].object)
	}
	return objects
}

// Get returns a cached object, or nil. The namespace of a cluster-scoped object is "".
func (i *Informer[T]) Get(namespace, name string) *T {
	i.mu.RLock()
	defer i.mu.RUnlock()
	return i.items[identity{Namespace: namespace, Name: name}.key()].object
}

func (id identity) key() string { return id.Namespace + " " + id.Name }

func (i *Informer[T]) run(ctx context.Context) {
	for backoff := pollInterval; ; backoff = min(2*backoff, backoffMax) {
		started := time.Now()
		err := i.watch(ctx)
		// The code Canceled does not tell: a server or a proxy that shuts down cancels its streams too.
		if ctx.Err() != nil || i.resource.client.Conn.GetState() == connectivity.Shutdown {
			return
		}
		if err != nil && !isTransient(err) {
			slog.Warn("Failed to watch", "kind", i.resource.kind, "error", err)
		}
		if time.Since(started) > time.Second {
			backoff = pollInterval
		}
		if !sleep(ctx, backoff+rand.N(backoff)) {
			return
		}
	}
}

func (i *Informer[T]) relist(ctx context.Context) error {
	items, version, err := i.resource.list(ctx, i.selector)
	if err != nil {
		return err
	}
	present := map[string]bool{}
	for _, found := range items {
		present[found.UID] = true
	}
	for _, known := range i.items {
		if !present[known.UID] {
			i.apply(Deleted, known)
		}
	}
	for _, found := range items {
		if known, ok := i.items[found.key()]; !ok {
			i.apply(Added, found)
		} else if known.ResourceVersion != found.ResourceVersion {
			i.apply(Modified, found)
		}
	}
	i.version = version
	return nil
}

func (i *Informer[T]) watch(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ref, err := i.resource.ref(ctx, identity{})
	if err == nil && i.version == "" {
		err = i.relist(ctx)
	}
	if err != nil {
		return err
	}
	stream, err := i.resource.client.objects.Watch(ctx, &apiv1.WatchRequest{
		Ref:             ref,
		LabelSelector:   i.selector.Labels,
		FieldSelector:   i.selector.Fields,
		ResourceVersion: i.version,
		AllowBookmarks:  true,
		TimeoutSeconds:  300 + rand.Int64N(300),
		Accept:          contentType[T](),
	})
	if err != nil {
		return err
	}
	return each(stream.Recv, func(event *apiv1.WatchEvent) error {
		if event.Type == apiv1.WatchEvent_ERROR {
			i.version = ""
			return nil
		}
		changed, err := unmarshal[T](event.Data)
		if err != nil {
			i.version = ""
			return err
		}
		if event.Type != apiv1.WatchEvent_BOOKMARK {
			i.apply(EventType(event.Type.String()), changed)
		}
		i.version = changed.ResourceVersion
		return nil
	})
}

func (i *Informer[T]) apply(event EventType, changed item[T]) {
	i.mu.Lock()
	if event == Deleted {
		delete(i.items, changed.key())
	} else {
		i.items[changed.key()] = changed
	}
	i.mu.Unlock()
	if i.handler != nil {
		i.handler(event, changed.object)
	}
}
