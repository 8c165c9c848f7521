package api

import (
	"context"
	"errors"
	"fmt"
	"os"

	"muster/agent/control"
	"muster/agent/internal/resumable"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// deletionNote is what a resumption needs of a deletion.
type deletionNote struct {
	Prefix   []byte `json:"prefix"` // empty: all keys
	Compact  bool   `json:"compact"`
	Revision int64  `json:"revision"` // keys that were written after it are spared
}

// Delete deletes the keys with a prefix, as a resumable operation.
func (s *Server) Delete(ctx context.Context, request control.Deleting,
	progress func(control.Deleted)) (done control.Deletion, err error) {
	v, err := s.inFleet()
	if err != nil {
		return done, err
	}
	note, err := v.deletionNote(request)
	if err != nil {
		return done, err
	}
	done.Request = control.Deleting{Prefix: note.Prefix, All: len(note.Prefix) == 0, Compact: note.Compact}
	// The local endpoint follows the members for as long as the deletion takes.
	to := v.access()
	if len(to.Endpoints) == 0 {
		return done, problem.StatusSaysWhy.Remedy().For(errors.New("this board has not discovered any etcd member yet"))
	}
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: to.Endpoints, CA: to.CA, Cert: to.Cert, Key: to.Key,
		RequestTimeout: min(request.Patience, etcd.DeleteRequestTimeout)})
	if err != nil {
		return done, err
	}
	defer c.Close()
	defer func() {
		if errors.Is(err, etcd.ErrNoProgress) {
			err = control.MarkStalled(err)
		}
	}()
	d, subject := c.Deletion(string(note.Prefix), request.Patience), resumable.Subject("delete", string(note.Prefix))
	if done.Found, done.Revision, err = d.Count(ctx); err != nil {
		return done, err
	}
	if done.Left = done.Found; request.Check {
		if done.Found == 0 && !note.Compact {
			v.Operations.Fulfilled(subject)
		}
		return done, nil
	}
	var run *resumable.Run
	if request.Resume == "" {
		run = v.Operations.BeginAs(request.ID, bootstrap.CommandDelete, subject, string(note.Prefix))
		note.Revision = done.Revision
		// A full disk must not keep the owner from deleting keys. The warning then offers no resumption.
		_ = wholefile.WriteSealed(wholefile.Private(), run.Note(), note)
	} else if run, err = v.Operations.Resume(bootstrap.CommandDelete, request.Resume, false); err != nil {
		return done, err
	} else {
		d.Spare(note.Revision)
		done.Revision = note.Revision // an undo must also bring back the keys of the earlier attempts
	}
	run.WatchRestores(request.Resume == "", v.State.Peers)
	d.Announce(run.Deletes)
	lastIfRemote(ctx, run)
	done.Left, err = d.Complete(ctx, note.Compact, func(keys int64, compacting bool) {
		done.Deleted.Deleted, done.Compacted = keys, compacting
		progress(done.Deleted)
	})
	if err == nil {
		run.Finish()
	} else if run.Stop() {
		done.Unfinished = run.ID()
	}
	return done, err
}

// deletionNote returns what a request asks for, or the stored note of the operation that it resumes.
func (v *View) deletionNote(request control.Deleting) (note deletionNote, err error) {
	switch {
	case request.Patience <= 0:
		return note, errors.New("the timeout must be greater than 0")
	case request.Resume == "" && request.All == (len(request.Prefix) > 0):
		return note, errors.New("specify either a non-empty prefix or all keys to delete")
	case request.Resume == "":
		return deletionNote{Prefix: request.Prefix, Compact: request.Compact}, nil
	}
	run, err := v.Operations.Resume(bootstrap.CommandDelete, request.Resume, true)
	if err != nil {
		return note, err
	}
	if err := wholefile.ReadSealed(run.Note(), &note); err != nil {
		// Without the note, the warning no longer offers to resume.
		return note, errors.Join(fmt.Errorf("cannot resume the deletion, because its saved progress is unreadable: "+
			"%w. To delete the remaining keys, start a new deletion, which also deletes matching keys written since",
			err), os.Remove(run.Note()))
	}
	return note, nil
}
