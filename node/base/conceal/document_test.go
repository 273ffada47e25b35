package conceal

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
)

const details = `{"Command":["etl","--key","MARK"],"Cost":0.1234567890123456789,
"Ending":{"Kind":"unmeasured","Note":"holds MARK","Slurm":{"OutputFile":"MARK.out","Nodes":2}},
"Short":{"Speed":{"File":"MARK.log","Found":{"Name":"step n","Line":"step 4 MARK"}}}}`

func TestDocumentLosesOnlyTheJobsText(t *testing.T) {
	want := `{"Command":["` + Command([]string{"etl", "--key", "MARK"})[0] + `"],"Cost":0.1234567890123456789,` +
		`"Ending":{"Kind":"unmeasured","Slurm":{"Nodes":2}},"Short":{"Speed":{"Found":{"Name":"step n"}}}}`
	if got := string(Document([]byte(details))); got != want {
		t.Errorf("got %s", got)
	}
}

func FuzzDocument(f *testing.F) {
	for _, seed := range []string{details, "null", `{"Command":[1],"Ending":3}`, "--token=\xff", "a\xff\xfe"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if once := Document(data); !bytes.Equal(Document(once), once) {
			t.Errorf("concealing %s again changes it", once)
		}
		measured := struct{ Command []string }{[]string{"etl", string(data)}}
		want := Command(measured.Command)
		stored, _ := json.Marshal(measured)
		if err := json.Unmarshal(Document(stored), &measured); err != nil || !slices.Equal(measured.Command, want) {
			t.Errorf("the daemon's hash is %v, and the command's %v: %v", measured.Command, want, err)
		}
	})
}
