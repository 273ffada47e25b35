package search

// Capabilities are what a [Method] supports beyond [Method.Evaluate]. The zero value is a method that
// must run as it was published: callers then state its own predictions and follow its own choices.
type Capabilities struct {
	// FirstRun is true if the method ranks all candidates before any run, by [Prediction.Acquisition].
	FirstRun bool
	// RuntimePrior is true if it uses a runtime model's prediction; see [Foresee].
	RuntimePrior bool
	// JobModel is true if a caller that models the job may state its own forecasts instead of the
	// method's, and apply its own rules after failed runs.
	JobModel bool
}

// CapabilitiesOf returns what a method declares with a method Capabilities, or else the zero value.
func CapabilitiesOf(m Method) Capabilities {
	if declaring, ok := m.(interface{ Capabilities() Capabilities }); ok {
		return declaring.Capabilities()
	}
	return Capabilities{}
}
