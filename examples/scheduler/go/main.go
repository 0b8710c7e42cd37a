// Binds each pod with the schedulerName "example" to the usable node that has the fewest such pods.
package main

import (
	"context"
	"log"
	"slices"
	"time"

	corev1 "lenj.dev/api/k8s/core/v1"
	"lenj.dev/api/sdk"
)

var changed = make(chan struct{}, 1)

func wake[T any](sdk.EventType, *T) {
	select {
	case changed <- struct{}{}:
	default:
	}
}

func isPending(pod *corev1.Pod) bool {
	return pod.Spec.NodeName == "" && pod.Metadata.DeletionTimestamp == nil && len(pod.Spec.SchedulingGates) == 0
}

func isUnusable(node *corev1.Node) bool {
	isReady := func(c *corev1.NodeCondition) bool { return c.Type == "Ready" && c.Status == "True" }
	isTainted := slices.ContainsFunc(node.Spec.GetTaints(), func(t *corev1.Taint) bool { return t.Effect != "PreferNoSchedule" })
	return isTainted || node.Spec.GetUnschedulable() || !slices.ContainsFunc(node.Status.GetConditions(), isReady)
}

func bind(client *sdk.Client, pod *corev1.Pod, node string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	// The cache may lag, and a failed bind may have taken effect.
	current, err := sdk.For[corev1.Pod](client).In(pod.Metadata.Namespace).Get(ctx, pod.Metadata.Name)
	if err == nil && isPending(current) {
		if err = client.Bind(ctx, pod, node); err == nil {
			log.Printf("bound %s/%s to %s", pod.Metadata.Namespace, pod.Metadata.Name, node)
		}
	}
	return err
}

func main() {
	client := must(sdk.Connect(""))
	selector := sdk.Selector{Fields: "spec.schedulerName=example,status.phase!=Succeeded,status.phase!=Failed"}
	pods := must(sdk.For[corev1.Pod](client).In("").Inform(context.Background(), selector, wake))
	nodes := must(sdk.For[corev1.Node](client).Inform(context.Background(), sdk.Selector{}, wake))
	for range changed {
		load, pause := map[string]int{}, time.Duration(0)
		for _, pod := range pods.List() {
			load[pod.Spec.NodeName]++
		}
		for _, pod := range slices.DeleteFunc(pods.List(), func(pod *corev1.Pod) bool { return !isPending(pod) }) {
			usable := slices.DeleteFunc(nodes.List(), isUnusable)
			if len(usable) == 0 {
				break
			}
			node := slices.MinFunc(usable, func(a, b *corev1.Node) int { return load[a.Metadata.Name] - load[b.Metadata.Name] })
			load[node.Metadata.Name]++
			if err := bind(client, pod, node.Metadata.Name); err != nil {
				log.Printf("cannot bind %s: %v", pod.Metadata.Name, err)
				pause = time.Second
				wake(sdk.Modified, pod) // Retry until the cache shows the pod bound or deleted.
			}
		}
		time.Sleep(pause)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
