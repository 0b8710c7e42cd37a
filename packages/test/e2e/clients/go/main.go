// Does what clients/README.md lists with client-go, and prints what it saw as JSON.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/client-go/util/exec"
)

var namespace, pod = os.Args[1], os.Args[2]

func main() {
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	must(err)
	// Protobuf, as Kubernetes' own components and most operators use it.
	config.ContentType = "application/vnd.kubernetes.protobuf"
	if token := os.Getenv("FOLLOW_TOKEN"); token != "" {
		follow(config, token)
	}
	client := kubernetes.NewForConfigOrDie(config)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()

	// Both protocols that clients of this library speak.
	report := map[string]any{}
	for name, makeExecutor := range executors {
		stdout, stderr, code := run(ctx, client, config, makeExecutor, "sh", "-c", "echo out; echo err >&2; exit 3")
		many, _, _ := run(ctx, client, config, makeExecutor, "sh", "-c", "i=0; while [ $i -lt 20000 ]; do echo line-$i; i=$((i+1)); done")
		if name == "spdy" && (stdout != report["stdout"] && report["stdout"] != nil) {
			must(errors.New("SPDY and WebSocket differ"))
		}
		report["stdout"], report["stderr"], report["code"], report["lines"] = stdout, stderr, code, bytes.Count([]byte(many), []byte("\n"))
		if stdout != "out\n" || code != 3 || report["lines"] != 20000 {
			break
		}
	}
	report["forwarded"] = getThroughForward(client, config)
	report["watched"] = watchConfigMap(ctx, client)
	must(json.NewEncoder(os.Stdout).Encode(report))
}

type executorMaker func(config *rest.Config, request *rest.Request) (remotecommand.Executor, error)

var executors = map[string]executorMaker{
	"spdy": func(config *rest.Config, request *rest.Request) (remotecommand.Executor, error) {
		return remotecommand.NewSPDYExecutor(config, http.MethodPost, request.URL())
	},
	"websocket": func(config *rest.Config, request *rest.Request) (remotecommand.Executor, error) {
		return remotecommand.NewWebSocketExecutor(config, http.MethodGet, request.URL().String())
	},
}

func run(ctx context.Context, client kubernetes.Interface, config *rest.Config, make executorMaker, command ...string) (string, string, int) {
	request := client.CoreV1().RESTClient().Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("exec").
		VersionedParams(&corev1.PodExecOptions{Command: command, Stdout: true, Stderr: true}, scheme.ParameterCodec)
	executor, err := make(config, request)
	must(err)
	var stdout, stderr bytes.Buffer
	err = executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: &stdout, Stderr: &stderr})
	if exit, ok := errors.AsType[exec.CodeExitError](err); ok {
		return stdout.String(), stderr.String(), exit.Code
	}
	must(err)
	return stdout.String(), stderr.String(), 0
}

func getThroughForward(client kubernetes.Interface, config *rest.Config) string {
	url := client.CoreV1().RESTClient().Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("portforward").URL()
	transport, upgrader, err := spdy.RoundTripperFor(config)
	must(err)
	dialer := spdy.NewDialer(upgrader, &http.Client{Transport: transport}, http.MethodPost, url)
	stop, ready := make(chan struct{}), make(chan struct{})
	defer close(stop)
	forwarder, err := portforward.New(dialer, []string{"0:8080"}, stop, ready, io.Discard, os.Stderr)
	must(err)
	go func() { must(forwarder.ForwardPorts()) }()
	<-ready
	ports, err := forwarder.GetPorts()
	must(err)
	answer, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/", ports[0].Local))
	must(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	must(err)
	return fmt.Sprintf("HTTP/1.1 %d\r\n\r\n%s", answer.StatusCode, body)
}

func watchConfigMap(ctx context.Context, client kubernetes.Interface) []string {
	const name = "go-watched"
	factory := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithNamespace(namespace))
	informer := factory.Core().V1().ConfigMaps().Informer()
	events := make(chan string, 10)
	tell := func(kind string, object any) {
		if configMap, ok := object.(*corev1.ConfigMap); ok && configMap.Name == name {
			events <- kind + " " + configMap.Data["n"]
		}
	}
	_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    func(object any) { tell("ADDED", object) },
		UpdateFunc: func(_, object any) { tell("MODIFIED", object) },
		DeleteFunc: func(object any) { tell("DELETED", object) },
	})
	must(err)
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	configMaps := client.CoreV1().ConfigMaps(namespace)
	object := &corev1.ConfigMap{Name: name, Data: map[string]string{"n": "1"}}
	_, err = configMaps.Create(ctx, object, metav1.CreateOptions{})
	must(err)
	seen := []string{<-events}
	object.Data["n"] = "2"
	_, err = configMaps.Update(ctx, object, metav1.UpdateOptions{})
	must(err)
	seen = append(seen, <-events)
	must(configMaps.Delete(ctx, name, metav1.DeleteOptions{}))
	return append(seen, <-events)
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
