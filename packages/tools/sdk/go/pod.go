package sdk

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	apiv1 "lenj.dev/api/v1"
)

// Pod addresses a container for logs and exec.
type Pod struct {
	Namespace, Name string
	Container       string // optional if the pod has only one
	service         apiv1.PodServiceClient
}

// Pod addresses a pod for logs and exec. It takes a name in the client's namespace, or a fault target such as "pod/shop/web-0".
func (c *Client) Pod(name string) Pod {
	pod := Pod{Namespace: c.Config.Namespace, Name: strings.TrimPrefix(name, "pod/"), service: apiv1.NewPodServiceClient(c.Conn)}
	if namespace, name, ok := strings.Cut(pod.Name, "/"); ok {
		pod.Namespace, pod.Name = namespace, name
	}
	return pod
}

// LogOptions selects a part of a log.
type LogOptions struct {
	Follow    bool  // continue until the container exits or the context is done
	Previous  bool  // the log of the container's previous run
	TailLines int64 // 0 means all
}

// Logs copies the container's log to w.
func (p Pod) Logs(ctx context.Context, w io.Writer, options LogOptions) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request := &apiv1.LogsRequest{Namespace: p.Namespace, Name: p.Name, Container: p.Container, Follow: options.Follow, Previous: options.Previous}
	if options.TailLines > 0 {
		request.TailLines = &options.TailLines
	}
	stream, err := p.service.Logs(ctx, request)
	if err != nil {
		return err
	}
	return each(stream.Recv, func(part *apiv1.LogsResponse) error {
		_, err := w.Write(part.Data)
		return err
	})
}

// ExecResult is the outcome of a command.
type ExecResult struct {
	Stdout, Stderr string
	ExitCode       int
}

// Exec runs a command to its end, without a shell. A nonzero exit code is not an error.
func (p Pod) Exec(ctx context.Context, command ...string) (ExecResult, error) {
	return p.ExecWithInput(ctx, nil, command...)
}

// ExecWithInput is [Pod.Exec] with standard input.
func (p Pod) ExecWithInput(ctx context.Context, stdin []byte, command ...string) (ExecResult, error) {
	stream, err := p.service.Exec(ctx)
	if err != nil {
		return ExecResult{}, err
	}
	go func() {
		// Recv reports why a Send failed.
		start := &apiv1.CommandStart{Namespace: p.Namespace, Name: p.Name, Container: p.Container, Command: command, Stdin: len(stdin) > 0}
		_ = stream.Send(&apiv1.CommandRequest{Message: &apiv1.CommandRequest_Start{Start: start}})
		for chunk := range slices.Chunk(stdin, 32<<10) {
			_ = stream.Send(&apiv1.CommandRequest{Message: &apiv1.CommandRequest_Stdin{Stdin: chunk}})
		}
		_ = stream.CloseSend()
	}()
	var stdout, stderr strings.Builder
	var exit *apiv1.CommandExit
	err = each(stream.Recv, func(part *apiv1.CommandResponse) error {
		stdout.Write(part.GetStdout())
		stderr.Write(part.GetStderr())
		exit = part.GetExit()
		return nil
	})
	if err == nil && exit == nil {
		err = errors.New("the connection closed before the command exited")
	}
	return ExecResult{stdout.String(), stderr.String(), int(exit.GetCode())}, err
}
