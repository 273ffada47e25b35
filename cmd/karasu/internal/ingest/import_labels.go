package ingest

import (
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// suggestLabels names the community's label for each imported topic that has another. It says nothing if
// the topics cannot be listed, as in a dry run without a daemon, or with a token that may only import.
func suggestLabels(a *cmdutil.App, imported []model.Topic) {
	if len(imported) == 0 {
		return
	}
	community, err := communityTopics(a)
	if err != nil {
		return
	}
	var cfg config.Config // the client of a remote daemon may have no home
	if home, err := a.LocateHome(); err == nil {
		cfg, _ = config.Load(home)
	}
	rule, _ := cfg.Labels.Rule() // LoadConfig has validated it
	suggestions := rule.Suggestions(imported, community)
	for _, text := range suggestions[:min(len(suggestions), maxShownProblems)] {
		a.Note("%s", text)
	}
	if more := len(suggestions) - maxShownProblems; more > 0 {
		a.Note("and %s that peers spell differently; see karasu topics --all", report.Counted(more, "more label"))
	}
}

// communityTopics returns the number of other organisations in each topic that has any.
func communityTopics(a *cmdutil.App) (map[model.Topic]int, error) {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListTopics, &karasuv1.ListTopicsRequest{All: true})
	if err != nil {
		return nil, err
	}
	organisations := map[model.Topic]int{}
	for _, t := range res.GetTopics() {
		topic, err := model.ParseTopic(t.GetName())
		if err != nil {
			return nil, err
		}
		// Hubs announce topics too, so announcers count only where no record is stored.
		others := int(t.GetOrganisations() - min(t.GetOwnRecords(), 1))
		if t.GetOrganisations() == 0 {
			others = int(min(t.GetAnnouncers(), 1))
		}
		if others > 0 {
			organisations[topic] = others
		}
	}
	return organisations, nil
}
