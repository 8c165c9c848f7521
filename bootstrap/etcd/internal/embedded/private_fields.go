package embedded

import (
	"errors"
	"fmt"
	"reflect"
	"sync/atomic"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	"go.etcd.io/raft/v3"
)

// PrivateFields are all the unexported fields of a server that Muster uses. Each is set before the server starts, and
// is safe for concurrent use (etcd v3.7.5 server/etcdserver/server.go, NewServer).
type PrivateFields struct {
	Log       RaftLog
	Transport rafthttp.Transporter
}

// PrivateFieldsOf returns an error if this release of etcd lacks a field, or has changed its type.
func PrivateFieldsOf(s *etcdserver.EtcdServer) (PrivateFields, error) {
	storage, errStorage := serverField[*raft.MemoryStorage](s, "r", "raftStorage")
	transfers, errTransfers := serverField[atomic.Int64](s, "inflightSnapshots")
	transport, errTransport := serverField[rafthttp.Transporter](s, "r", "transport")
	if err := errors.Join(errStorage, errTransfers, errTransport); err != nil {
		return PrivateFields{}, err
	}
	return PrivateFields{RaftLog{*storage, transfers}, *transport}, nil
}

// serverField returns the address of an unexported field of s, after checking its type.
func serverField[T any](s *etcdserver.EtcdServer, path ...string) (*T, error) {
	v := reflect.ValueOf(s).Elem()
	for _, name := range path {
		if v.Kind() == reflect.Struct {
			v = v.FieldByName(name)
		}
	}
	if want := reflect.TypeFor[T](); !v.IsValid() || v.Type() != want {
		return nil, fmt.Errorf("etcd's server has no field %v of type %v", path, want)
	}
	return (*T)(v.Addr().UnsafePointer()), nil
}
