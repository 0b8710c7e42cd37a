package sdk

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"sigs.k8s.io/yaml"
)

const accountDirectory = "/var/run/secrets/kubernetes.io/serviceaccount/"

// Config is the address of a gRPC server and the credentials for it.
type Config struct {
	Server        string // host:port
	ServerName    string // the name in the server's certificate; default: the host
	Namespace     string // for objects that name none
	CA, Cert, Key []byte // PEM
	Token         string // a bearer token
	TokenFile     string // read for each call; overrides Token
}

// One entry of a kubeconfig's contexts, clusters or users.
type entry struct {
	Name    string
	Context struct{ Cluster, User, Namespace string }
	Cluster struct {
		CAFile     string `json:"certificate-authority"`
		CA         []byte `json:"certificate-authority-data"`
		ServerName string `json:"tls-server-name"`
		Extensions []struct {
			Name      string
			Extension struct{ Server string }
		}
	}
	User struct {
		CertFile         string `json:"client-certificate"`
		Cert             []byte `json:"client-certificate-data"`
		KeyFile          string `json:"client-key"`
		Key              []byte `json:"client-key-data"`
		Token, TokenFile string
		As, Username     string
		Exec             any
		AuthProvider     any `json:"auth-provider"`
	}
}

// LoadConfig reads one context of a kubeconfig. An empty path means the first file of $KUBECONFIG that exists, or without
// that variable ~/.kube/config. An empty contextName means the current context.
// If both are empty in a pod that has no such file, it returns [InClusterConfig].
func LoadConfig(path, contextName string) (Config, error) {
	home, _ := os.UserHomeDir()
	listed := cmp.Or(os.Getenv("KUBECONFIG"), filepath.Join(home, ".kube", "config"))
	for _, file := range filepath.SplitList(listed) {
		if _, err := os.Stat(file); err == nil {
			path = cmp.Or(path, file)
		}
	}
	if path == "" && contextName == "" && os.Getenv("KUBERNETES_SERVICE_HOST") != "" {
		return InClusterConfig()
	}
	path = cmp.Or(path, listed)
	config, err := readConfig(path, contextName)
	if err != nil {
		return Config{}, fmt.Errorf("cannot use kubeconfig %s: %w", path, err)
	}
	return config, nil
}

// InClusterConfig returns the Service kube-system/lenj-api, with the pod's service account and namespace.
func InClusterConfig() (Config, error) {
	namespace, namespaceErr := os.ReadFile(accountDirectory + "namespace")
	ca, caErr := os.ReadFile(accountDirectory + "ca.crt")
	if err := cmp.Or(namespaceErr, caErr); err != nil {
		return Config{}, fmt.Errorf("cannot use the pod's service account: %w; check automountServiceAccountToken", err)
	}
	return Config{
		Server:     "lenj-api.kube-system.svc:443",
		ServerName: "kubernetes.default.svc", // the certificate of every api-server has this name
		Namespace:  strings.TrimSpace(string(namespace)),
		CA:         ca,
		TokenFile:  accountDirectory + "token",
	}, nil
}

func readConfig(path, contextName string) (Config, error) {
	var file struct {
		Current                   string `json:"current-context"`
		Contexts, Clusters, Users []entry
	}
	// Below, err keeps the first problem.
	text, err := os.ReadFile(path)
	err = cmp.Or(err, yaml.Unmarshal(text, &file))
	find := func(what string, entries []entry, name string) entry {
		for _, e := range entries {
			if e.Name == name {
				return e
			}
		}
		err = cmp.Or(err, fmt.Errorf("%s %q does not exist", what, name))
		return entry{}
	}
	resolve := func(name string) string {
		if name == "" || filepath.IsAbs(name) {
			return name
		}
		return filepath.Join(filepath.Dir(path), name)
	}
	pem := func(data []byte, name string) []byte {
		if len(data) > 0 || name == "" {
			return data
		}
		data, readErr := os.ReadFile(resolve(name))
		err = cmp.Or(err, readErr)
		return data
	}
	names := find("context", file.Contexts, cmp.Or(contextName, file.Current)).Context
	cluster, user := find("cluster", file.Clusters, names.Cluster).Cluster, find("user", file.Users, names.User).User
	config := Config{
		ServerName: cluster.ServerName,
		Namespace:  cmp.Or(names.Namespace, "default"),
		CA:         pem(cluster.CA, cluster.CAFile),
		Cert:       pem(user.Cert, user.CertFile),
		Key:        pem(user.Key, user.KeyFile),
		Token:      user.Token,
		TokenFile:  resolve(user.TokenFile),
	}
	for _, e := range cluster.Extensions {
		if e.Name == "lenj.dev/grpc" {
			config.Server = e.Extension.Server
		}
	}
	if config.Server == "" {
		err = cmp.Or(err, fmt.Errorf("cluster %q has no extension lenj.dev/grpc: use the kubeconfig of a Lenj cluster", names.Cluster))
	}
	if user.Exec != nil || user.AuthProvider != nil || user.As != "" || user.Username != "" {
		err = cmp.Or(err, errors.New("exec, auth-provider, as and username are not supported: use a client certificate or a token"))
	}
	return config, err
}

// Dial creates a connection to the server. The caller closes it.
func (c Config) Dial() (*grpc.ClientConn, error) {
	secure := &tls.Config{ServerName: c.ServerName}
	if len(c.CA) > 0 {
		secure.RootCAs = x509.NewCertPool()
		if !secure.RootCAs.AppendCertsFromPEM(c.CA) {
			return nil, errors.New("the certificate authority is not in PEM format")
		}
	}
	if len(c.Cert) > 0 {
		pair, err := tls.X509KeyPair(c.Cert, c.Key)
		if err != nil {
			return nil, err
		}
		secure.Certificates = []tls.Certificate{pair}
	}
	reconnect := backoff.DefaultConfig
	reconnect.BaseDelay, reconnect.MaxDelay = pollInterval, 3*time.Second
	return grpc.NewClient(c.Server,
		grpc.WithTransportCredentials(credentials.NewTLS(secure)),
		// Its DNS lookup would delay each connection in a cluster without egress.
		grpc.WithDisableServiceConfig(),
		grpc.WithPerRPCCredentials(bearer(c)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnect, MinConnectTimeout: 20 * time.Second}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 30 * time.Second}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)),
	)
}

type bearer Config

func (bearer) RequireTransportSecurity() bool { return true }

func (b bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	if b.TokenFile != "" {
		text, err := os.ReadFile(b.TokenFile)
		if err != nil {
			return nil, err
		}
		b.Token = strings.TrimSpace(string(text))
	}
	if b.Token == "" {
		return nil, nil
	}
	return map[string]string{"authorization": "Bearer " + b.Token}, nil
}
