package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
)

// lightningTrainer sleeps for half a second in each step. Its arguments choose the progress bar and the kind of data.
const lightningTrainer = `import sys, time
import pytorch_lightning as lightning
import torch

bar, data = sys.argv[1:]


class Sleeper(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.weight = torch.nn.Parameter(torch.ones(1))

    def training_step(self, batch):
        time.sleep(0.5)
        return (self.weight * batch).sum()

    def configure_optimizers(self):
        return torch.optim.SGD([self.weight], lr=0)


class Endless(torch.utils.data.IterableDataset):
    def __iter__(self):
        return iter(range(10**9))


samples = Endless() if data == "streamed" else range(5000)
bars = {"rich": lightning.callbacks.RichProgressBar, "tqdm": lightning.callbacks.TQDMProgressBar}
trainer = lightning.Trainer(accelerator="cpu", max_epochs=3, logger=False, enable_checkpointing=False, callbacks=bars[bar]())
trainer.fit(Sleeper(), torch.utils.data.DataLoader(samples))
`

func TestLightningHasASpeedOnSlurm(t *testing.T) {
	environment := os.Getenv("KARASU_LIGHTNING")
	if environment == "" {
		t.Skip("needs PyTorch Lightning and Slurm; run make lightning")
	}
	python := filepath.Join(environment, "bin", "python")
	c := startSlurm(t, "lightning", 1, "MinJobAge=600", false)
	for name, line := range map[string]string{
		"rich":          python + " train.py rich counted",
		"tqdm-srun":     "srun " + python + " train.py tqdm counted",
		"tqdm-streamed": python + " train.py tqdm streamed",
	} {
		c.user(name, func(t *testing.T, u *slurmUser) {
			writeFile(t, u.dir, "train.py", lightningTrainer)
			u.shortScript("#SBATCH --ntasks-per-node=1 --mem=4G", "export OMP_NUM_THREADS=1", line)
			out := u.begin("search run --job md --framework pytorch --algorithm bert --efficiency 70% --trial-time 60s --nodes 1 --yes -- sbatch md.sh").ends(0)
			match := regexp.MustCompile(`([\d.]+) seconds per step`).FindStringSubmatch(out)
			if match == nil {
				t.Fatalf("no speed is stated:\n%s", out)
			}
			if seconds, _ := strconv.ParseFloat(match[1], 64); seconds < 0.47 || seconds > 0.6 {
				t.Errorf("a step of 0.5 s is measured as %g s:\n%s", seconds, out)
			}
		})
	}
}
