package conceal

import (
	"bytes"
	"encoding/json"
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type object = map[string]any

// Document returns a measured command, or the details of a trial, without the job's own text. If there is
// none, or the document is no JSON object, it returns the same bytes.
func Document(document []byte) []byte {
	var root object
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	if decoder.Decode(&root) != nil {
		return document
	}
	ending, speed := child(root, "Ending"), child(child(root, "Short"), "Speed")
	changes := []bool{
		hashCommand(root),
		drop(child(ending, "Slurm"), "OutputFile"),
		drop(child(ending, "Slurm"), "ErrorFile"),
		drop(speed, "File"),
		drop(child(speed, "Found"), "Line"),
	}
	// Only this kind of ending can quote the job, namely what it wrote in place of its runtime.
	if ending["Kind"] == "unmeasured" {
		changes = append(changes, drop(ending, "Note"))
	}
	if !slices.Contains(changes, true) {
		return document
	}
	concealed, _ := json.Marshal(root) // it was decoded from JSON
	return concealed
}

// Logbook applies [Document] to all of a logbook, and reports whether that has changed it.
func Logbook(logbook *karasuv1.Logbook) (hadText bool) {
	replace := func(document *[]byte) {
		concealed := Document(*document)
		hadText = hadText || !bytes.Equal(concealed, *document)
		*document = concealed
	}
	if setup := logbook.GetSetup(); setup != nil {
		replace(&setup.MeasuredCommand)
	}
	for _, trial := range logbook.GetTrials() {
		replace(&trial.Details)
	}
	return hadText
}

func child(parent object, key string) object {
	found, _ := parent[key].(object)
	return found
}

func drop(from object, key string) (hadText bool) {
	text, _ := from[key].(string)
	delete(from, key)
	return text != ""
}

func hashCommand(root object) (hadText bool) {
	values, _ := root["Command"].([]any)
	words := make([]string, len(values))
	for i, value := range values {
		words[i], _ = value.(string)
	}
	if len(words) == 0 || IsHash(words) {
		return false
	}
	root["Command"] = Command(words)
	return true
}
