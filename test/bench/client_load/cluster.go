package main

import (
	"context"
	"net/http"
	"strings"
	"time"

	authentication "k8s.io/api/authentication/v1"
	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	rbacclient "k8s.io/client-go/kubernetes/typed/rbac/v1"
	"k8s.io/client-go/rest"
)

const (
	controller = "controller" // The name of the controller's namespace, service account and Roles.
	patience   = time.Minute
)

var ctx = context.Background()

type client = *coreclient.CoreV1Client

// cluster is a set of API servers on which the controller has a pod and a token.
type cluster struct {
	urls      []string
	caFile    string
	token     string
	admin     client
	adminRBAC *rbacclient.RbacV1Client
}

func newCluster(urls []string, admin rest.TLSClientConfig) *cluster {
	config := newConfig(urls[0], admin)
	c := &cluster{
		urls:      urls,
		caFile:    admin.CAFile,
		admin:     must(coreclient.NewForConfig(config)),
		adminRBAC: must(rbacclient.NewForConfig(config)),
	}
	c.createNamespace(controller)
	// A pod's token is bound to the pod, so the server must look up both it and the service account.
	pod := must(c.admin.Pods(controller).Create(ctx, newPod(0), meta.CreateOptions{}))
	request := &authentication.TokenRequest{Spec: authentication.TokenRequestSpec{
		BoundObjectRef: &authentication.BoundObjectReference{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID},
	}}
	c.token = must(c.admin.ServiceAccounts(controller).CreateToken(ctx, controller, request, meta.CreateOptions{})).Status.Token
	return c
}

func newConfig(url string, tls rest.TLSClientConfig) *rest.Config {
	return &rest.Config{
		Host:            url,
		TLSClientConfig: tls,
		QPS:             -1,
		ContentConfig: rest.ContentConfig{
			ContentType:        runtime.ContentTypeProtobuf,
			AcceptContentTypes: runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON,
		},
		// This ignores the environment's proxy, and it keeps client-go from sharing a connection between clients.
		Proxy: http.ProxyURL(nil),
	}
}

func (c *cluster) createNamespace(name string) {
	must(c.admin.Namespaces().Create(ctx, &core.Namespace{ObjectMeta: named(name)}, meta.CreateOptions{}))
	must(c.admin.ServiceAccounts(name).Create(ctx, &core.ServiceAccount{ObjectMeta: named(controller)}, meta.CreateOptions{}))
	// Skerry's controllers publish this ConfigMap, and the peer runs none. Both must list the same number of objects.
	_, err := c.admin.ConfigMaps(name).Create(ctx, &core.ConfigMap{ObjectMeta: named(rootCA)}, meta.CreateOptions{})
	if !errors.IsAlreadyExists(err) {
		check(err)
	}
}

// grantNamespace creates a namespace, and returns its name once every server lets the controller use it.
func (c *cluster) grantNamespace(name string) string {
	c.createNamespace(name)
	role := &rbac.Role{ObjectMeta: named(controller), Rules: []rbac.PolicyRule{{
		APIGroups: []string{""},
		Resources: []string{"configmaps", "pods"},
		Verbs:     []string{"get", "list", "watch", "create", "patch"},
	}}}
	binding := &rbac.RoleBinding{
		ObjectMeta: named(controller),
		RoleRef:    rbac.RoleRef{APIGroup: rbac.GroupName, Kind: "Role", Name: controller},
		Subjects:   []rbac.Subject{{Kind: rbac.ServiceAccountKind, Namespace: controller, Name: controller}},
	}
	must(c.adminRBAC.Roles(name).Create(ctx, role, meta.CreateOptions{}))
	must(c.adminRBAC.RoleBindings(name).Create(ctx, binding, meta.CreateOptions{}))
	for _, url := range c.urls {
		maps := must(coreclient.NewForConfig(c.controllerConfig(url))).ConfigMaps(name)
		_, err := maps.Get(ctx, rootCA, meta.GetOptions{})
		for start := time.Now(); err != nil && time.Since(start) < patience; {
			time.Sleep(20 * time.Millisecond)
			_, err = maps.Get(ctx, rootCA, meta.GetOptions{})
		}
		check(err)
	}
	return name
}

func (c *cluster) controllerConfig(url string) *rest.Config {
	config := newConfig(url, rest.TLSClientConfig{CAFile: c.caFile})
	config.BearerToken = c.token
	return config
}

// compression says whether a client asks for gzip, and whether the responses must use it.
type compression int

const (
	gzipAccepted compression = iota
	gzipRequired
	gzipDisabled
)

// pool holds clients that each have their own connection.
type pool []client

func (p pool) at(i int) client { return p[i%len(p)] }

// connect spreads count clients of the controller over the servers.
func (c *cluster) connect(count int, mode compression) pool {
	clients := make(pool, count)
	for i := range clients {
		config := c.controllerConfig(c.urls[i%len(c.urls)])
		config.DisableCompression = mode == gzipDisabled
		config.Wrap(func(next http.RoundTripper) http.RoundTripper { return checkedTransport{next, mode} })
		clients[i] = must(coreclient.NewForConfig(config))
	}
	return clients
}

// checkedTransport catches what client-go would hide: a retry, or a fallback to HTTP/1.1, JSON or no compression.
type checkedTransport struct {
	next http.RoundTripper
	mode compression
}

func (t checkedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response := must(t.next.RoundTrip(request))
	contentType := response.Header.Get("Content-Type")
	hasRightType := strings.HasPrefix(contentType, runtime.ContentTypeProtobuf) || request.URL.Path == "/version"
	expect(response.StatusCode/100 == 2 && response.ProtoMajor == 2 && hasRightType,
		"%s %s: the response is %s %s with %s", request.Method, request.URL, response.Proto, response.Status, contentType)
	// Uncompressed means that the transport decompresses the body.
	expect(t.mode != gzipRequired || response.Uncompressed, "%s: the response is not compressed", request.URL)
	return response, nil
}
