package batch

import (
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// sizeIndex has the sizes and the variables of a job's shell scripts. It is built once, since
// a generated script may launch its program thousands of times.
type sizeIndex struct {
	uses []sizeUse
	// definitions lead from a variable to the number that is its only value, as in GPUS=4 or GPUS=${GPUS:-4}.
	definitions map[string]edit
	// hasOtherUse has the variables that are read anywhere but in a [sizeOption] or in their own default.
	hasOtherUse map[string]bool
}

// sizeUse is the number or the variable that follows an option.
type sizeUse struct {
	edit
	option sizeOption
}

var (
	// definesNumber has the variable, the one whose default the number is, and the number.
	definesNumber  = lazyregexp.New(`\b(\w+)="?(?:\$\{(\w+):-)?(\d+)\}?"?(?:[\s;]|$)`)
	readsVariables = lazyregexp.New(`\$\w+|\$\{\w+\}|\(\(.*`)
	variableName   = lazyregexp.New(`\w+`)
)

func (j *Job) indexSizes() sizeIndex {
	index := sizeIndex{definitions: map[string]edit{}, hasOtherUse: map[string]bool{}}
	for _, f := range j.files {
		if f.isShell {
			index.addUses(f)
			index.addDefinitions(f, j.assigned)
		}
	}
	return index
}

func (x *sizeIndex) addUses(f *file) {
	rest := []byte(f.commands)
	for _, o := range sizeOptions {
		for _, at := range o.pattern.FindAllStringSubmatchIndex(f.commands, -1) {
			x.uses = append(x.uses, sizeUse{edit{file: f, start: at[2], end: at[3]}, o})
			clear(rest[at[2]:at[3]])
		}
	}
	for _, expression := range readsVariables.FindAll(rest, -1) {
		for _, name := range variableName.FindAll(expression, -1) {
			x.hasOtherUse[string(name)] = true
		}
	}
}

func (x *sizeIndex) addDefinitions(f *file, assigned map[string][]string) {
	for _, at := range definesNumber.FindAllStringSubmatchIndex(f.commands, -1) {
		name := f.commands[at[2]:at[3]]
		if followsOther := at[4] >= 0 && f.commands[at[4]:at[5]] != name; followsOther {
			continue
		}
		if _, isKnown := x.definitions[name]; !isKnown && len(assigned[name]) == 1 {
			x.definitions[name] = edit{file: f, start: at[6], end: at[7]}
		}
	}
}
