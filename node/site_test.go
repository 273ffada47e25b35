package node_test

import (
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	rpc "github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/private"
)

// siteOfFive has five colleagues, each with a GROMACS job that scales to 16 nodes.
func siteOfFive(t *testing.T) *site {
	s := startSite(t)
	for i := range 5 {
		s.user(fmt.Sprint("colleague", i)).imports(curve(simulation("md", "gromacs"), scaling(scalesWell).times(1+float64(i)/20), fiveSizes))
	}
	s.user("bob").isAdvised(16, "with five colleagues")
	return s
}

func TestSiteHeldJobsDisplaceNoOthers(t *testing.T) {
	s := siteOfFive(t)
	s.user("ada").imports(curves(16, isFlat, sixSizes))
	s.user("bob").isAdvised(16, "with 16 held jobs")
}

func TestSiteUserCannotOutvoteColleagues(t *testing.T) {
	s := siteOfFive(t)
	ada, bob := s.user("ada"), s.user("bob")
	for _, jobs := range []int{3, 16} {
		ada.imports(curves(jobs, scalesPoorly, sixSizes))
		bob.isAdvised(16, fmt.Sprintf("with %d false curves of one user", jobs))
	}
	if published := s.speedUps(); len(published) != 6 {
		t.Errorf("the published speed-ups are %.1f, want one for each of six users", published)
	}
	peer := startSite(t)
	s.check(peer.Network().Connect(t.Context(), s.Network().Addrs()[0].String()+"/p2p/"+s.Network().ID().String()))
	eventually(t, "the peer has the site's records", func() bool {
		peer.operator().recommend(studyOf(simulation("", "gromacs"))) // it subscribes
		return len(peer.speedUps()) >= 6
	})
	// One organisation justifies only a doubling. The false curve would justify none.
	peer.operator().isAdvised(2, "at a peer")
	forecast := peer.operator().recommend(studyOf(simulation("", "gromacs"))).GetScaling().GetPoints()
	if largest := forecast[len(forecast)-1]; largest.GetNodes() != 16 || largest.GetEfficiency() < 0.7 {
		t.Errorf("at a peer, the forecast ends with %v, want 16 efficient nodes", largest)
	}

	for j := range 16 {
		s.retract(fmt.Sprint("user:ada/j", j))
	}
	bob.isAdvised(16, "after the retraction of the false curves")
}

func TestSiteIgnoresAUser(t *testing.T) {
	s := startSite(t)
	question := studyOf(simulation("", "gromacs"))
	s.user("eve").imports(curves(1, scalesWell, fiveSizes))
	without := s.user("bob").recommend(question)
	s.user("ada").imports(curves(1, scalesPoorly, sixSizes))
	with, own := s.user("bob").recommend(question), s.user("ada").recommend(question)
	expect := func(when string, answer *karasuv1.RecommendResponse, summaries int) {
		t.Helper()
		if diff := cmp.Diff(answer, s.user("bob").recommend(question), protocmp.Transform()); diff != "" {
			t.Errorf("%s, a colleague's answer differs:\n%s", when, diff)
		}
		if diff := cmp.Diff(own, s.user("ada").recommend(question), protocmp.Transform()); diff != "" {
			t.Errorf("%s, the user's own answer differs:\n%s", when, diff)
		}
		if published := s.speedUps(); len(published) != summaries {
			t.Errorf("%s, the published speed-ups are %.1f, want %d", when, published, summaries)
		}
	}
	expect("at first", with, 2)
	s.ignore("ada", false)
	expect("once the user is ignored", without, 1)
	s.restart()
	expect("after a restart", without, 1)
	s.ignore("ada", true)
	expect("after the undo", with, 2)
}

// TestSiteLaws checks on generated sites that neither held jobs nor copies of a user's jobs change a colleague's answers.
func TestSiteLaws(t *testing.T) {
	for seed, colleagues := range []int{2, 7, 20} {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		generate := func(job string, seconds scaling) []model.Run {
			w := simulation(job, []string{"gromacs", "gromacs", "GROMACS-2024", "lammps"}[random.IntN(4)])
			w.InputBytes = math.Exp2(float64(28 + random.IntN(5)))
			return curve(w, seconds.times(1+random.Float64()), sixSizes[:4+random.IntN(2)])
		}
		sound := func(job string) []model.Run {
			serial := 20 + 400*random.Float64()
			return generate(job, func(n float64) float64 { return 3000/n + serial })
		}
		s, owned := startSite(t), make([][]model.Run, colleagues)
		colleague := func(i int) caller { return s.user(fmt.Sprint("colleague", i)) }
		for i := range owned {
			for j := range 1 + random.IntN(7) {
				owned[i] = append(owned[i], sound(fmt.Sprint("job", j))...)
			}
			colleague(i).imports(owned[i])
		}
		bob, measured := s.user("bob"), simulation("md", "gromacs")
		bob.imports(curve(measured, scalesWell, fiveSizes[:2]))
		answers := func() []*karasuv1.RecommendResponse {
			cheapest := &karasuv1.SearchSettings{Workload: studyOf(measured).GetWorkload(), TargetSeconds: 600}
			return []*karasuv1.RecommendResponse{bob.recommend(studyOf(simulation("", "gromacs"))), bob.recommend(studyOf(measured)), bob.recommend(cheapest)}
		}
		want := answers()
		expectSame := func(change string) {
			got := answers()
			if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
				t.Errorf("seed %d: %s changed an answer:\n%.1500s", seed, change, diff)
			}
			want = got
		}

		for _, owner := range []caller{colleague(random.IntN(colleagues)), s.user("ada"), s.operator()} {
			var held []model.Run
			for j := range 20 {
				held = append(held, generate(fmt.Sprint("flat", j), isFlat)...)
			}
			owner.imports(held)
		}
		expectSame("held jobs")

		copier := random.IntN(colleagues)
		var copies []model.Run
		for range 20 {
			names := map[string]string{}
			for _, r := range owned[copier] {
				if names[r.Workload.Job] == "" {
					names[r.Workload.Job] = fmt.Sprintf("%x", random.Uint64())
				}
				r.Workload.Job = names[r.Workload.Job]
				copies = append(copies, r)
			}
		}
		colleague(copier).imports(copies)
		expectSame("twenty copies of a user's jobs")
		s.stop()
	}
}

func TestSitePublishesAsManyJobsAsColleaguesHave(t *testing.T) {
	s := startSite(t)
	for _, step := range []struct {
		who        caller
		jobs, want int
	}{{s.user("ada"), 9, 9}, {s.user("bob"), 2, 2 + 2}, {s.user("eve"), 3, 2 + 2 + 2}, {s.operator(), 5, 3 + 2 + 3 + 5}} {
		step.who.imports(curves(step.jobs, scalesWell, fiveSizes))
		if got := len(s.speedUps()); got != step.want {
			t.Errorf("after an import of %d jobs, %d are published, want %d", step.jobs, got, step.want)
		}
	}
	ada := s.user("ada")
	ada.imports(curve(simulation("wider", "gromacs"), scalesWell, sixSizes))
	if got := ada.publishes("wider"); got.GetState() != "published" || len(s.speedUps()) != 13 {
		t.Errorf("a job with more sizes is %v, and %d are published", got, len(s.speedUps()))
	}
}

// TestSiteUserCannotUseUpTheTopics repeats its import, because retractions count against the quota for a year.
func TestSiteUserCannotUseUpTheTopics(t *testing.T) {
	s := startSite(t)
	for round := range 3 {
		var runs []model.Run
		for j := range 128 {
			runs = append(runs, curve(simulation("many", fmt.Sprintf("case-%d-%d", round, j)), scalesWell, []int{1, 1, 1})...)
		}
		s.user("ada").imports(runs)
		if published := len(s.speedUps()); (published > 0) != (round == 0) {
			t.Errorf("import %d: %d of the user's programs are published", round+1, published)
		}
		s.export() // records that never left would need no retraction
		s.user("ada").deletes("many")
		s.flush()
		s.restart()
	}
	bob := s.user("bob")
	bob.imports(curve(simulation("foam", "openfoam"), scalesWell, fiveSizes))
	if got := bob.publishes("foam"); got.GetState() != "published" {
		t.Errorf("a colleague's new program is %v", got)
	}
}

func TestSiteApprovalEndsWithItsRuns(t *testing.T) {
	w := simulation("md", "gromacs")
	approved := curve(w, isFlat, fiveSizes)
	replace := func(old, runs []model.Run) func(caller) { return func(ada caller) { ada.replaces(old, runs) } }
	for name, c := range map[string]struct {
		change func(caller)
		lasts  bool
	}{
		"all runs replaced":       {change: replace(approved, curve(w, slowsDown, fiveSizes))},
		"one run replaced":        {change: replace(approved[4:], curve(w, slowsDown, fiveSizes[4:]))},
		"replaced by other sizes": {change: replace(approved, curve(w, slowsDown, []int{3, 6, 12}))},
		"another kind of doubt":   {change: replace(approved, curve(w, func(n float64) float64 { return 9e4 / n / n / n }, fiveSizes))},
		"deleted and imported":    {change: func(ada caller) { ada.deletes("md"); ada.imports(curve(w, slowsDown, fiveSizes)) }},
		"further runs":            {change: func(ada caller) { ada.imports(curve(w, scaling(isFlat).times(1.1), sixSizes)) }, lasts: true},
		"one run deleted":         {change: replace(approved[3:], approved[3:4]), lasts: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := startSite(t)
			s.user("ada").imports(approved)
			s.approve("user:ada/md")
			s.restart()
			c.change(s.user("ada"))
			state, published := s.user("ada").publishes("md").GetState(), s.speedUps()
			if (state == "published") != c.lasts || (len(published) > 0) != c.lasts {
				t.Fatalf("the job is %s with the speed-ups %.2f", state, published)
			}
			s.approve("user:ada/md")
			if published := s.speedUps(); len(published) != 1 {
				t.Errorf("after another approval, the published speed-ups are %.2f", published)
			}
		})
	}
}

// TestSiteApprovalOfAnEarlierRelease removes the approved runs, which 0.7.0 did not store.
func TestSiteApprovalOfAnEarlierRelease(t *testing.T) {
	s, w := startSite(t), simulation("md", "gromacs")
	s.user("ada").imports(curve(w, isFlat, fiveSizes))
	s.approve("user:ada/md")
	s.stop()
	db, err := private.Open(s.home.PrivateDir(), private.Options{})
	s.check(err)
	approvals, err := db.Approvals(t.Context())
	s.check(err)
	for id := range approvals.WithRuns() {
		s.check(db.SetApprovedRuns(t.Context(), id, nil))
	}
	s.check(db.SetMigrationState(private.MigrationState{}))
	s.check(db.Close())

	s.start()
	if published := s.speedUps(); len(published) != 1 {
		t.Errorf("after the upgrade, the published speed-ups are %.2f", published)
	}
	s.user("ada").replaces(curve(w, isFlat, fiveSizes), curve(w, slowsDown, fiveSizes))
	if published := s.speedUps(); len(published) != 0 {
		t.Errorf("after the replacement, the published speed-ups are %.2f", published)
	}
}

// TestSiteListEvaluatesNoOthersSearches counts allocations, of which evaluating one study makes thousands.
func TestSiteListEvaluatesNoOthersSearches(t *testing.T) {
	const colleagues = 4
	s := startSite(t)
	allocations := func() float64 {
		s.flush()
		return testing.AllocsPerRun(200, func() {
			searches, err := s.Advisor().List(users.With(t.Context(), "bob"))
			if err != nil || len(searches) > 0 {
				t.Fatalf("a new user has %d searches (%v)", len(searches), err)
			}
		})
	}
	alone := allocations()
	s.storeStudies(colleagues)
	if among := allocations(); among > alone+100*colleagues {
		t.Errorf("an empty list makes %.0f allocations among colleagues, and %.0f without", among, alone)
	}
}

func TestSiteMetricsCountJobsThatAwaitApproval(t *testing.T) {
	s := startSite(t, func(c *config.Config) { c.Metrics.Listen = "127.0.0.1:0" })
	s.user("ada").imports(curves(3, isFlat, sixSizes))
	s.user("bob").imports(curves(1, scalesWell, fiveSizes))
	s.retract("user:ada/j0")
	res, err := http.Get("http://" + s.MetricsAddr().String() + "/metrics")
	s.check(err)
	text, err := io.ReadAll(res.Body)
	s.check(err)
	s.check(res.Body.Close())
	if !strings.Contains(string(text), "\nkarasu_jobs_awaiting_approval 2\n") {
		t.Errorf("want ada's two doubtful jobs that are not retracted:\n%s", text)
	}
}

func TestSiteMetricsNameNoUser(t *testing.T) {
	for _, jobNames := range []bool{false, true} {
		s := startSite(t, func(c *config.Config) { c.Metrics.Listen, c.Metrics.JobNames = "127.0.0.1:0", jobNames })
		request := &karasuv1.CreateTokenRequest{Name: "ada", Scopes: []string{"user"}, ValidSeconds: 3600}
		ask(s.operator(), rpc.NewTokenServiceClient, rpc.TokenServiceClient.CreateToken, request)
		res, err := http.Get("http://" + s.MetricsAddr().String() + "/metrics")
		s.check(err)
		text, err := io.ReadAll(res.Body)
		s.check(err)
		s.check(res.Body.Close())
		expiries := slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return !strings.Contains(line, `kind="token"`) })
		if len(expiries) != 1 || strings.Contains(string(text), `"ada"`) != jobNames {
			t.Errorf("with job_names = %t, the expiries of tokens are %q", jobNames, expiries)
		}
	}
}
