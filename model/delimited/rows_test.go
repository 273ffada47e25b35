package delimited

import (
	"fmt"
	"strings"
	"testing"
)

func TestEach(t *testing.T) {
	for table, want := range map[string]string{
		"n,x,ids\n1,2.5,3 4\n":                  "1 2.5 [3 4] <nil>",
		"\ufeffids;other;x;n\r\n\r\n;a;0;7\r\n": "7 0 [] <nil>",
		"":                                      "the table is empty",
		"n,x\n1,2\n":                            "line 1: no column ids",
		"n,x,ids\n1,2\n":                        "line 2: 2 fields",
		"n,x,ids\n1.5,x,\n":                     `line 2: n: "1.5" is not an integer`,
		"n,x,ids\n1,1,\n1,NaN,\n":               `line 3: x: "NaN"`,
		"n,x,ids\n1,1,2 b\n":                    `line 2: ids: "2 b"`,
		"n,x,ids\n1\xa0000,1,\n":                "save the file as CSV UTF-8",
		"n,x,ids,note\n1,2,3,gr\xfcn\n":         "1 2 [3] <nil>",
	} {
		var got []any
		err := Each(strings.NewReader(table), []string{"n", "x", "ids"}, func(r *Row) error {
			got = append(got, r.Int("n"), r.Number("x"), r.Ints("ids"))
			return nil
		})
		if text := fmt.Sprintln(append(got, err)...); !strings.Contains(text, want) {
			t.Errorf("%q: got %s, want %s", table, text, want)
		}
	}
}
