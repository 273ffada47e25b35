package definition

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/platform"
)

const byteOrderMark = "\ufeff"

// value is a node of a JSON or YAML document. The zero value is an absent one.
type value struct {
	key, text string
	children  []value
	// offset is where text stands in the source, in bytes. It is 0 if text cannot be replaced
	// there, because it is escaped, folded or shared through an anchor.
	offset int
	// start is where the value's token begins, for messages.
	start int
}

func (v value) exists() bool { return v.text != "" || len(v.children) > 0 }

// canonical returns the same spelling for a key in camel case and in snake case.
func canonical(key string) string { return strings.ToLower(strings.ReplaceAll(key, "_", "")) }

// boolean reads a boolean as YAML 1.1 does, which Kubernetes and PyYAML follow.
func (v value) boolean() (on, ok bool) {
	switch strings.ToLower(strings.TrimSpace(v.text)) {
	case "true", "yes", "y", "on":
		return true, true
	case "false", "no", "n", "off":
		return false, true
	}
	return false, false
}

// get follows a path of keys, each in camel case or snake case.
func (v value) get(path ...string) value {
	for _, key := range path {
		key = canonical(key)
		i := slices.IndexFunc(v.children, func(c value) bool { return canonical(c.key) == key })
		if i < 0 {
			return value{key: path[len(path)-1]}
		}
		v = v.children[i]
	}
	return v
}

// find returns the values of a key at any depth.
func (v value) find(key string) (out []value) {
	if c := v.get(key); c.exists() {
		out = append(out, c)
	}
	for _, c := range v.children {
		out = append(out, c.find(key)...)
	}
	return out
}

// pathTo returns the keys and indexes that lead to the scalar at an offset.
func (v value) pathTo(offset int) (path string, found bool) {
	if v.offset > 0 && v.offset <= offset && offset < v.offset+len(v.text) {
		return "", true
	}
	for i, c := range v.children {
		rest, found := c.pathTo(offset)
		if found && c.key == "" {
			return fmt.Sprintf("[%d]%s", i, rest), true
		}
		if found {
			return "." + c.key + rest, true
		}
	}
	return "", false
}

// lineAt returns the number of the line that holds an offset.
func lineAt(source string, offset int) int { return 1 + strings.Count(source[:offset], "\n") }

// part returns the bytes from start to end of a string.
func (v value) part(start, end int) value {
	if v.text = v.text[start:end]; v.offset > 0 {
		v.offset += start
	}
	return v
}

func first(values ...value) value { return values[max(slices.IndexFunc(values, value.exists), 0)] }

// locate returns the offset of a scalar's text, given that of its token.
func locate(source string, start int, text string) int {
	for _, quote := range []string{"", `"`, "'"} {
		if strings.HasPrefix(source[start:], quote+text+quote) {
			return start + len(quote)
		}
	}
	return 0
}

var errorLine = lazyregexp.New(`line \d+`)

// parse reads the documents of a source, of which there is at least one. Its errors do not repeat
// the parsers', which quote the source.
func parse(source string) ([]value, error) {
	body := strings.TrimPrefix(source, byteOrderMark)
	if strings.HasPrefix(strings.TrimSpace(body), "{") {
		d := jsontext.NewDecoder(strings.NewReader(strings.Repeat(" ", len(source)-len(body))+body), jsontext.AllowDuplicateNames(true))
		v, err := readJSON(d, source)
		if end := d.InputOffset(); err != nil || strings.TrimSpace(source[end:]) != "" {
			return nil, fmt.Errorf("has invalid JSON near line %d", lineAt(source, int(end)))
		}
		return []value{v}, nil
	}
	var roots []*yaml.Node
	for d := yaml.NewDecoder(strings.NewReader(body)); ; {
		var doc yaml.Node
		if err := d.Decode(&doc); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fmt.Errorf("has invalid YAML near %s", cmp.Or(errorLine.FindString(err.Error()), "its start"))
		}
		if root := doc.Content[0]; root.Tag != "!!null" { // templates leave empty documents behind
			roots = append(roots, root)
		}
	}
	if len(roots) == 0 || slices.ContainsFunc(roots, func(n *yaml.Node) bool { return n.Kind != yaml.MappingNode }) {
		return nil, errors.New("must be a JSON or YAML object")
	}
	r := yamlReader{source: source, offsets: [][]int{nil}}
	for i, c := range body {
		last := len(r.offsets) - 1
		r.offsets[last] = append(r.offsets[last], i+len(source)-len(body))
		if strings.ContainsRune("\n\r\u0085\u2028\u2029", c) && !strings.HasPrefix(body[i:], "\r\n") {
			r.offsets = append(r.offsets, nil)
		}
	}
	documents := make([]value, len(roots))
	for i, root := range roots {
		documents[i] = r.read(root, false)
	}
	return documents, r.err
}

func readJSON(d *jsontext.Decoder, source string) (v value, err error) {
	start := len(source) - len(strings.TrimLeft(source[d.InputOffset():], " \t\r\n:,"))
	v.start = start
	token, err := d.ReadToken()
	kind := token.Kind()
	if err != nil || kind == 'n' {
		return v, err
	}
	if kind != '{' && kind != '[' {
		return value{text: token.String(), offset: locate(source, start, token.String()), start: start}, nil
	}
	for d.PeekKind() != '}' && d.PeekKind() != ']' {
		var key, child value
		if kind == '{' {
			if key, err = readJSON(d, source); err != nil {
				return v, err
			}
		}
		if child, err = readJSON(d, source); err != nil {
			return v, err
		}
		child.key = key.text
		v.children = append(v.children, child)
	}
	_, err = d.ReadToken()
	return v, err
}

// maxYAMLNodes bounds the expansion of aliases.
const maxYAMLNodes = 50_000

type yamlReader struct {
	source string
	// offsets are those of the characters, by line and column.
	offsets      [][]int
	nodes, bytes int
	err          error
}

func (r *yamlReader) read(n *yaml.Node, shared bool) (v value) {
	n = cmp.Or(n.Alias, n)
	if r.nodes, r.bytes = r.nodes+1, r.bytes+len(n.Value); r.nodes > maxYAMLNodes || r.bytes > platform.MaxDefinitionBytes {
		r.err = fmt.Errorf("expands to more than %d values or 1 MiB", maxYAMLNodes)
		return v
	}
	shared = shared || n.Anchor != ""
	located := n.Line <= len(r.offsets) && n.Column <= len(r.offsets[n.Line-1])
	if located {
		v.start = r.offsets[n.Line-1][n.Column-1]
	}
	if n.Value != "" && n.Tag != "!!null" {
		if v.text = n.Value; !shared && located {
			v.offset = locate(r.source, v.start, n.Value)
		}
	}
	var merged []value
	seen := map[string]bool{}
	for i := 0; i < len(n.Content) && r.err == nil; i++ {
		key := ""
		if n.Kind == yaml.MappingNode {
			key = n.Content[i].Value
			seen[key], r.bytes = true, r.bytes+len(key)
			i++
		}
		child := r.read(n.Content[i], shared)
		switch child.key = key; {
		case key != "<<":
			v.children = append(v.children, child)
		case n.Content[i].Kind == yaml.SequenceNode:
			for _, c := range child.children {
				merged = append(merged, c.children...)
			}
		default:
			merged = append(merged, child.children...)
		}
	}
	for _, c := range merged { // a mapping's own keys override merged ones
		if r.err == nil && !seen[c.key] {
			seen[c.key] = true
			v.children = append(v.children, c)
		}
	}
	return v
}
