package handover

// SecondsIfSlower returns the limit of a job without a curve, for a run that is expected to take some seconds,
// which is slowdown times as long as on the size for which the limit was chosen.
func (l Limit) SecondsIfSlower(seconds, slowdown float64) float64 {
	const slower, own = 1, 2
	l.OwnSize, l.Curve, l.IsWholeRun = own, Curve{{slower, seconds}, {own, seconds / slowdown}}, true
	return l.SecondsOn(slower)
}
