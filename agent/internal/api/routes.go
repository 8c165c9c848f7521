package api

import (
	"context"
	"net/http"
	"slices"

	"muster/agent/control"
	"muster/internal/settings"
)

// routes connects every route to its handler. The route's declaration says who may use it.
func (s *Server) routes() *control.Server {
	r := new(control.Server)
	r.Answer(control.GetStatus, s.Status)
	r.Answer(control.GetExplanation, s.Explain)
	r.Handle(control.GetEvents, s.Events)
	r.Answer(control.GetReports, s.Reports)
	r.Answer(control.Probe, s.Probe)
	r.Answer(control.GetDirectory, s.directory)
	r.Answer(control.GetState, s.State)
	r.Answer(control.GetAccess, s.Access)
	r.Answer(control.GetProfile, s.Profile)
	r.Answer(control.GetOperations, s.Operations)
	r.Handle(control.GetDossier, s.Dossier)
	r.Handle(control.GetLogs, s.Logs)

	r.HandleCommands(s.Request)
	r.Accept(control.Restart, s.Restart)
	r.Handle(control.DriveChange, s.RolloutRequest)
	r.Handle(control.GetActionState, s.ActionState)
	r.Accept(control.Act, s.Act)

	r.Answer(control.GetRollout, s.Rollout)
	r.Answer(control.GetEditions, s.Editions)
	r.Handle(control.ApplySettings, s.Apply)
	r.Handle(control.ResumeRollout, s.Resume)
	r.Answer(control.ConfirmRollout, s.Confirm)
	r.Handle(control.CheckSigned, s.CheckSigned)
	r.HandleStartSigned(s.StartSigned)

	r.Answer(control.GetCertificates, s.Certificates)
	r.Handle(control.IssueCertificate, s.IssueCertificate)
	r.Handle(control.RevokeCertificates, s.RevokeCertificates)
	r.Answer(control.GetUsers, s.Users)
	r.Answer(control.TurnAccessOn, func(ctx context.Context) (control.Switched, error) { return s.SwitchAccess(ctx, true) })
	r.Answer(control.TurnAccessOff, func(ctx context.Context) (control.Switched, error) { return s.SwitchAccess(ctx, false) })

	r.Handle(control.Expel, s.Expel)
	r.Handle(control.Forget, s.Forget)
	r.HandleSecrets(s.NextSecret, s.ChangeSecret)

	r.HandleTransfers(&s.transfers)
	r.Answer(control.GetSnapshots, s.Snapshots)
	r.Answer(control.TakeSnapshot, s.TakeSnapshot)
	r.Handle(control.VerifySnapshot, s.VerifySnapshot)
	r.Handle(control.RehearseSnapshot, s.RehearseSnapshot)
	r.Accept(control.RemoveSnapshot, s.RemoveSnapshot)
	r.Accept(control.DiscardUpload, s.RemoveSnapshot)
	r.Accept(control.NoteExport, s.NoteExport)
	r.HandleImports(s.ImportSnapshot, s.HoldSnapshot, s.HoldForRecovery)
	r.HandleReadSnapshot(s.ReadSnapshot)
	r.HandleSnapshotOffers(s.PackSnapshot)

	r.Handle(control.Recover, s.Recover)
	r.Handle(control.PrepareUpload, s.PrepareUpload)
	r.Handle(control.GetMoment, s.Moment)
	r.Accept(control.DismissLostWrites, s.DismissLostWrites)
	r.Answer(control.GetArchive, s.Archive)
	r.HandleRestore(s.Restore)
	r.HandleDelete(s.Delete)
	r.HandleSalvage(s.Salvage)

	r.Accept(control.StartDump, s.StartDump)
	r.Handle(control.GetDumpProgress, s.DumpProgress)
	r.Accept(control.EndDump, s.EndDump)
	r.Accept(control.NoteDumpExport, s.NoteDumpExport)
	r.Handle(control.GetLoadState, s.Load)
	r.Handle(control.StartLoad, s.Load)
	r.Accept(control.ForgetLoad, s.ForgetLoad)
	r.Handle(control.Promote, s.Promote)
	return r
}

// statusHandler serves every user of the board, who must not see the tokens in the settings.
func (s *Server) statusHandler() *http.ServeMux {
	r := s.routes()
	r.Answer(control.GetReports, func(ctx context.Context) (control.Reports, error) { return withShownSettings(s.Reports(ctx)) })
	r.Answer(control.Probe, func(ctx context.Context) (control.Reports, error) { return withShownSettings(s.Probe(ctx)) })
	return r.StatusHandler()
}

func withShownSettings(r control.Reports, err error) (control.Reports, error) {
	r.Boards = slices.Clone(r.Boards)
	for i, b := range r.Boards {
		r.Boards[i].Settings = settings.Values(b.Settings).Shown()
	}
	return r, err
}
