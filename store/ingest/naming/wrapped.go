package naming

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Spark properties that karasu run sets, so that a log belongs to the same job and run
// however it is imported. Unless a rule gives it the same name, the job needs approval
// like an automatically named one.
const (
	PropertyJob            = "spark.karasu.job"
	PropertyRun            = "spark.karasu.run"
	PropertyInfrastructure = "spark.karasu.infrastructure"
	PropertyAlgorithm      = "spark.karasu.algorithm"
)

// trialID matches the run IDs that karasu search run gives its trials: a time in microseconds and a random
// text. Those of karasu run have no time.
var trialID = lazyregexp.New(`^\d{16}-[A-Z2-7]{26}$`)

// IsTrial reports whether karasu search run launched an application.
func IsTrial(e *model.Execution) bool { return trialID.MatchString(e.Properties[PropertyRun]) }

func wrappedJob(e model.Execution) string { return model.NormalizeName(e.Properties[PropertyJob]) }
