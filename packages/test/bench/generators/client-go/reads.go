package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
)

// list reads all pods of the namespace while another client patches some of them at a fixed rate.
func (j *job) list(ctx context.Context) result {
	pods := j.connect().Pods(j.Namespace)
	targets := must(pods.List(ctx, metav1.ListOptions{Limit: 200})).Items
	ticker := time.NewTicker(time.Second / time.Duration(j.WritesPerSecond))
	done := make(chan struct{})
	var writes sync.WaitGroup
	writes.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-done:
				return
			case now := <-ticker.C:
				patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"changed":"%d"}}}`, now.UnixNano())
				writes.Go(func() {
					must(pods.Patch(ctx, targets[n%len(targets)].Name, types.MergePatchType, patch, metav1.PatchOptions{}))
				})
			}
		}
	})
	defer writes.Wait()
	defer close(done)
	if j.Work == "list" {
		return j.repeat(func(c client) { must(c.Pods(j.Namespace).List(ctx, metav1.ListOptions{})) })
	}
	return j.repeat(func(c client) {
		body := must(c.RESTClient().Get().UseProtobufAsDefault().Namespace(j.Namespace).Resource("pods").Stream(ctx))
		defer body.Close()
		must(io.Copy(io.Discard, body))
	})
}

// watch times each write until every watcher has decoded its event.
func (j *job) watch(ctx context.Context) result {
	secrets := j.connect().Secrets(j.Namespace)
	object := parse[corev1.Secret](j.Object)
	from := metav1.ListOptions{ResourceVersion: must(secrets.Create(ctx, object, metav1.CreateOptions{})).ResourceVersion}
	clients := j.connectAll()
	var pending sync.WaitGroup
	for n := range j.Clients {
		events := must(clients[n%len(clients)].Secrets(j.Namespace).Watch(ctx, from)).ResultChan()
		go func() {
			for range j.Requests + 1 {
				if event := <-events; event.Type != watch.Added {
					log.Fatalf("a watch ended or sent an unexpected event: %v", event)
				}
				pending.Done()
			}
		}()
	}
	write := func() {
		pending.Add(j.Clients)
		must(secrets.Create(ctx, object, metav1.CreateOptions{}))
		pending.Wait()
	}
	// The first event shows that all watches are established.
	write()
	eachMs := make([]float64, j.Requests)
	start := time.Now()
	for n := range eachMs {
		eachMs[n] = timeMs(write)
	}
	return result{eachMs, time.Since(start).Seconds()}
}
