// A load generator on etcd's Go client, with the client's default settings and a deadline on every request.
// It runs one workload, checks every response, and prints the latencies as JSON.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	valueBytes     = 256
	connectionsMax = 64
	requestTimeout = 30 * time.Second
)

var (
	endpoints = flag.String("endpoints", "", "comma-separated client URLs")
	caFile    = flag.String("cacert", "", "CA certificate of TLS endpoints")
	workload  = flag.String("workload", "put", "put, txn or get")
	clients   = flag.Int("clients", 1, "concurrent requests")
	requests  = flag.Int("requests", 1000, "total requests")
	keys      = flag.Int("keys", 10000, "keys that put and get cycle through")
)

// An operation sends request number n.
type operation func(ctx context.Context, n int) error

func main() {
	flag.Parse()
	if *endpoints == "" {
		log.Fatal("--endpoints is required")
	}
	connections := connect(strings.Split(*endpoints, ","), min(*clients, connectionsMax))
	operations := make([]operation, *clients)
	for id := range operations {
		operations[id] = newOperation(connections[id%len(connections)], id)
	}
	eachMs := make([]float64, *requests)
	var next atomic.Int64
	var group sync.WaitGroup
	start := time.Now()
	for _, send := range operations {
		group.Go(func() {
			for n := int(next.Add(1)) - 1; n < *requests; n = int(next.Add(1)) - 1 {
				sent := time.Now()
				ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
				check(send(ctx, n))
				cancel()
				eachMs[n] = time.Since(sent).Seconds() * 1000
			}
		})
	}
	group.Wait()
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{"seconds": time.Since(start).Seconds(), "eachMs": eachMs}))
}

// connect spreads clients over the members. A single client uses all members round-robin.
func connect(urls []string, count int) []*clientv3.Client {
	config := clientv3.Config{Endpoints: urls}
	var err error
	if *caFile != "" {
		config.TLS, err = transport.TLSInfo{TrustedCAFile: *caFile}.ClientConfig()
		check(err)
	}
	connections := make([]*clientv3.Client, count)
	for n := range connections {
		if count > 1 {
			config.Endpoints = []string{urls[n%len(urls)]}
		}
		connections[n], err = clientv3.New(config)
		check(err)
		// Connections are lazy: open this one before the measurement.
		modRevision(connections[n], key(0))
	}
	return connections
}

func newOperation(client *clientv3.Client, id int) operation {
	switch *workload {
	case "put":
		return func(ctx context.Context, n int) error {
			_, err := client.Put(ctx, key(n), value())
			return err
		}
	case "get":
		return func(ctx context.Context, n int) error {
			response, err := client.Get(ctx, key(n))
			if err == nil && (len(response.Kvs) != 1 || len(response.Kvs[0].Value) != valueBytes) {
				return fmt.Errorf("%s does not have the value that was put", key(n))
			}
			return err
		}
	case "txn":
		return newUpdate(client, fmt.Sprintf("/bench/updates/%08d", id))
	}
	log.Fatalf("unknown workload %q", *workload)
	return nil
}

// newUpdate updates one key as Kubernetes does: put if the revision is unchanged, else get.
func newUpdate(client *clientv3.Client, name string) operation {
	revision := modRevision(client, name)
	return func(ctx context.Context, _ int) error {
		unchanged := clientv3.Compare(clientv3.ModRevision(name), "=", revision)
		response, err := client.Txn(ctx).If(unchanged).Then(clientv3.OpPut(name, value())).Else(clientv3.OpGet(name)).Commit()
		if err != nil {
			return err
		}
		if !response.Succeeded {
			return fmt.Errorf("%s is not at revision %d", name, revision)
		}
		revision = response.Header.Revision
		return nil
	}
}

func modRevision(client *clientv3.Client, name string) int64 {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	response, err := client.Get(ctx, name)
	check(err)
	if len(response.Kvs) == 0 {
		return 0
	}
	return response.Kvs[0].ModRevision
}

func key(n int) string {
	return fmt.Sprintf("/bench/keys/%08d", n%*keys)
}

// value is random, so that compression favors neither side.
func value() string {
	bytes := make([]byte, valueBytes)
	rand.Read(bytes)
	return string(bytes)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
