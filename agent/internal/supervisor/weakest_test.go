package supervisor

import (
	"fmt"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/bootstrap"
)

func TestEachChildKnowsTheWeakestMember(t *testing.T) {
	e, c := testSupervisor(t), singleMember(t)
	c.BoardMemory = 1 << 30
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.ClientURL}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	deleteAll := func() error {
		_, err := client.Delete(t.Context(), "k", clientv3.WithPrefix())
		return err
	}
	e.SetWeakest(bootstrap.WeakestMember{Memory: 256 << 20, FanOut: 8192})
	for child := range 2 {
		e.Stop(false)
		e.until(t, "stopped", e.isIn(bootstrap.ProcStopped))
		e.Start(t.Context(), c, nil)
		e.until(t, "ready", e.Ready)
		for i := range 200 {
			if _, err := client.Put(t.Context(), fmt.Sprint("k", i), ""); err != nil {
				t.Fatal(err)
			}
		}
		if err := deleteAll(); err == nil || !strings.Contains(err.Error(), "256 MiB") {
			t.Fatalf("child %d: %v", child, err)
		}
		c.InitialCluster, c.Token, c.State = "", "", ""
	}
	e.SetWeakest(bootstrap.WeakestMember{Memory: 256 << 20})
	e.until(t, "the watches have ended", func() bool { return deleteAll() == nil })
}
