package node

import (
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/api/browse"
	"github.com/karasu-project/karasu/node/api/jobservice"
	"github.com/karasu-project/karasu/node/api/transfer"
	"github.com/karasu-project/karasu/node/platform/definition"
	"github.com/karasu-project/karasu/node/production/taskmatch"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// commonsService implements CommonsService.
type commonsService struct {
	transfer.Service
	browse.Topics
}

// mountServices adds the services beside KarasuService to the API, one [api.Server.Mount] each.
func (a *App) mountServices() {
	a.server.Mount(karasuv1connect.NewTuneServiceHandler(tuneHandler{a.tuning, a}, a.server.HandlerOptions()))
	jobs.LoaderOf(a.advisor.Runs).NameWith(a.private, a.importer.Name)
	a.server.Mount(karasuv1connect.NewAnalyzeServiceHandler(a.analyses, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewAdoptionServiceHandler(taskmatch.New(a.private), a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewApprovalServiceHandler(reviewHandler{a.sharing, a.tuning}, a.server.HandlerOptions()))
	files := transfer.Service{Commons: a.commons, Signer: a.signer, Exchange: a.exchange, Audit: a.audit, Held: a.hold.Active, NeverLeft: a.publication.NeverLeft, AwaitPublication: a.sharing.PublishDue}
	topics := a.Topics()
	a.server.Mount(karasuv1connect.NewCommonsServiceHandler(commonsService{files, topics}, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewCorrectionServiceHandler(a.importer, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewDefinitionServiceHandler(definition.Service{Catalog: a.catalog}, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewDepartureServiceHandler(a.departures, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewEvidenceServiceHandler(a.evidence, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewFamilyServiceHandler(api.FamilyService{Advisor: a.advisor}, a.server.HandlerOptions()))
	changes := jobservice.Service{DB: a.private, Advisor: a.advisor, Importer: a.importer, Tuning: a.tuning, Sharing: a.sharing}
	a.server.Mount(karasuv1connect.NewJobServiceHandler(changes, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewMaintenanceServiceHandler(api.MaintenanceService{Resume: a.publication.Resume, Prune: a.Runs().Prune}, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewProgramServiceHandler(topics, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewReviewServiceHandler(reviewHandler{a.sharing, a.tuning}, a.server.HandlerOptions()))
	a.server.Mount(karasuv1connect.NewPublicationServiceHandler(a.sharing, a.server.HandlerOptions()))
}
