package e2e

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Parts of requests. $JOB, $ID and $ORIGIN select data, and the other variables are what a user stores.
const (
	namesJob     = `{"job":"$JOB"}`
	siteLabels   = `"job":"$JOB","infrastructure":"aws-ec2","framework":"spark","algorithm":"kmeans"`
	fourNodes    = `{"machine_type":"m5.xlarge","scale_out":4}`
	siteSettings = `{"settings":{"workload":{` + siteLabels + `,"input_bytes":1e9},"machine_types":["m5.xlarge"],"scale_outs":[2,4,8]}}`
	siteRun      = `{"workload":{` + siteLabels + `,"dataset":"$TEXT","arguments":[{"name":"$TEXT","number":$SECONDS}]},"configuration":` + fourNodes +
		`,"runtime_seconds":$SECONDS,"outcome":"OUTCOME_OK","origin":"$ORIGIN-row","doubt":"$TEXT"}`
	siteLog = `{"origin":"$ORIGIN","framework":"spark","name":"$JOB","user":"$TEXT","start_unix_millis":1.7e12,"end_unix_millis":1.7000006e12,"outcome":"ok",` +
		`"cluster":{"machine_type":"m5.xlarge","hosts":4},"properties":{"spark.karasu.job":"$JOB","spark.karasu.run":"1","spark.karasu.infrastructure":"aws-ec2"}}`
	siteBegin = `{` + siteLabels + `,"run_id":"1","baseline":` + fourNodes + `}`
)

type userRequest struct{ method, body string }

// The requests that a user may make, in the order of a job's life.
var (
	userWrites = []userRequest{
		{"ImportRuns", `{"runs":[` + siteRun + `]}`},
		{"StartSearch", siteSettings},
		{"SaveSetup", `{"job":"$JOB","setup":{"sizing":"e30="}}`},
		{"ReviewTrials", `{"job":"$JOB","terms":{"max_runs":9,"parallel":1}}`},
		{"ClaimTrial", `{"job":"$JOB","terms":{"max_runs":9,"parallel":1,"max_cost_usd":50},"trial_id":"1","host":"$TEXT"}`},
		{"SaveTrial", `{"job":"$JOB","trial":{"id":"1","phase":"TRIAL_PHASE_SETTLED","host":"$TEXT","configuration":` + fourNodes + `}}`},
		{"EndTrials", namesJob},
		{"NextConfiguration", `{"job":"$JOB","claim":true}`},
		{"ReportRun", `{"job":"$JOB","configuration":{"machine_type":"m5.xlarge","scale_out":2},"runtime_seconds":$SECONDS,"outcome":"OUTCOME_OK"}`},
		{"ImportExecutions", `{"executions":[` + siteLog + `]}`},
		{"BeginRun", siteBegin},
		{"FinishRun", `{"run":` + siteBegin + `,"result":"RUN_RESULT_SUCCEEDED","runtime_seconds":$SECONDS,"note":"$TEXT","execution":` + siteLog + `}`},
		{"PublishJob", namesJob},
	}
	userReads = []userRequest{
		{"Status", `{}`}, {"ListClusters", `{}`}, {"ListTopics", `{}`}, {"ListSearches", `{}`}, {"ListTunings", `{}`},
		{"ListPrograms", `{}`}, {"DescribeTopic", `{"topic":"kmeans"}`},
		{"ListWorkloads", `{}`}, {"ListWorkloads", `{"unmatched":true}`},
		{"ListDoubts", `{}`}, {"ListDoubts", `{"jobs":["$JOB"]}`}, {"ConfirmRuns", `{"job":"$JOB"}`},
		{"ListRuns", namesJob}, {"ListRuns", `{"id":"$ID"}`},
		{"GetExecution", `{"origin":"$ORIGIN"}`}, {"GetExecution", `{"run_id":"$ID"}`},
		{"GetJob", namesJob}, {"GetSearch", namesJob}, {"GetLogbook", namesJob}, {"GetTuning", namesJob},
		{"Recommend", siteSettings}, {"Recommend", `{"settings":{"workload":` + namesJob + `}}`},
		{"Predict", `{"target":{` + siteLabels + `},"machine_type":"m5.xlarge","nodes":4}`},
		{"Sweep", `{"target":{` + siteLabels + `,"arguments":[{"name":"k","number":1}]},"machine_types":["m5.xlarge"],"nodes":[2,4]}`},
		{"FindMovedRows", `{"rows":[` + siteRun + `]}`},
		{"ResizeDefinition", `{"format":"spark-conf","definition":"{\"spark.executor.instances\":\"4\"}"}`},
	}
	userChanges = []userRequest{
		{"AttachMetrics", `{"runs":[{"run_id":"$ID","metrics":{"cpu":{"p10":0.1,"p50":0.2,"p90":0.3}}}]}`},
		{"ReviewTable", `{"job":"$JOB","rows":[` + siteRun + `]}`},
		{"UpdateJob", `{"job":"$JOB","name":"$JOB"}`},
		{"UpdateTuning", `{"job":"$JOB","forget":true}`},
		{"UndoReport", namesJob}, {"DeleteSearch", namesJob},
		{"ReplaceRuns", `{"replacements":[{"ids":["$ID"],"runs":[` + siteRun + `]}]}`},
		{"DeleteRuns", `{"ids":["$ID"]}`}, {"DeleteJob", namesJob}, {"DeleteRuns", namesJob},
	}
)

const deniedToUsers = `AdoptJob AnalyzeFleet AnalyzeJob ApplyRules AdviseCheckpoint CompareCheckpoints SimulateCheckpoints FollowCheckpoint
	PlanElasticJob AmendElasticJob GetElasticJob ListElasticJobs ReportElastic FinishElasticJob ListPeers ResetPeers Diagnose ListMembers
	ChangeMembers AnnounceOrganisation ReloadDelegation RetractShare PreviewShare ListAudit ListRecords GetRecord Backup PreviewApproval
	DescribeSharing PreviewRetraction ApproveJobs RevokeApproval ExportRecords ImportRecords ListIgnored Ignore ListFamilySpeeds CreateInvitation
	ListInvitations RevokeInvitation ApplyCircle ResumeSharing PruneRuns PublishPending ListJobSharing CreateToken ListTokens RevokeToken
	BeginDeparture CancelDeparture`

// apiMethods returns all methods of the schema by name.
func apiMethods(t *testing.T) map[string]protoreflect.MethodDescriptor {
	methods := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage(karasuv1.File_karasu_v1_api_proto.Package(), func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			list := file.Services().Get(i).Methods()
			for j := range list.Len() {
				name := string(list.Get(j).Name())
				if methods[name] != nil {
					t.Errorf("two services have the method %s", name)
				}
				methods[name] = list.Get(j)
			}
		}
		return true
	})
	return methods
}

// tokenHolder makes HTTP requests with a user's token.
type tokenHolder struct {
	t          *testing.T
	api, token string
	methods    map[string]protoreflect.MethodDescriptor
	// text and seconds are what the user stores.
	text, seconds string
}

// selection is what a request asks for.
type selection struct{ job, id, origin string }

func (h tokenHolder) send(verb, address, contentType, body string) (int, string) {
	h.t.Helper()
	req, err := http.NewRequestWithContext(h.t.Context(), verb, "http://"+address, strings.NewReader(body))
	if err != nil {
		h.t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+h.token)
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("Origin", "http://127.0.0.1") // that of the web page
	res, err := (&http.Transport{DisableKeepAlives: true, ResponseHeaderTimeout: waitLimit}).RoundTrip(req)
	if err != nil {
		h.t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	answer, err := io.ReadAll(res.Body)
	if err != nil {
		h.t.Fatal(err)
	}
	return res.StatusCode, string(answer)
}

func (h tokenHolder) call(r userRequest, s selection) (int, string) {
	h.t.Helper()
	body := strings.NewReplacer("$JOB", s.job, "$ID", s.id, "$ORIGIN", s.origin, "$TEXT", h.text, "$SECONDS", h.seconds).Replace(r.body)
	return h.send(http.MethodPost, fmt.Sprintf("%s/%s/%s", h.api, h.methods[r.method].Parent().FullName(), r.method), "application/json", body)
}

// store gives the user a job with runs, a log, a search, tuning and a doubt, and returns its runs' IDs.
func (h tokenHolder) store(job string) (ids []string) {
	h.t.Helper()
	own := selection{job: job, origin: "spark/" + job}
	for _, r := range userWrites {
		if code, answer := h.call(r, own); code != http.StatusOK {
			h.t.Fatalf("%s of the user's own job: %d %s", r.method, code, answer)
		}
	}
	_, runs := h.call(userRequest{"ListRuns", namesJob}, own)
	for _, match := range regexp.MustCompile(`"id": ?"(\w+)"`).FindAllStringSubmatch(runs, -1) {
		ids = append(ids, match[1])
	}
	return ids
}

// stored returns what the user has, without the forecasts, which colleagues' jobs inform.
func (h tokenHolder) stored() (all string) {
	for _, r := range []userRequest{{"ListRuns", `{}`}, {"ListSearches", `{}`}, {"ListDoubts", `{}`}, {"GetLogbook", `{"job":"md"}`}, {"GetExecution", `{"origin":"spark/md"}`}} {
		_, answer := h.call(r, selection{})
		all += answer + "\n"
	}
	tuned, _ := h.call(userRequest{"GetTuning", namesJob}, selection{job: "md"})
	return fmt.Sprint(all, tuned)
}

// bobsData matches what only bob has stored.
var bobsData = regexp.MustCompile(`secret|812\.437`)

func TestEveryRouteWithAnotherUsersToken(t *testing.T) {
	t.Parallel()
	site := newLocalHome(t, "uni", siteAPI+"[metrics]\nlisten = '127.0.0.1:0'\n[elastic]\nhttp = '127.0.0.1:0'\n"+
		"[web]\nlisten = '127.0.0.1:0'\nurl = 'http://127.0.0.1'\n")
	site.start()
	api, methods := site.listener("serving the API"), apiMethods(t)
	bob := tokenHolder{t, api, site.userToken("bob"), methods, "secret", "812.437"}
	other := tokenHolder{t, api, site.userToken("bo"), methods, "plain", "500"} // one name starts the other
	bob.store("md-secret")
	ids := bob.store("md")
	before := bob.stored()
	if len(ids) < 3 || !bobsData.MatchString(before) {
		t.Fatalf("bob's data is missing: %s", before)
	}

	undecided := maps.Clone(methods)
	try := func(requests []userRequest, s selection) {
		for _, r := range requests {
			code, answer := other.call(r, s)
			if code >= http.StatusInternalServerError || bobsData.MatchString(answer) {
				t.Errorf("%s of %+v: %d %.2000s", r.method, s, code, answer)
			}
			if code == http.StatusOK {
				delete(undecided, r.method)
			}
		}
	}
	for i, job := range []string{"", " ", "md", "user:bob/md", "../user:bob/md", "b/md"} {
		s := selection{job, ids[i%len(ids)], []string{"spark/md", "user:bob/spark/md"}[i%2]}
		try(slices.Concat(userReads, userChanges, userWrites, userReads, userChanges), s)
	}
	try(slices.Concat(userReads, userChanges), selection{"own", other.store("own")[0], "spark/own"})
	for method := range strings.FieldsSeq(deniedToUsers) {
		if code, answer := other.call(userRequest{method, `{}`}, selection{}); code != http.StatusForbidden {
			t.Errorf("%s: %d %s", method, code, answer)
		}
		delete(undecided, method)
	}
	for method := range undecided {
		t.Errorf("%s is not listed as denied to users, and no request of a user succeeded", method)
	}
	tryPlainRoutes(t, site, other)
	if after := bob.stored(); after != before {
		t.Errorf("bob's data changed from\n%s\nto\n%s", before, after)
	}
}

// tryPlainRoutes requests every route that the source of the daemon's other listeners registers.
func tryPlainRoutes(t *testing.T, site *organisation, h tokenHolder) {
	const query = "?job=user:bob/md&name=user:bob/md"
	web := site.listener("serving the web page")
	if code, page := h.send(http.MethodPost, web+"/login", "application/x-www-form-urlencoded", "token="+h.token); !strings.Contains(page, "lacks the read scope") {
		t.Errorf("the login to the web page: %d %s", code, page)
	}
	for source, address := range map[string]string{
		"web/site.go": web, "api/metrics/server.go": site.listener("serving metrics"), "training/elastic/http.go": site.listener("training job reports"),
	} {
		text, err := os.ReadFile("../../../node/" + source)
		routes := regexp.MustCompile(`\("([A-Z]+) (/[\w-]*)`).FindAllStringSubmatch(string(text), -1)
		if err != nil || len(routes) == 0 {
			t.Fatalf("no routes in %s: %v", source, err)
		}
		for _, route := range routes {
			verb, path := route[1], route[2]+query
			code, answer := h.send(verb, address+path, "application/json", "{}")
			if bobsData.MatchString(answer) || address == web && code != http.StatusUnauthorized {
				t.Errorf("%s %s of %s: %d %.500s", verb, path, source, code, answer)
			}
			if code, _ := h.send(verb, h.api+path, "application/json", "{}"); code != http.StatusForbidden {
				t.Errorf("%s %s of the API: %d", verb, path, code)
			}
		}
	}
}

// TestUsersRequestsHaveKnownReferences fails if a request gains a field that may select another user's data.
func TestUsersRequestsHaveKnownReferences(t *testing.T) {
	t.Parallel()
	translated := "Run.origin Execution.origin GetExecutionRequest.origin GetExecutionRequest.run_id ListRunsRequest.id RunMetrics.run_id " +
		"DeleteRunsRequest.ids Replacement.ids ListDoubtsRequest.jobs RunAllocation.run_id"
	selectNothing := "Run.id Execution.application_id Executor.id BeginRunRequest.run_id ClaimTrialRequest.trial_id LoggedTrial.id " +
		"BeginRunRequest.glue_job ImportExecutionsRequest.import_id RunAllocation.job_id InterruptedAttempt.job_id " +
		"Run.slurm_job_id ResourceUsage.job_id"
	known, isReference := strings.Fields(translated+" "+selectNothing), regexp.MustCompile(`(^|_)(job|id|origin)s?$`)
	var check func(m protoreflect.MessageDescriptor)
	check = func(m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			field := m.Fields().Get(i)
			name := fmt.Sprintf("%s.%s", m.Name(), field.Name())
			switch {
			case field.Message() != nil:
				check(field.Message())
			case field.Kind() != protoreflect.StringKind, field.Name() == "job":
			case isReference.MatchString(string(field.Name())) && !slices.Contains(known, name):
				t.Errorf("decide in node/api/site what %s means in a user's request", name)
			}
		}
	}
	methods := apiMethods(t)
	for _, r := range slices.Concat(userWrites, userReads, userChanges) {
		check(methods[r.method].Input())
	}
}
