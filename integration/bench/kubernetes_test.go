package bench

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
)

// BenchmarkKubernetes measures how long a client of a real kube-apiserver stalls when etcd's leader loses power. The
// client creates one ConfigMap after the other. One API server runs on a follower and uses that member, in a fleet and
// in plain etcd. Another runs on the fleet's standby and uses the local endpoint, as in docs/recipes/kubernetes.md.
func BenchmarkKubernetes(b *testing.B) {
	rounds := setting(b, roundsEnv, defaultLifeRounds)
	fleetLab, plainLab := oursOn(newLifeLabOf(b, 4)), byHandOn(newLifeLabOf(b, 4))
	if err := fleet.Give("kube-apiserver", boards.KubeAPIServer(b)); err != nil {
		b.Fatal(err)
	}
	e := lifeEvent{name: "kubernetes", play: (*lifeLab).underKubernetes}
	var ours, plain series
	for n := range rounds {
		ours, plain = append(ours, fleetLab.play(e, n)), append(plain, plainLab.play(e, n))
	}
	b.ReportMetric(0, "ns/op")
	fmt.Println("longest stall of a client of kube-apiserver, in ms: median and max of the rounds\n" + table(
		[]string{"", "ours", "max", "plain etcd", "max", "ratio"},
		append([]string{"at a follower"}, sideBySide(ours.stallsOn(direct), plain.stallsOn(direct), false, false)...),
		append([]string{"a standby's local endpoint"},
			sideBySide(ours.stallsOn(viaSpared), plain.stallsOn(direct), false, false)...)))
}

const (
	kubeDir   = "/etc/kubernetes/"
	kubeToken = "kube-token"
	// kubePause keeps the client far below the API server's own limits.
	kubePause = 50 * time.Millisecond
	// kubeCalm is how many objects in a row show that the client's writes flow.
	kubeCalm = 40
)

// underKubernetes is one round. The API server on the standby has many connections, which lead to any member.
func (l *lifeLab) underKubernetes() (f figures) {
	l.T.Helper()
	c := l.found(3, l.Boards())
	pki, servers := plainDir, map[route]kubeClient{}
	if _, isFleet := l.way.(*ours); isFleet {
		pki = fleet.StateDir + "pki/"
		servers[viaSpared] = l.startAPIServer(c.Standbys[0], localEndpoint, pki)
	}
	servers[direct] = l.startAPIServer(follower(c), fleet.ClientURLs(c.Followers)[0], pki)
	ctx, cancel := context.WithTimeout(l.T.Context(), 3*fleet.Patience)
	defer cancel()
	for _, k := range servers {
		if _, err := k.untilCalm(ctx); err != nil {
			l.T.Fatalf("%s: kube-apiserver does not start: %v", l.way.name(), err)
		}
	}
	if now, err := l.castNow(ctx, c.Voters); err != nil || now.Leader != c.Leader {
		l.T.Fatalf("%s: the leader has changed while kube-apiserver started, so the machine is too busy: %v",
			l.way.name(), err)
	}
	boards.Vanish(c.Leader)
	var writing sync.WaitGroup
	for r, k := range servers {
		writing.Go(func() {
			var err error
			if f.stalls[r], err = k.untilCalm(ctx); err != nil {
				l.T.Errorf("%s: %v", l.way.name(), err)
			}
		})
	}
	writing.Wait()
	return f
}

// startAPIServer starts kube-apiserver with the recipe's flags. Its keys are apart from those of other boards' servers.
func (l *lifeLab) startAPIServer(b *boards.Board, etcd, pki string) kubeClient {
	l.T.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		l.T.Fatal(err)
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		l.T.Fatal(err)
	}
	b.WriteFile(kubeDir+"accounts.key", pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), 0o600)
	b.WriteFile(kubeDir+"tokens", []byte(kubeToken+",root,0,system:masters\n"), 0o600)
	b.StartCommand("kube-apiserver", "--etcd-servers="+etcd, "--etcd-prefix=/registry-"+b.Hostname,
		"--etcd-cafile="+pki+"ca.pem", "--etcd-certfile="+pki+"agent.pem", "--etcd-keyfile="+pki+"agent-key.pem",
		"--etcd-compaction-interval=0", "--authorization-mode=Node,RBAC", "--service-cluster-ip-range=10.96.0.0/16",
		"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file="+kubeDir+"accounts.key",
		"--service-account-signing-key-file="+kubeDir+"accounts.key", "--token-auth-file="+kubeDir+"tokens",
		"--cert-dir="+kubeDir+"certs")
	// The server has made its certificate itself.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return l.Dial(net.Dialer{Timeout: time.Second}, network, address)
		}}
	l.T.Cleanup(transport.CloseIdleConnections)
	return kubeClient{transport, "https://" + net.JoinHostPort(b.Address(), "6443")}
}

// kubeClient is a client of one API server.
type kubeClient struct {
	transport *http.Transport
	url       string
}

// untilCalm creates objects until kubeCalm in a row have succeeded, and returns the longest time without a success.
func (k kubeClient) untilCalm(ctx context.Context) (stall time.Duration, err error) {
	last := time.Now()
	for calm := 0; calm < kubeCalm; time.Sleep(kubePause) {
		if err = k.create(ctx); err == nil {
			calm, stall, last = calm+1, max(stall, time.Since(last)), time.Now()
		} else if calm = 0; ctx.Err() != nil {
			break
		}
	}
	return stall, err
}

func (k kubeClient) create(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, k.url+"/api/v1/namespaces/default/configmaps",
		strings.NewReader(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"generateName": "bench-"}}`))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+kubeToken)
	request.Header.Set("Content-Type", "application/json")
	answer, err := k.transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusCreated {
		err = fmt.Errorf("%s: %s", answer.Status, body)
	}
	return err
}
