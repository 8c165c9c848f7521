package control

import (
	"context"
	"io"
	"time"

	"muster/agent/postgresql/decision"
	"muster/bootstrap"
	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/profiles"
)

// everything is an agent that has all routes, and answers with zero values.
type everything struct{ transfers *Transfers }

func (e everything) Access(context.Context) (_ Access, _ error)                     { return }
func (e everything) Act(context.Context, ActionRequest) (_ error)                   { return }
func (e everything) ActionState(context.Context, BoardRef) (_ ActionState, _ error) { return }
func (e everything) Apply(context.Context, EditionRequest) (_ string, _ error)      { return }
func (e everything) Archive(context.Context) (_ []ArchiveEntry, _ error)            { return }
func (e everything) Certificates(context.Context) (_ []Certificate, _ error)        { return }
func (e everything) ChangeSecret(ctx context.Context, next profiles.Secret, expelled []string) (_ error) {
	return
}
func (e everything) CheckSigned(context.Context, signed.Envelope) (_ string, _ error) { return }
func (e everything) Confirm(context.Context) (_ Snapshot, _ error)                    { return }
func (e everything) Delete(ctx context.Context, request Deleting, progress func(Deleted)) (_ Deletion, _ error) {
	return
}
func (e everything) DismissLostWrites(ctx context.Context, archive string) (_ error) { return }
func (e everything) Dossier(ctx context.Context, board string) (_ Dossier, _ error)  { return }
func (e everything) DumpProgress(ctx context.Context, id string, part int) (_ DumpProgress, _ error) {
	return
}
func (e everything) Editions(context.Context) (_ Editions, _ error)                    { return }
func (e everything) EndDump(id string)                                                 {}
func (e everything) Events(ctx context.Context, after uint64) (_ []Event, _ error)     { return }
func (e everything) Expel(context.Context, Expulsion) (_ Followers, _ string, _ error) { return }
func (e everything) Explain(context.Context) (_ Explanation, _ error)                  { return }
func (e everything) Forget(context.Context, Forgetting) (_ Forgotten, _ error)         { return }
func (e everything) ForgetLoad(checksum string)                                        {}
func (e everything) HoldForRecovery(ctx context.Context, file io.Reader) (_ Snapshot, _ error) {
	return
}
func (e everything) HoldSnapshot(ctx context.Context, file io.Reader) (_ Snapshot, _ error)   { return }
func (e everything) ImportSnapshot(ctx context.Context, file io.Reader) (_ Snapshot, _ error) { return }
func (e everything) IssueCertificate(context.Context, Application) (_ Issued, _ error)        { return }
func (e everything) Load(context.Context, Loading) (_ LoadState, _ error)                     { return }
func (e everything) Logs(context.Context, LogQuery) (_ LogPage, _ error)                      { return }
func (e everything) Moment(ctx context.Context, revision int64, ago time.Duration) (_ Moment, _ error) {
	return
}
func (e everything) NextSecret(context.Context) (_ profiles.Secret, _ error) { return }
func (e everything) NoteDumpExport(context.Context, DumpExport) (_ error)    { return }
func (e everything) NoteExport(context.Context, Export) (_ error)            { return }
func (e everything) Operations(context.Context) (_ Operations, _ error)      { return }
func (e everything) PackSnapshot(ctx context.Context, name string) (_ Snapshot, _ io.ReadSeekCloser, _ error) {
	return Snapshot{}, nil, io.EOF
}
func (e everything) PrepareUpload(context.Context, Upload) (_ UploadEffects, _ error)        { return }
func (e everything) Probe(context.Context) (_ Reports, _ error)                              { return }
func (e everything) Profile(context.Context) (_ BoardProfile, _ error)                       { return }
func (e everything) Promote(context.Context, Promotion) (_ decision.Choice, _ error)         { return }
func (e everything) ReadSnapshot(ctx context.Context, name string, to io.Writer) (_ error)   { return }
func (e everything) Recover(context.Context, Recovery) (_ RecoverySource, _ string, _ error) { return }
func (e everything) RehearseSnapshot(ctx context.Context, name string) (_ Snapshot, _ error) { return }
func (e everything) RemoveSnapshot(ctx context.Context, name string) (_ error)               { return }
func (e everything) Reports(context.Context) (_ Reports, _ error)                            { return }
func (e everything) Request(ctx context.Context, what bootstrap.Request) (_ string, _ error) { return }
func (e everything) RestartAwaited(context.Context) (_ string, _ error)                      { return }
func (e everything) Restore(ctx context.Context, how Restoring, tell func(Difference) error) (_ Restored, _ error) {
	return
}
func (e everything) Resume(ctx context.Context, cancel bool) (_ []string, _ error)            { return }
func (e everything) RevokeCertificates(ctx context.Context, name string) (_ Revoked, _ error) { return }
func (e everything) Rollout(context.Context) (_ Rollout, _ error)                             { return }
func (e everything) RolloutRequest(context.Context, rollout.Request) (_ rollout.Reply, _ error) {
	return
}
func (e everything) Salvage(ctx context.Context, what Outside, packed io.Reader, tell func(Difference) error) (_ Restored, _ error) {
	return
}
func (e everything) Snapshots(context.Context) (_ Snapshots, _ error)                      { return }
func (e everything) StartDump(ctx context.Context, id string) (_ error)                    { return }
func (e everything) StartSigned(context.Context, io.Reader) (_ error)                      { return }
func (e everything) State(context.Context) (_ any, _ error)                                { return }
func (e everything) Status(context.Context) (_ Status, _ error)                            { return }
func (e everything) SwitchAccess(ctx context.Context, on bool) (_ Switched, _ error)       { return }
func (e everything) TakeSnapshot(context.Context) (_ Snapshot, _ error)                    { return }
func (e everything) Transfers() (_ *Transfers)                                             { return e.transfers }
func (e everything) Users(context.Context) (_ Users, _ error)                              { return }
func (e everything) VerifySnapshot(ctx context.Context, name string) (_ Snapshot, _ error) { return }
