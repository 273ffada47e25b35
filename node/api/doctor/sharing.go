package doctor

import (
	"slices"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/share"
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
