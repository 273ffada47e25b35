package gpu

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// fillerWord matches the words that tell no two models apart.
	fillerWord = lazyregexp.New(`^(nvidia|amd|tesla|geforce|radeon|instinct|gpu|sku|generation|blackwell|server|workstation|edition|ls|oam|gb|gib|hbm2e?|hbm3e)$`)
	memoryWord = lazyregexp.New(`^(\d{1,3})(g|gb|gib)?$`)
	// sxmWord includes the words by which the driver ("H100 80GB HBM3") and Google Cloud ("H100-MEGA") mark an H100 SXM.
	sxmWord = lazyregexp.New(`^(sxm\d?|hbm3|mega)$`)
)

// Parse returns the name of the model that a vendor, a cloud or a Slurm site spells in some way:
//
//	"NVIDIA A100-SXM4-80GB"  "a100-80"       a model
//	"tesla_a100"             "a100"          a chip, because the variant is unclear
//	"rtx6000"                "rtx6000"       unknown, because three generations have such a card
//	"a100_3g.20gb"           "a100-3g-20gb"  unknown, because a MIG slice has only a part of the model's speed
//
// [Lookup] is false for an unknown name, which still tells GPUs apart. The result is "" if the spelling has no letter
// or digit. Parsing a result again does not change it.
func Parse(spelling string) string {
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	words := strings.FieldsFunc(strings.ToLower(spelling), isSeparator)
	normalised := strings.Join(words, "-")
	if _, isName := Lookup(normalised); isName || normalised == "" {
		return normalised
	}

	d := describe(words)
	fitting := slices.DeleteFunc(slices.Clone(loadTable().byStem[d.stem]), func(v variant) bool { return !d.fits(v) })
	if len(fitting) == 0 {
		return normalised
	}
	// Memory alone does not identify a form: an H100 with 94 GB need not be an NVL.
	lacksForm := fitting[0].form != "" && d.form == ""
	if len(fitting) > 1 || lacksForm {
		return fitting[0].Chip
	}
	return fitting[0].Name
}

// description is what the words of a name state.
type description struct {
	// stem joins all other words, such as "rtx4070ti". One unknown word therefore makes the name unknown.
	stem string
	form string
	// memoryGiB has two figures for a MIG slice, of which the first is its number of compute units.
	memoryGiB []float64
}

func describe(words []string) (d description) {
	for _, word := range words {
		memory := memoryWord.FindStringSubmatch(word)
		followsModelNumber := strings.ContainsFunc(d.stem, unicode.IsDigit) // unlike the 250 of "MI 250"
		switch {
		case memory != nil && followsModelNumber:
			gib, _ := strconv.ParseFloat(memory[1], 64) // only digits
			d.memoryGiB = append(d.memoryGiB, gib)
		case word == "pcie" || word == "nvl":
			d.form = word
		case sxmWord.MatchString(word):
			if d.form == "" { // an H100 NVL has HBM3 too
				d.form = "sxm"
			}
		case !fillerWord.MatchString(word):
			d.stem += word
		}
	}
	return d
}

func (d description) fits(v variant) bool {
	hasOtherForm := d.form != "" && v.form != "" && d.form != v.form
	hasOtherMemory := slices.ContainsFunc(d.memoryGiB, func(gib float64) bool { return !slices.Contains(v.statedGiB, gib) })
	return !hasOtherForm && !hasOtherMemory
}

var sliceProfile = lazyregexp.New(`[1-7]g[.-]\d+gb`)

// IsSlice reports whether a name has the profile of a MIG slice, as a100_3g.20gb has, before or after [Parse].
func IsSlice(spelling string) bool { return sliceProfile.MatchString(spelling) }

// Contradicts reports whether a GPU cannot be of a listed model, because it is another chip or a slice. Any other
// unknown name may be a site's word for that model.
func Contradicts(spelling, listed string) bool {
	expected, isListed := Lookup(Parse(listed))
	own, isKnown := Lookup(Parse(spelling))
	isOtherChip := isKnown && own.Chip != expected.Chip
	return isListed && (isOtherChip || IsSlice(spelling))
}
