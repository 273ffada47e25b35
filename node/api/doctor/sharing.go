package doctor

import (
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// modelSpreads asks a home that publishes weights alone whether they may state their spread.
func (c *checks) modelSpreads(s config.ShareConfig) {
	modes := []share.Mode{s.Policy}
	for _, topic := range s.Topics {
		modes = append(modes, topic.Policy)
	}
	if s.ModelSpreads == nil && slices.Contains(modes, share.Models) {
		c.warn("models", "set model_spreads = true or false under [share] in config.toml, and restart the daemon; to see the records first: karasu share preview --model-spreads",
			"your model weights do not state how much the sizes differ, so peers guess that and can miss a memory cliff")
	}
}

// gpuModels asks a home that publishes the numbers of its GPUs whether it may state their models too.
func (c *checks) gpuModels(s config.ShareConfig) {
	statesNumbers := s.Accelerators != nil && *s.Accelerators
	if statesNumbers && s.GPUModels == nil {
		c.warn("gpus", "set gpu_models = true or false under [share] in config.toml, and restart the daemon; to see the records first: karasu share preview --gpu-models",
			"your records do not state the models of your GPUs, so peers cannot learn from them which model suits a program")
	}
}

func (c *checks) retractedAgain(r private.Retracted) {
	const finding = "a peer returned retractions that this home did not know, as happens after a return to a snapshot, so these %s are retracted again: %s"
	if len(r.Jobs) > 0 {
		c.warn("retracted", "confirm each with karasu share retract --job NAME, or add --undo to publish it", finding, "jobs", some(r.Jobs))
	}
	if len(r.Topics) > 0 {
		c.warn("retracted", "confirm each with karasu share retract --topic TOPIC, or add --undo to publish it", finding, "topics", some(r.Topics))
	}
}

// pendingRetractions names the topics of retractions, which come sorted by topic.
func (c *checks) pendingRetractions(pending []commons.Entry, settings config.Config) {
	if len(pending) == 0 {
		return
	}
	var topics []string
	for _, r := range pending {
		topics = append(topics, strings.TrimPrefix(r.Topic.String(), model.TopicPrefix))
	}
	advice := "keep the daemon running until a peer connects"
	if settings.Daemon.OnDemand && settings.HasJoined() {
		advice = "the daemon keeps running for up to a day after each command; if no peer connects by then, run karasu share retract again"
	}
	c.warn("retractions", advice, "no peer has confirmed %s in %s", english.Plural(len(pending), "retraction", ""), some(slices.Compact(topics)))
}

func (c *checks) formerNeighbours(names []string) {
	if len(names) > 0 {
		c.warn("neighbours", "share a network with them, or decide on each: karasu peers ignore NAME --undo uses its records, and without --undo they stay ignored",
			"the records of %s are ignored, because they came over the local network without either owner's choice", some(names))
	}
}
