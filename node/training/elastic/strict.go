package elastic

import (
	"bytes"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

// sizes are the fields that hold bytes, and also accept a string such as "8GiB".
var sizes = []string{"memory", "memory_limit", "max_pod_memory"}

const byteOrderMark = "\xef\xbb\xbf"

// strictJSON rejects unknown, duplicate and wrongly capitalised fields, which would otherwise
// count as missing. It accepts sizes with units, and integers written as 5e6.
var strictJSON = json.JoinOptions(json.RejectUnknownMembers(true), jsontext.AllowInvalidUTF8(true), jsonv1.MergeWithLegacySemantics(true),
	json.WithUnmarshalers(json.JoinUnmarshalers(
		json.UnmarshalFunc(decodeInteger[int]), json.UnmarshalFunc(decodeInteger[int64]), json.UnmarshalFunc(decodeTime), json.UnmarshalFromFunc(decodeSize))))

// decodeStrict reads one JSON object. Errors are one line and wrap elastic.ErrInvalid.
func decodeStrict(raw []byte, into any) error {
	if bytes.HasPrefix(raw, []byte(byteOrderMark)) {
		return fmt.Errorf("it begins with a byte order mark; save it without: %w", elastic.ErrInvalid)
	}
	if err := json.Unmarshal(raw, into, strictJSON); err != nil {
		return fmt.Errorf("%s: %w", jsonProblem(err), elastic.ErrInvalid)
	}
	return nil
}

// decodeJob reads an object that holds a job. Where it says that a worker has 0 GPUs, that is
// none; where it says nothing, nobody knows.
func decodeJob(raw []byte, into any, j *elastic.Job) error {
	const unsaid = math.MinInt
	gpus := &j.Current.Workers.Pod.GPU
	*gpus = unsaid
	err := decodeStrict(raw, into)
	switch *gpus {
	case unsaid:
		*gpus = 0
	case 0:
		j.NoGPU = true
	}
	return err
}

// valueError says what a field's value must be.
type valueError struct{ want, got string }

func (e valueError) Error() string { return "must be " + e.want + ": " + model.Clip(e.got) }

// jsonProblem describes a decoding error without Go type names.
func jsonProblem(err error) string {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return "the JSON object is truncated"
	}
	if e, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		if errors.Is(err, jsontext.ErrDuplicateName) {
			return fmt.Sprintf("duplicate field %q", model.Clip(e.JSONPointer.LastToken()))
		}
		return fmt.Sprint(e.Err)
	}
	e, ok := errors.AsType[*json.SemanticError](err)
	if !ok {
		return err.Error()
	}
	field := model.Clip(strings.Join(slices.Collect(e.JSONPointer.Tokens()), "."))
	kind := map[jsontext.Kind]string{'"': "string", '0': "number", '{': "object", '[': "array", 't': "boolean", 'f': "boolean"}[e.JSONKind]
	switch {
	case errors.Is(err, json.ErrUnknownName):
		return fmt.Sprintf("unknown field %q", model.Clip(e.JSONPointer.LastToken()))
	case field == "":
		return "want a JSON object, not a JSON " + kind
	case e.Err != nil:
		return field + " " + e.Err.Error()
	}
	return field + " cannot be a JSON " + kind
}

func decodeInteger[T int | int64](raw []byte, into *T) error {
	if n, err := strconv.ParseInt(string(raw), 10, 64); err == nil {
		*into = T(n)
	} else if v, err := strconv.ParseFloat(string(raw), 64); err == nil && v == math.Trunc(v) && math.Abs(v) <= 1<<53 {
		*into = T(v)
	} else if string(raw) != "null" {
		return valueError{"a 64-bit integer", string(raw)}
	}
	return nil
}

func decodeTime(raw []byte, into *time.Time) error {
	if json.Unmarshal(raw, into, jsonv1.ParseTimeWithLooseRFC3339(true)) != nil {
		return valueError{`such as "2026-03-01T12:00:00Z"`, string(raw)}
	}
	return nil
}

func decodeSize(d *jsontext.Decoder, into *float64) error {
	if d.PeekKind() != '"' || !slices.Contains(sizes, d.StackPointer().LastToken()) {
		return errors.ErrUnsupported // decode it as a plain number
	}
	token, err := d.ReadToken()
	if err != nil {
		return err
	}
	v, err := units.ParseBytes(strings.TrimSpace(token.String()))
	if err != nil {
		return valueError{`bytes, or a size such as "8GiB"`, strconv.Quote(token.String())}
	}
	*into = float64(v)
	return nil
}
