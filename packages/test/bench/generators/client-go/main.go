// A load generator on client-go's typed client, with its default encoding (protobuf) and no rate limit.
// It takes one job as JSON in its argument, and prints the latency of each operation as JSON. Any failed request is fatal.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

type job struct {
	Server, CAFile, Token, Namespace string
	Work                             string
	Object                           string // JSON
	Requests, Clients, Connections   int
	WritesPerSecond                  int
}

type result struct {
	EachMs  []float64 `json:"eachMs"`
	Seconds float64   `json:"seconds"`
}

type client = *typed.CoreV1Client

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	defer cancel()
	check(json.NewEncoder(os.Stdout).Encode(parse[job](os.Args[1]).run(ctx)))
}

func (j *job) run(ctx context.Context) result {
	switch j.Work {
	case "create":
		object := parse[corev1.ConfigMap](j.Object)
		return j.repeat(func(c client) { must(c.ConfigMaps(j.Namespace).Create(ctx, object.DeepCopy(), metav1.CreateOptions{})) })
	case "pod":
		object := parse[corev1.Pod](j.Object)
		return j.repeat(func(c client) { must(c.Pods(j.Namespace).Create(ctx, object.DeepCopy(), metav1.CreateOptions{})) })
	case "get":
		name := must(j.connect().ConfigMaps(j.Namespace).Create(ctx, parse[corev1.ConfigMap](j.Object), metav1.CreateOptions{})).Name
		return j.repeat(func(c client) { must(c.ConfigMaps(j.Namespace).Get(ctx, name, metav1.GetOptions{})) })
	case "list", "raw-list":
		return j.list(ctx)
	case "watch":
		return j.watch(ctx)
	}
	panic("unknown work " + j.Work)
}

// connect returns a client with its own connection: client-go shares no transport between dialers.
func (j *job) connect() client {
	return must(typed.NewForConfig(&rest.Config{
		Host:               j.Server,
		BearerToken:        j.Token,
		CAFile:             j.CAFile,
		QPS:                -1,
		Dial:               (&net.Dialer{}).DialContext,
		DisableCompression: j.Work == "raw-list",
	}))
}

// connectAll completes the handshakes, so that concurrent first requests do not each dial.
func (j *job) connectAll() []client {
	clients := make([]client, j.Connections)
	for n := range clients {
		clients[n] = j.connect()
		must(clients[n].RESTClient().Get().AbsPath("/version").DoRaw(context.Background()))
	}
	return clients
}

func (j *job) repeat(operation func(client)) result {
	clients := j.connectAll()
	eachMs := make([]float64, j.Requests)
	var started atomic.Int64
	var workers sync.WaitGroup
	start := time.Now()
	for worker := range j.Clients {
		workers.Go(func() {
			for n := started.Add(1); n <= int64(j.Requests); n = started.Add(1) {
				eachMs[n-1] = timeMs(func() { operation(clients[worker%len(clients)]) })
			}
		})
	}
	workers.Wait()
	return result{eachMs, time.Since(start).Seconds()}
}

func timeMs(operation func()) float64 {
	start := time.Now()
	operation()
	return time.Since(start).Seconds() * 1000
}

func parse[T any](text string) *T {
	value := new(T)
	check(json.Unmarshal([]byte(text), value))
	return value
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
