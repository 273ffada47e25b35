package community

// Records returns the number of records that the community's largest hub stores. Hubs of 0.13.0 and earlier state it
// only for their 512 most used topics.
func (c *Community) Records() (largest uint64) {
	for _, hub := range c.Hubs {
		var listed uint64
		for _, t := range hub.overview.GetTopics() {
			listed += uint64(t.GetRecords())
		}
		largest = max(largest, listed, hub.overview.GetTotalRecords())
	}
	return largest
}
