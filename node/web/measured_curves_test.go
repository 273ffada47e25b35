package web_test

import (
	"regexp"
	"testing"
)

func TestAProgramsPageNamesMeasuredCurves(t *testing.T) {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "aws-ec2/spark/kmeans", nodes: allNodes})
	curve := regexp.MustCompile(`<li>north: .*\d+ nodes? of \d+ cores.*\(sizes \d+ to \d+`)
	for _, query := range []string{"", "&input=20+GB", "&input=much"} {
		if _, body := login(t, d.Server).fetch(t, "topic?name=kmeans"+query, ""); !curve.MatchString(body) {
			t.Errorf("the page for %q lacks north's curve:\n%s", query, body)
		}
	}
}
