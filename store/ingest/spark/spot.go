package spark

import (
	"path"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// labelWord matches the words of a label, such as those of spark-spot, ON_DEMAND and Ec2Spot.
	labelWord = lazyregexp.New(`[A-Z]?[a-z]+|[A-Z]+`)
	spotWord  = lazyregexp.New(`^(?:spot|preemptible)(?:pool|node|instance|vm|worker)?s?$`)
	// denial matches the words with which a label that mentions spot capacity may mean other capacity.
	denial = lazyregexp.New(`^(?:no|non|not|without|disabled|false|off|demand|ondemand)$`)
)

// onSpot reports whether settings place the executors on spot capacity.
func onSpot(settings map[string]string) bool {
	const allPods, executorPods = "spark.kubernetes.node.selector.", "spark.kubernetes.executor.node.selector."
	for name, value := range settings {
		key, selects := strings.CutPrefix(name, executorPods)
		if !selects {
			key, selects = strings.CutPrefix(name, allPods)
			selects = selects && settings[executorPods+key] == ""
		}
		if selects && selectsSpot(key, value) {
			return true
		}
	}
	return namesSpot(settings[usageTags+"clusterAvailability"])
}

// selectsSpot reports whether a node selector is like capacity-type=spot or gke-spot=true.
func selectsSpot(key, value string) bool {
	affirmed := slices.Contains([]string{"true", "yes", "1", "enabled"}, strings.ToLower(value))
	return namesSpot(value) || affirmed && namesSpot(path.Base(key))
}

func namesSpot(label string) (spot bool) {
	for _, word := range labelWord.FindAllString(clip(label, 256), -1) {
		word = strings.ToLower(word)
		if denial.MatchString(word) {
			return false
		}
		spot = spot || spotWord.MatchString(word)
	}
	return spot
}
