package containers

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/integration/workload"
)

const kubernetesRecipe = "kubernetes.md"

// kubernetes is an API server, as the recipe sets it up, and its clients.
type kubernetes struct {
	t      *testing.T
	ledger *workload.Ledger
	on     *Board
	way    *http.Transport
	stops  []func()
}

func installKubernetes(t *testing.T, l *workload.Ledger, on *Board) *kubernetes {
	putKubernetes(t, on)
	typeOnEach(t, kubernetesRecipe, "", on)
	// A restart ends the server's watches, so the test has to choose its moment: see restart.
	must(t, on, "systemctl", "disable", "--now", "kube-apiserver-muster-ca.path")
	// The server has made its certificate itself.
	way := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return on.wired.Dial(net.Dialer{Timeout: time.Second}, network, address)
		}}
	t.Cleanup(way.CloseIdleConnections)
	return &kubernetes{t: t, ledger: l, on: on, way: way}
}

// use waits for the server, and then follows a busy and a quiet kind of object. The server has one watch in etcd for
// each kind, and ends its clients' watches when it loses that.
func (k *kubernetes) use() {
	outside.Eventually(k.t, "the API server is ready", takeOver, func(ctx context.Context) error {
		body, err := k.ask(ctx, http.MethodGet, "/readyz", "")
		if err != nil {
			return err
		}
		return body.Close()
	})
	k.stops = []func(){k.ledger.Follow(k.feed("ConfigMap", false)), k.ledger.Follow(k.feed("Secret", true))}
}

// restart is the owner's work, so the server's clients rest meanwhile.
func (k *kubernetes) restart() {
	k.ledger.Settle()
	for _, stop := range k.stops {
		stop()
	}
	must(k.t, k.on, "systemctl", "restart", "kube-apiserver")
	k.use()
	k.ledger.Settle()
}

// kubeObject is an object or, with a message, an error.
type kubeObject struct {
	Message  string
	Metadata struct {
		ResourceVersion int64 `json:",string"`
	}
}

func (k *kubernetes) feed(kind string, quiet bool) workload.Feed {
	path := "/api/v1/namespaces/default/" + strings.ToLower(kind) + "s"
	return workload.Feed{Name: kind, Store: "Kubernetes", Quiet: quiet,
		Write: func(ctx context.Context) (int64, error) { return k.apply(ctx, path, kind) },
		Watch: func(ctx context.Context, after int64, seen func(int64)) error {
			return k.watch(ctx, path, after, seen)
		}}
}

func (k *kubernetes) apply(ctx context.Context, path, kind string) (revision int64, err error) {
	body, err := k.ask(ctx, http.MethodPatch, path+"/feed?fieldManager=test", fmt.Sprintf(
		`{"apiVersion": "v1", "kind": %q, "metadata": {"name": "feed", "labels": {"at": "%d"}}}`, kind,
		time.Now().UnixNano()))
	if err != nil {
		return 0, err
	}
	defer body.Close()
	var o kubeObject
	err = json.NewDecoder(body).Decode(&o)
	return o.Metadata.ResourceVersion, err
}

func (k *kubernetes) watch(ctx context.Context, path string, after int64, seen func(int64)) error {
	body, err := k.ask(ctx, http.MethodGet, fmt.Sprintf("%s?watch=1&timeoutSeconds=7200&resourceVersion=%d", path, after), "")
	if err != nil {
		return err
	}
	defer body.Close()
	for events := json.NewDecoder(body); ; {
		var event struct {
			Type   string
			Object kubeObject
		}
		if err := events.Decode(&event); err != nil {
			return err
		}
		if event.Type == "ERROR" {
			return fmt.Errorf("the server says: %s", event.Object.Message)
		}
		seen(event.Object.Metadata.ResourceVersion)
	}
}

func (k *kubernetes) ask(ctx context.Context, method, path, body string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, "https://127.0.0.1:6443"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"Authorization": {"Bearer " + kubeToken}, "Content-Type": {"application/apply-patch+yaml"}}
	answer, err := k.way.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode/100 == 2 {
		return answer.Body, nil
	}
	defer answer.Body.Close()
	why, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
	return nil, fmt.Errorf("%s: %s", answer.Status, strings.TrimSpace(string(why)))
}
