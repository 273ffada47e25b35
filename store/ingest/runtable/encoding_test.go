package runtable_test

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func encoded(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	text, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestLegacyCodePagesAreRefusedWhereTheyAreUsed(t *testing.T) {
	const header = "job,nodes,runtime_s\n"
	const byState = "[[rows]]\nwhen = ['state = überschritten']\noutcome = 'timeout'\n[[rows]]\nwhen = []\noutcome = 'ok'\n"
	for _, c := range []struct {
		name     string
		codePage encoding.Encoding
		table    string
		options  runtable.Options
	}{
		{name: "Polish job", codePage: charmap.Windows1250, table: header + "sprzedaż,2,900\nsprzedaż,4,500\n"},
		{name: "Turkish job", codePage: charmap.Windows1254, table: header + "satış,2,900\n"},
		{name: "job from a Mac", codePage: charmap.Macintosh, table: header + "Umsätze,2,900\n"},
		{name: "job from DOS", codePage: charmap.CodePage850, table: header + "Umsätze,2,900\n"},
		{name: "German job", codePage: charmap.Windows1252, table: header + "Umsätze,2,900\n"},
		{name: "Russian job", codePage: charmap.Windows1251, table: header + "продажи,2,900\n"},
		{name: "header", codePage: charmap.Windows1252, table: "nodes,runtime_s,Größe\n2,900,1\n"},
		{name: "header of fixed width", codePage: charmap.Windows1252, table: "nodes runtime_s Größe\n----- --------- -----\n    2       900     1\n"},
		{name: "argument", codePage: charmap.Windows1252, table: "nodes,runtime_s,arg.city\n2,900,Köln\n"},
		{name: "number", codePage: charmap.Windows1252, table: header + "etl,2,1\u00a0900\n"},
		{name: "column of units", codePage: charmap.Windows1252, table: "nodes,time,unit\n2,900000,µs\n", options: runtable.Options{Guess: true}},
		{name: "row of units", codePage: charmap.Windows1252, table: "nodes,runtime\n,µs\n2,8000000\n"},
		{name: "series that differ in an accent", codePage: charmap.Windows1252, options: runtable.Options{Guess: true},
			table: "mesh,p,time_sec\nflügel,1,800\nflügel,2,410\nflügel,4,215\nflögel,1,1560\nflögel,2,810\nflögel,4,435\n"},
		{name: "times beside other times", codePage: charmap.Windows1252, options: runtable.Options{Guess: true},
			table: "p;wall_s;setup_s\n1;12\u00a0600;30\n2;6\u00a0400;20\n4;3\u00a0300;12\n8;1\u00a0700;9\n"},
		{name: "units in the cells", codePage: charmap.Windows1252, options: runtable.Options{Guess: true},
			table: "threads,elapsed,init_time\n1,8000 µs,30 ms\n2,4100 µs,20 ms\n4,2200 µs,12 ms\n8,1300 µs,9 ms\n"},
		{name: "condition", codePage: charmap.Windows1252, table: "nodes,runtime_s,state\n2,900,überschritten\n", options: runtable.Options{Mapping: mapping(t, byState)}},
		{name: "JSON", codePage: charmap.Windows1252, table: `{"job":"Umsätze","nodes":2,"runtime_s":900}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			runs, messages := outline(t, runtable.New(strings.NewReader(encoded(t, c.codePage, c.table)), withDefaults(c.options)))
			text := strings.Join(messages, "\n")
			if advises := strings.Contains(text, "; save ") || strings.Contains(text, ": save "); len(runs) > 0 || !advises || !strings.Contains(text, "UTF-8") {
				t.Errorf("got the runs %q and the messages %q, want only the advice to save it as UTF-8", runs, messages)
			}
		})
	}
}

func TestUnusedCellsMayHaveAnyEncoding(t *testing.T) {
	table := encoded(t, charmap.Windows1252, "nodes,runtime_s,comment\n2,900,größer\n4,500,später\n")
	runs, messages := outline(t, runtable.New(strings.NewReader(table), withDefaults(runtable.Options{Guess: true, CheckEqualWork: true})))
	if got := strings.Join(runs, "|"); got != "2x 900s ok|4x 500s ok" {
		t.Errorf("got %q and %q", got, messages)
	}
}

func TestEveryLayoutIsReadInEveryUnicodeEncoding(t *testing.T) {
	layouts := map[string]string{
		"commas":      "job,nodes,runtime_s\r\nfür,2,900\r\nfür,4,500\r\n",
		"spaces":      "job nodes runtime_s\r\nfür 2 900\r\nfür 4 500\r\n",
		"fixed width": "nodes runtime_s job\r\n----- --------- ------\r\n    2       900 für\r\n    4       500 für\r\n",
		"box":         "│ job │ nodes │ runtime_s │\n├─────┼───────┼───────────┤\n│ für │ 2     │ 900       │\n│ für │ 4     │ 500       │\n",
		"JSON":        `{"job":"für","nodes":2,"runtime_s":900}` + "\n" + `{"job":"für","nodes":4,"runtime_s":500}`,
	}
	encodings := map[string]encoding.Encoding{
		"UTF-8": unicode.UTF8, "UTF-8 with a mark": unicode.UTF8BOM,
		"UTF-16LE": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	}
	for layout, table := range layouts {
		for name, e := range encodings {
			plain := encoded(t, e, table)
			for _, file := range []string{plain, gzipOf(t, plain)} {
				runs, messages := outline(t, runtable.New(strings.NewReader(file), withDefaults(runtable.Options{Guess: true})))
				if got := strings.Join(runs, "|"); got != "a/für 2x 900s ok|a/für 4x 500s ok" {
					t.Errorf("%s in %s: got %q and %q", layout, name, got, messages)
				}
			}
		}
	}
}

func gzipOf(t *testing.T, text string) string {
	t.Helper()
	var file bytes.Buffer
	w := gzip.NewWriter(&file)
	if _, err := w.Write([]byte(text)); err != nil || w.Close() != nil {
		t.Fatal("cannot compress", err)
	}
	return file.String()
}
