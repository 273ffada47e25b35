package community

import (
	"bytes"
	"strings"
	"testing"
	"unicode"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func encoded(t testing.TB, organisation, topic string, totals uint32) []byte {
	t.Helper()
	raw, err := proto.Marshal(&karasuv1.CommunityOverview{
		Organisations: []*karasuv1.CommunityOrganisation{{Name: organisation}}, TotalOrganisations: totals,
		Topics: []*karasuv1.CommunityTopic{{Name: topic}}, TotalTopics: totals,
	})
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestInvalidOverviewsAreRejected(t *testing.T) {
	const topic = "/karasu/1/aws-emr/spark/kmeans"
	if _, err := decodeOverview(encoded(t, "north", topic, 1)); err != nil {
		t.Fatal(err)
	}
	for name, raw := range map[string][]byte{
		"an escape sequence": encoded(t, "\x1b[2Jnorth", topic, 1),
		"no topic":           encoded(t, "north", "visit example.org", 1),
		"wrong totals":       encoded(t, "north", topic, 0),
		"no message":         {0xff},
	} {
		if _, err := decodeOverview(raw); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}

// FuzzOverview checks that whatever a hub says is printed as a few lines of plain text.
func FuzzOverview(f *testing.F) {
	f.Add(encoded(f, "north", "/karasu/1/aws-emr/spark/kmeans", 40))
	f.Fuzz(func(t *testing.T, raw []byte) {
		overview, err := decodeOverview(raw)
		if err != nil {
			return
		}
		const shownTopics = 10
		var w bytes.Buffer
		(&Community{Overview: overview}).Print(&w, []string{"/karasu/1/aws-ec2/spark/kmeans"}, shownTopics)
		text := w.String()
		control := strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && unicode.IsControl(r) })
		if control || strings.Count(text, "\n") > shownTopics+5 {
			t.Errorf("printed %q", text)
		}
	})
}
