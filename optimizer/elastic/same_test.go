package elastic

import (
	"reflect"
	"testing"
	"time"
)

// TestSame: a state differs where anything differs that is not settled at the start.
func TestSame(t *testing.T) {
	follows := map[string]bool{
		// At the start, or counted by Reports and Number.
		"Job": true, "Prior": true, "History": true, "Communication": true, "Cap": true, "Last": true, "Ran": true, "Decisions": true, "LastDecision": true, "Chosen": true,
		"Past": true, "FittedBatch": true, "Price": true, "SpentUSD": true,
	}
	full := func() JobState {
		return JobState{
			Speeds: []Speed{{}}, Hot: []HotPod{{}}, Slow: []Suspect{{}}, Tried: []Tried{{}}, Events: []Event{{}},
			Relative: []Speed{{}}, Pauses: []Pause{{}}, PastPauses: []Pause{{}}, Plan: Plan{Replace: []string{""}},
		}
	}
	before := full()
	if again := before.clone(); !again.Same(&before) {
		t.Fatal("a copy differs")
	}
	kind := reflect.TypeFor[JobState]()
	for i := range kind.NumField() {
		name := kind.Field(i).Name
		if follows[name] {
			continue
		}
		changed := full()
		if !alter(reflect.ValueOf(&changed).Elem().Field(i)) {
			t.Fatalf("%s cannot be changed by this test", name)
		}
		if changed.Same(&before) {
			t.Errorf("%s makes no difference", name)
		}
	}
}

// alter changes the first thing in a value that it can.
func alter(v reflect.Value) bool {
	if at, ok := v.Addr().Interface().(*time.Time); ok {
		*at = at.Add(time.Second)
		return true
	}
	switch v.Kind() {
	case reflect.Int, reflect.Int64:
		v.SetInt(v.Int() + 1)
	case reflect.Float64:
		v.SetFloat(v.Float() + 1)
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.Slice:
		return v.Len() > 0 && alter(v.Index(0))
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() && alter(v.Field(i)) {
				return true
			}
		}
		return false
	default:
		return false
	}
	return true
}
