package api

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	rpc "github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// Scope is a permission of a token for the TCP API.
type Scope string

// The scopes. Report and read do not include each other.
const (
	// ScopeReport is for jobs: submit results and ask for their own next configuration.
	ScopeReport Scope = "report"
	// ScopeRead allows queries, including raw runs.
	ScopeRead Scope = "read"
	// ScopeAdmin allows everything that TCP serves.
	ScopeAdmin Scope = "admin"
	// ScopeUser is for one user of a site: the whole life of that user's jobs, and nothing of other jobs.
	// The token's name is the user's. It cannot be combined with another scope.
	ScopeUser Scope = "user"
)

// Valid reports whether s is one of the scopes.
func (s Scope) Valid() bool {
	return s == ScopeReport || s == ScopeRead || s == ScopeAdmin || s == ScopeUser
}

// procedureScopes lists the scopes that allow each procedure; one is enough. An unlisted
// procedure or path needs [ScopeAdmin]. [ScopeUser] is only for unary procedures that [Options.Confine] can limit.
var procedureScopes = map[string][]Scope{
	rpc.KarasuServiceStatusProcedure:        {ScopeReport, ScopeRead, ScopeUser},
	rpc.KarasuServiceGetElasticJobProcedure: {ScopeReport, ScopeRead},

	rpc.DefinitionServiceResizeDefinitionProcedure: {ScopeRead, ScopeReport, ScopeUser},
	rpc.AdoptionServiceAdoptJobProcedure:           {ScopeReport},
	rpc.TuneServiceBeginRunProcedure:               {ScopeReport, ScopeUser},
	rpc.TuneServiceFinishRunProcedure:              {ScopeReport, ScopeUser},
	rpc.KarasuServiceImportRunsProcedure:           {ScopeReport, ScopeUser},
	rpc.KarasuServiceImportExecutionsProcedure:     {ScopeReport, ScopeUser},
	rpc.KarasuServiceAttachMetricsProcedure:        {ScopeReport, ScopeUser},
	rpc.KarasuServiceNextConfigurationProcedure:    {ScopeReport, ScopeUser},
	rpc.KarasuServiceReportRunProcedure:            {ScopeReport, ScopeUser},
	rpc.KarasuServicePlanElasticJobProcedure:       {ScopeReport},
	rpc.KarasuServiceAmendElasticJobProcedure:      {ScopeReport},
	rpc.KarasuServiceReportElasticProcedure:        {ScopeReport},
	rpc.KarasuServiceFinishElasticJobProcedure:     {ScopeReport},

	rpc.TrialServiceGetLogbookProcedure:   {ScopeRead, ScopeReport, ScopeUser},
	rpc.TrialServiceSaveSetupProcedure:    {ScopeReport, ScopeUser},
	rpc.TrialServiceReviewTrialsProcedure: {ScopeReport, ScopeUser},
	rpc.TrialServiceClaimTrialProcedure:   {ScopeReport, ScopeUser},
	rpc.TrialServiceSaveTrialProcedure:    {ScopeReport, ScopeUser},
	rpc.TrialServiceEndTrialsProcedure:    {ScopeReport, ScopeUser},

	rpc.JobServiceGetJobProcedure:      {ScopeRead, ScopeUser},
	rpc.JobServiceUpdateJobProcedure:   {ScopeAdmin, ScopeReport, ScopeUser}, // see MayChangeJobs
	rpc.JobServiceDeleteJobProcedure:   {ScopeAdmin, ScopeUser},
	rpc.JobServiceReviewTableProcedure: {ScopeAdmin, ScopeUser},

	rpc.SiteServiceListClustersProcedure:  {ScopeRead, ScopeUser},
	rpc.ReviewServiceListDoubtsProcedure:  {ScopeRead, ScopeUser},
	rpc.ReviewServiceConfirmRunsProcedure: {ScopeAdmin, ScopeUser},
	rpc.ReviewServicePublishJobProcedure:  {ScopeAdmin, ScopeUser},

	rpc.TuneServiceListTuningsProcedure:           {ScopeRead, ScopeUser},
	rpc.TuneServiceGetTuningProcedure:             {ScopeRead, ScopeUser},
	rpc.PublicationServiceListJobSharingProcedure: {ScopeRead},
	rpc.FamilyServiceListFamilySpeedsProcedure:    {ScopeRead},
	rpc.KarasuServiceListRunsProcedure:            {ScopeRead, ScopeUser},
	rpc.KarasuServiceGetExecutionProcedure:        {ScopeRead, ScopeUser},
	rpc.KarasuServiceListWorkloadsProcedure:       {ScopeRead, ScopeUser},
	rpc.KarasuServiceGetSearchProcedure:           {ScopeRead, ScopeUser},
	rpc.KarasuServiceListSearchesProcedure:        {ScopeRead, ScopeUser},
	rpc.KarasuServiceRecommendProcedure:           {ScopeRead, ScopeUser},
	rpc.KarasuServicePredictProcedure:             {ScopeRead, ScopeUser},
	rpc.KarasuServiceSweepProcedure:               {ScopeRead, ScopeUser},
	rpc.KarasuServiceAdviseCheckpointProcedure:    {ScopeRead},
	rpc.KarasuServiceCompareCheckpointsProcedure:  {ScopeRead},
	rpc.KarasuServiceSimulateCheckpointsProcedure: {ScopeRead},
	rpc.KarasuServiceFollowCheckpointProcedure:    {ScopeRead},
	rpc.KarasuServiceListElasticJobsProcedure:     {ScopeRead},
	rpc.KarasuServiceListPeersProcedure:           {ScopeRead},
	rpc.KarasuServiceDiagnoseProcedure:            {ScopeRead},
	rpc.KarasuServiceListTopicsProcedure:          {ScopeRead, ScopeUser},
	rpc.KarasuServiceListMembersProcedure:         {ScopeRead},
	rpc.KarasuServicePreviewShareProcedure:        {ScopeRead},
	rpc.KarasuServiceListAuditProcedure:           {ScopeRead},
	rpc.KarasuServiceListRecordsProcedure:         {ScopeRead},
	rpc.KarasuServiceGetRecordProcedure:           {ScopeRead},
	rpc.CommonsServiceDescribeTopicProcedure:      {ScopeRead, ScopeUser},
	rpc.ProgramServiceListProgramsProcedure:       {ScopeRead, ScopeUser},
	rpc.EvidenceServiceListIgnoredProcedure:       {ScopeRead},
	rpc.AnalyzeServiceAnalyzeFleetProcedure:       {ScopeRead},
	rpc.AnalyzeServiceAnalyzeJobProcedure:         {ScopeRead},
	rpc.ApprovalServicePreviewApprovalProcedure:   {ScopeRead},
	rpc.ApprovalServicePreviewRetractionProcedure: {ScopeRead},
	rpc.ApprovalServiceDescribeSharingProcedure:   {ScopeRead},

	rpc.TuneServiceUpdateTuningProcedure:           {ScopeAdmin, ScopeUser},
	rpc.KarasuServiceDeleteRunsProcedure:           {ScopeAdmin, ScopeUser},
	rpc.CorrectionServiceFindMovedRowsProcedure:    {ScopeRead, ScopeUser},
	rpc.CorrectionServiceReplaceRunsProcedure:      {ScopeAdmin, ScopeUser},
	rpc.KarasuServiceApplyRulesProcedure:           {ScopeAdmin},
	rpc.KarasuServiceStartSearchProcedure:          {ScopeAdmin, ScopeUser},
	rpc.KarasuServiceUndoReportProcedure:           {ScopeAdmin, ScopeUser},
	rpc.KarasuServiceDeleteSearchProcedure:         {ScopeAdmin, ScopeUser},
	rpc.KarasuServiceResetPeersProcedure:           {ScopeAdmin},
	rpc.KarasuServiceChangeMembersProcedure:        {ScopeAdmin},
	rpc.KarasuServiceAnnounceOrganisationProcedure: {ScopeAdmin},
	rpc.KarasuServiceReloadDelegationProcedure:     {ScopeAdmin},
	rpc.KarasuServiceRetractShareProcedure:         {ScopeAdmin},
	rpc.KarasuServiceBackupProcedure:               {ScopeAdmin},
	rpc.ApprovalServiceApproveJobsProcedure:        {ScopeAdmin},
	rpc.ApprovalServiceRevokeApprovalProcedure:     {ScopeAdmin},
	rpc.PublicationServicePublishPendingProcedure:  {ScopeAdmin},
	rpc.MaintenanceServiceResumeSharingProcedure:   {ScopeAdmin},
	rpc.MaintenanceServicePruneRunsProcedure:       {ScopeAdmin},
	rpc.CommonsServiceExportRecordsProcedure:       {ScopeAdmin},
	rpc.CommonsServiceImportRecordsProcedure:       {ScopeAdmin},
	rpc.DepartureServiceBeginDepartureProcedure:    {ScopeAdmin},
	rpc.DepartureServiceCancelDepartureProcedure:   {ScopeAdmin},
	rpc.EvidenceServiceIgnoreProcedure:             {ScopeAdmin},
	rpc.TokenServiceCreateTokenProcedure:           {ScopeAdmin},
	rpc.TokenServiceListTokensProcedure:            {ScopeAdmin},
	rpc.TokenServiceRevokeTokenProcedure:           {ScopeAdmin},
	rpc.InvitationServiceCreateInvitationProcedure: {ScopeAdmin},
	rpc.InvitationServiceListInvitationsProcedure:  {ScopeAdmin},
	rpc.InvitationServiceRevokeInvitationProcedure: {ScopeAdmin},
	rpc.InvitationServiceApplyCircleProcedure:      {ScopeAdmin},
}

// allows reports whether a token with the granted scopes may request a path.
func allows(granted []Scope, path string) bool {
	return slices.ContainsFunc(granted, func(s Scope) bool { return s == ScopeAdmin || slices.Contains(procedureScopes[path], s) })
}

// caller is the token of a request. The owner's requests on the socket have none.
type caller struct {
	name   string
	scopes []Scope
}

type callerKey struct{}

func mayListRuns(ctx context.Context) bool { return mayCall(ctx, rpc.KarasuServiceListRunsProcedure) }

// MayChangeJobs reports whether the caller of a request may change a job in every way. A token with only [ScopeReport]
// may not, but can pass on the retraction of a job whose exported runs it imports.
func MayChangeJobs(ctx context.Context) bool { return mayCall(ctx, rpc.JobServiceDeleteJobProcedure) }

func mayCall(ctx context.Context, procedure string) bool {
	who, remote := ctx.Value(callerKey{}).(caller)
	return !remote || allows(who.scopes, procedure)
}

// redactSearch hides all runs but the reported one from a token that may not list runs. The
// number of runs and the previous best value remain.
func redactSearch(ctx context.Context, state *karasuv1.SearchState, abandoned bool) *karasuv1.SearchState {
	if mayListRuns(ctx) || len(state.GetSteps()) == 0 {
		return state
	}
	state = proto.CloneOf(state)
	last := len(state.Steps) - 1
	reported := state.Steps[last]
	for _, steps := range [][]*karasuv1.SearchStep{state.Steps, state.Front} {
		for i, step := range steps {
			if abandoned || !proto.Equal(step.GetRun(), reported.GetRun()) {
				steps[i] = &karasuv1.SearchStep{}
				if i == last-1 {
					steps[i].Best = step.Best
				}
			}
		}
	}
	return state
}
