// Run by packages/test/e2e/src/sdk-suites.ts, which provides the YAML files.
package sdk_test

import (
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "lenj.dev/api/k8s/core/v1"
	"lenj.dev/api/sdk"
	"lenj.dev/api/sdk/lenjtest"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func code(_ any, err error) codes.Code { return status.Code(err) }

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func kubectl(t *testing.T, lab *lenjtest.Lab, args ...string) string {
	command := exec.CommandContext(t.Context(), "kubectl", append(args, "--kubeconfig", lab.Kubeconfig, "-n", lab.Namespace)...)
	command.Stderr = os.Stderr
	return string(must(command.Output()))
}

func TestApplyMatchesKubectl(t *testing.T) {
	lab := lenjtest.New(t)
	lab.ApplyFile("manifests.yaml")
	const file, shown = "-f=manifests.yaml", "-o=jsonpath={range .items[*]}{.kind}{.metadata.labels}{.spec}{.data}{end}"
	applied := kubectl(t, lab, "get", file, shown)
	equal(t, strings.Contains(applied, `"cpu":"50m"`), true)
	equal(t, applied, kubectl(t, lab, "apply", "--server-side", "--force-conflicts", "--dry-run=server", file, shown))

	// Together, they exceed the size of a request.
	large := strings.Repeat("{apiVersion: v1, kind: ConfigMap, metadata: {name: a}} # "+strings.Repeat("x", 1<<20)+"\n---\n", 4)
	equal(t, lab.Client.Apply(t.Context(), large), nil)
}

func TestWrites(t *testing.T) {
	lab, ctx := lenjtest.New(t), t.Context()
	services := sdk.For[corev1.Service](lab.Client)
	const manifest = "metadata: {name: web}\nspec: {ports: [{name: a, port: 80, targetPort: http}]}"
	equal(t, must(services.Create(ctx, manifest, sdk.DryRun())).Spec.Ports[0].TargetPort.StrVal, "http")
	web := must(services.Create(ctx, must(services.Decode(ctx, manifest))))
	web.Metadata.Labels = map[string]string{"tier": "a"}
	equal(t, must(services.Update(ctx, web)).Spec.Ports[0].TargetPort.StrVal, "http")
	equal(t, code(services.Update(ctx, web)), codes.Aborted)
	const relabel = "metadata: {name: web, labels: {tier: b}}"
	equal(t, code(services.Apply(ctx, relabel)), codes.Aborted)
	equal(t, must(services.Apply(ctx, relabel, sdk.Force())).Metadata.Labels["tier"], "b")
	equal(t, len(must(services.Patch(ctx, "web", "spec: {ports: [{name: b, port: 81}]}", sdk.Strategic())).Spec.Ports), 2)
	equal(t, len(must(services.Patch(ctx, "web", `[{"op": "remove", "path": "/spec/ports/0"}]`)).Spec.Ports), 1)
	equal(t, code(services.Patch(ctx, "web", "spec: {prots: []}")), codes.InvalidArgument)
	equal(t, services.Delete(ctx, "web"), nil)
	equal(t, code(services.Get(ctx, "web")), codes.NotFound)

	lab.ApplyFile("widgets.yaml")
	type widget struct {
		Metadata map[string]any `json:"metadata"`
		Status   map[string]int `json:"status,omitempty"`
	}
	widgets := sdk.Custom[widget](lab.Client, "sdk.example.com/v1", "Widget")
	created := must(widgets.Create(ctx, widget{Metadata: map[string]any{"name": "a"}}))
	created.Status = map[string]int{"size": 1}
	equal(t, must(widgets.Update(ctx, created, sdk.Status())).Status, created.Status)

	_, err := sdk.LoadConfig(lab.Kubeconfig, "other")
	equal(t, fmt.Sprint(err), "cannot use kubeconfig "+lab.Kubeconfig+`: context "other" does not exist`)
}

func TestExec(t *testing.T) {
	lab, ctx := lenjtest.New(t), t.Context()
	must(sdk.For[corev1.Pod](lab.Client).Create(ctx, "metadata: {name: web}\nspec: {containers: [{name: web, image: 'lenj.local/web:1'}]}"))
	lenjtest.Wait(lab, "web", func(pod *corev1.Pod) bool { return pod.Status.Phase == "Running" })
	pod, text := lab.Client.Pod(lab.SelectPods(lenjtest.Pods{})[0]), strings.Repeat("€", 100_000)
	equal(t, must(pod.ExecWithInput(ctx, []byte(text), "sh", "-c", "cat; echo no >&2; exit 3")), sdk.ExecResult{Stdout: text, Stderr: "no\n", ExitCode: 3})
}

func TestInformerResumesAndRelists(t *testing.T) {
	lab, ctx, events := lenjtest.New(t), t.Context(), make(chan string, 100)
	client := must(lab.Client.AsServiceAccount(ctx, "default"))
	defer client.Close()
	maps, own := sdk.For[corev1.ConfigMap](lab.Client), sdk.For[corev1.ConfigMap](client)
	put := func(name, value string) {
		must(maps.Apply(ctx, fmt.Sprintf("metadata: {name: %s, labels: {test: %q}}", name, value)))
	}
	remove := func(name string) { equal(t, maps.Delete(ctx, name), nil) }
	breakWatch := func(mode string) func() {
		return lab.Inject("broken-watch", lenjtest.Params{"mode": mode}, "serviceaccount/default")
	}

	equal(t, code(own.Inform(ctx, sdk.Selector{}, nil)), codes.PermissionDenied)
	kubectl(t, lab, "create", "rolebinding", "a", "--clusterrole=admin", "--serviceaccount="+lab.Namespace+":default")
	put("a", "")
	must(maps.Get(ctx, "a")) // The api-server has now seen the binding too.
	informer := must(own.Inform(ctx, sdk.Selector{Labels: "test"}, func(event sdk.EventType, m *corev1.ConfigMap) {
		events <- string(event) + " " + m.Metadata.Name
	}))
	put("b", "")
	equal(t, []string{<-events, <-events}, []string{"ADDED a", "ADDED b"})

	// Only an informer that resumes sees an object that has come and gone.
	release := breakWatch("stall")
	put("ghost", "")
	remove("ghost")
	breakWatch("drop")()
	release()
	equal(t, []string{<-events, <-events}, []string{"ADDED ghost", "DELETED ghost"})

	breakWatch("stall")
	put("b", "changed")
	put("ghost", "")
	remove("ghost")
	remove("a")
	breakWatch("expire")
	equal(t, []string{<-events, <-events}, []string{"DELETED a", "MODIFIED b"})
	equal(t, informer.List(), []*corev1.ConfigMap{informer.Get(lab.Namespace, "b")})
}
