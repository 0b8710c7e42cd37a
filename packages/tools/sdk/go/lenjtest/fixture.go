package lenjtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
)

// A running `lenj fixture`, which removes its lab when this process exits and so closes the pipe.
type fixture struct {
	Kubeconfig, LabAPI string
	lifeline           io.Closer
}

var fixtures sync.Map

func start(flags []string) (fixture, error) {
	once, _ := fixtures.LoadOrStore(fmt.Sprintf("%q", flags), sync.OnceValues(func() (fixture, error) { return run(flags) }))
	return once.(func() (fixture, error))()
}

func run(flags []string) (f fixture, err error) {
	command := exec.Command(cmp.Or(os.Getenv("LENJ_BIN"), "lenj"), append([]string{"fixture", "--"}, flags...)...)
	var stderr strings.Builder
	command.Stderr = &stderr
	if f.lifeline, err = command.StdinPipe(); err != nil {
		return f, err
	}
	stdout, err := command.StdoutPipe()
	if err != nil {
		return f, err
	}
	if err := command.Start(); err != nil {
		return f, fmt.Errorf("cannot start a lab: %w: put lenj on the PATH, or set LENJ_BIN", err)
	}
	if err := json.NewDecoder(stdout).Decode(&f); err != nil {
		f.lifeline.Close()
		err = cmp.Or(command.Wait(), err)
		return f, fmt.Errorf("cannot start a lab: %w\n%s", err, &stderr)
	}
	return f, nil
}
