package runtable

import (
	"cmp"
	"fmt"
	"html"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// The number of a run's GPUs is in the cell of their model or in a column of counts. [gpuColumn.gpusIn]
// reads the first, and [countColumnOf] finds the second. One GPU is assumed only if no column can be a count.

// runGPUs are the GPUs that a row names.
type runGPUs struct {
	// count is 0 if the cell has none.
	count int
	// name is the model as the table spells it, or "". Several models are joined by "+".
	name string
}

// gpusIn returns the GPUs of a row.
func (c *gpuColumn) gpusIn(record []string) runGPUs {
	if c.llamaBench != nil {
		return c.llamaBench.gpusIn(record)
	}
	gpus := parseGPUs(plainName(value(record, c.at)))
	if countsSockets := !c.isMachineType && !namesSomeGPU(gpus.name); countsSockets {
		gpus.count = 0
	}
	return gpus
}

var (
	countBefore = lazyregexp.New(`^([1-9]\d{0,3})( ?[xX×*] ?| )(\S.*)$`)
	countAfter  = lazyregexp.New(`^(.*?[^ (])(?:(?: \(?|\(|\b)[xX] ?| ?\(?[×*:] ?| \()([1-9]\d{0,2})\)?$|^(.*\d)[xX]([1-9]\d?)$|^(.*[^ ]) \(?([1-9]\d?) ?(?:[xX×]|GPUs?)\)?$`)
	countInWord = lazyregexp.New(`(?i)^(single|dual|triple|quad)[ -](.+)$`)
	// driversMemory is how nvidia-smi ends a name.
	driversMemory = lazyregexp.New(`(?i) *\(\d+ MiB\)$`)
	// deviceName matches an index such as cuda:1, and slotLanes the width of a slot. Their numbers are no counts.
	deviceName    = lazyregexp.New(`(?i)^(cuda|gpu|xpu|mps|cpu)[: ]?\d+$`)
	slotLanes     = lazyregexp.New(`(?i)pcie.* x16\)?$`)
	listSeparator = lazyregexp.New(` *[,/+;] *`)
)

var (
	markdownLink = lazyregexp.New(`\[([^\]]*)\]\([^ )]*\)`)
	// separatingMarkup matches line breaks, and footnotes with their numbers.
	separatingMarkup = lazyregexp.New(`(?i)<br ?/?>|<sup>.*?</sup>|\[\^\w+\]`)
	inlineMarkup     = lazyregexp.New("</?[a-zA-Z][^<>]*>|\\*\\*|`")
)

// withoutMarkup returns the text of a cell that was copied from Markdown or HTML. An asterisk inside it is a times sign.
func withoutMarkup(cell string) string {
	if !strings.ContainsAny(cell, "*_`[<&") {
		return cell
	}
	cell = markdownLink.ReplaceAllString(cell, "$1")
	cell = separatingMarkup.ReplaceAllString(cell, " ")
	cell = html.UnescapeString(inlineMarkup.ReplaceAllString(cell, ""))
	return strings.Trim(strings.Join(strings.Fields(cell), " "), "*_ ")
}

// parseGPUs reads cells such as "RTX 4090", "2x RTX 4090", "A100:4", "H100 (x8)" and "Tesla T4, Tesla T4".
func parseGPUs(cell string) runGPUs {
	cell = strings.TrimSpace(driversMemory.ReplaceAllString(withoutMarkup(cell), ""))
	if list := listSeparator.Split(cell, -1); len(list) > 1 && gpu.IsKnown(list[0]) && !slices.ContainsFunc(list, func(name string) bool { return name != list[0] }) {
		return runGPUs{len(list), list[0]}
	}
	if deviceName.MatchString(cell) || slotLanes.MatchString(cell) || gpu.IsKnown(cell) && !strings.ContainsAny(cell, ":*×") {
		return runGPUs{name: cell}
	}
	counted := func(count, name string) runGPUs {
		n, _ := strconv.Atoi(count) // only digits
		return runGPUs{n, strings.TrimPrefix(name, "gpu:")}
	}
	// The X of "7900 XTX" and "Acme X2" belongs to the name.
	if m := countBefore.FindStringSubmatch(cell); m != nil {
		isSetOff := m[2] != " " && (strings.HasSuffix(m[2], " ") || !strings.HasPrefix(m[2], " "))
		if gpu.IsKnown(m[3]) || isSetOff && len(m[1]) <= 2 {
			return counted(m[1], m[3])
		}
	}
	if m := countAfter.FindStringSubmatch(cell); m != nil {
		if name := cmp.Or(m[1], m[3], m[5]); gpu.IsKnown(name) || digits.MatchString(name) {
			return counted(cmp.Or(m[2], m[4], m[6]), name)
		}
	}
	if m := countInWord.FindStringSubmatch(cell); m != nil {
		return runGPUs{1 + slices.Index([]string{"single", "dual", "triple", "quad"}, lower(m[1])), m[2]}
	}
	return runGPUs{name: cell}
}

const reasonSeveralModels = "a run on several models of GPU at once, which no size describes"

var (
	modelSeparator = lazyregexp.New(`(?i)[,/+;&]| and `)
	// namesBrand recognises a card that has no specification.
	namesBrand = lazyregexp.New(`(?i)rtx|gtx|geforce|quadro|tesla|radeon`)
	// sharedDeviceName is that of one card, because AMD's driver does not tell the two apart.
	sharedDeviceName = lazyregexp.New(`(?i)MI250X ?/ ?MI250`)
)

// mixesModels reports whether the machine of a row is a set of different cards, such as "RTX 3090 + RTX 4090".
// The catalog may have a machine type of that name.
func (p *plan) mixesModels(record []string) bool {
	c := p.gpus
	if c == nil || !c.isMachineType || c.isOwnType(p.infrastructureOf(record), record) {
		return false
	}
	gpus := c.gpusIn(record)
	if c.llamaBench != nil {
		return gpus.count > 1 && strings.Contains(gpus.name, "+")
	}
	models := 0
	for _, part := range modelSeparator.Split(gpus.name, -1) {
		if gpu.IsKnown(parseGPUs(part).name) || namesBrand.MatchString(part) && digits.MatchString(part) {
			models++
		}
	}
	return models > 1 && !sharedDeviceName.MatchString(gpus.name)
}

// modelIn returns the model in a cell, without its count.
func modelIn(cell string) string { return gpu.Parse(parseGPUs(cell).name) }

func hasCount(cell string) bool { return parseGPUs(cell).count > 0 }

// sizeWithGPUs returns the size of a row whose GPUs are its machines. stated is that of its column, or else of all rows.
func (p *plan) sizeWithGPUs(record []string, stated string) string {
	gpus := p.gpus.gpusIn(record)
	_, hasColumn := p.at["nodes"]
	switch {
	case p.gpus.countsRuns && gpus.count > 0:
		return strconv.Itoa(gpus.count)
	case !p.gpus.isMachineType || !hasColumn:
	case stated == "" && gpus.count > 0:
		return strconv.Itoa(gpus.count)
	case namesCPU.MatchString(gpus.name) && (stated == "0" || stated == ""):
		return "1"
	}
	return stated
}

// checkCountOfGPUs rejects a row whose model has another count than its size. A size of several nodes may have that count on each.
func (p *plan) checkCountOfGPUs(record []string) error {
	if p.gpus == nil || !p.gpus.isMachineType || p.gpus.isOwnType(p.infrastructureOf(record), record) {
		return nil
	}
	inCell := p.gpus.gpusIn(record).count
	size, err := p.count(plainName(p.get(record, "nodes")))
	if err != nil || inCell == 0 || inCell == size || len(p.sizeFactors) > 1 {
		return nil //nolint:nilerr // the size reports its own error
	}
	if node := p.gpus.nodeSize(p.infrastructureOf(record), p.get(record, "machine_type")); p.counted == nil && node.GPUs == float64(inCell) {
		return nil
	}
	return fmt.Errorf("is %d, but %q counts %d GPUs; state their total in one place", size, model.Clip(value(record, p.gpus.at)), inCell)
}

// guessGPUCount decides the size of a table with a column of models. It is false if another count varies, such as the nodes.
// columns are those that may be the size.
func (t *Table) guessGPUCount(named *plan, columns []guess.Column, models guess.Column, times []float64) (isDecided bool, _ error) {
	sure := slices.DeleteFunc(besideGPUModels(columns, models), func(c guess.Column) bool {
		count, isCount := heading.SizeOf(c.Name)
		return !isCount || count.Qualified && count.Unit == heading.GPUs || heading.CountsParallelism(c.Name)
	})
	switch size, err := guess.SizeOf(sure, times); {
	case err == nil:
		t.opts.Reading, t.account.Unconfirmed = t.opts.Reading.withSize(size), true
		return true, nil
	case named.provides("nodes"):
		return false, nil
	}
	// A column such as "gpus" is the size even if a cell is no whole number. That row then says what is wrong.
	sure = slices.DeleteFunc(sure, func(c guess.Column) bool { return heading.CountOf(c.Name) != heading.GPUs })
	if len(sure) > 1 {
		return false, nil
	}
	if len(sure) == 0 && slices.ContainsFunc(models.Cells, hasCount) {
		t.defaultToOneNode() // for the cells without a count
		return true, nil
	}
	name, err := countColumnOf(sure, columns, "gpus", "one GPU")
	switch {
	case err != nil:
		return false, err
	case name == "":
		t.defaultToOneNode()
		hasOwnMachineTypes := named.provides("machine_type") && !named.reads(named.raw[lower(models.Name)], "machine_type")
		t.account.AssumesOneGPU, t.account.AssumesOneNode = !hasOwnMachineTypes, hasOwnMachineTypes
	default:
		t.opts.Reading.Size, t.opts.Reading.SizeUnit = name, "gpus"
	}
	t.account.Unconfirmed = true
	return true, nil
}

// countColumnOf returns the column that counts the compared machines, or "" if none can. If the names leave that
// open, its error asks. sure has the column that is known to be the count, if any.
func countColumnOf(sure, columns []guess.Column, unit, one string) (string, error) {
	if len(sure) > 0 {
		return sure[0].Name, nil
	}
	var names []string
	for _, c := range columns {
		if c.MayCountMachines() {
			names = append(names, c.Name)
		}
	}
	switch {
	case len(names) == 0:
		return "", nil
	case len(names) == 1 && unit == "gpus" && heading.CountsParallelism(names[0]):
		return names[0], nil
	}
	product := ""
	if len(names) > 1 {
		product = fmt.Sprintf(", --size %s if it is their product", shellQuoted(strings.Join(names, "*")+"="+unit))
	}
	return "", fmt.Errorf("%w: the size may be in %s; add --size %s if that is the size%s, or --nodes 1 if each run had %s",
		ErrHeader, quotedNames(names), shellQuoted(names[0]+"="+unit), product, one)
}
