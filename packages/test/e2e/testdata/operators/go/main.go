// Command operators runs the operator that its argument names.
package main

import (
	"log"
	"os"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

var bug = os.Getenv("BUG") == "1"

var operators = map[string]func(*operator) error{
	"access": access, "catalog": catalog, "proxy": proxy, "schedule": schedule,
	"shards": shards, "signer": signer, "tunnel": tunnel,
}

func main() {
	if len(os.Args) != 2 || operators[os.Args[1]] == nil {
		log.Fatal("usage: operators NAME")
	}
	name := os.Args[1]
	ctrl.SetLogger(zap.New())
	mgr, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Metrics:                 server.Options{BindAddress: "0"},
		LeaderElection:          name == "signer",
		LeaderElectionID:        name,
		LeaderElectionNamespace: "default",
	})
	must(err)
	live, err := client.New(mgr.GetConfig(), client.Options{Mapper: mgr.GetRESTMapper()})
	must(err)
	must(operators[name](&operator{Client: live, mgr: mgr, primary: live}))
	must(mgr.Start(ctrl.SetupSignalHandler()))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
