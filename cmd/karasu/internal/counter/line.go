package counter

import (
	"bytes"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// class is what a token is.
type class byte

const (
	word class = iota
	// whole numbers can be counters.
	whole
	// measure is any other number, such as 0.25, 1e-3 or 40%.
	measure
	// stamp is a date or a time.
	stamp
)

// token is a word or a number, with its offsets in a line.
type token struct {
	class      class
	start, end int
	// value is that of a whole number, and total the N of n/N or 0.
	value, total int64
}

// line is one of the output. Its buffers serve for the next one.
type line struct {
	// text is in lower case.
	text   []byte
	tokens []token
	// hasBar is true if it draws a progress bar as tqdm does.
	hasBar bool
}

// escapeSequence matches one that sets a colour or moves the cursor.
var escapeSequence = lazyregexp.New(`\x1b\[[0-9;?]*[A-Za-z]`)

func isDigit(b byte) bool  { return '0' <= b && b <= '9' }
func isLetter(b byte) bool { return 'a' <= b && b <= 'z' }

// at returns 0 outside the line.
func (l *line) at(i int) byte {
	if i < 0 || i >= len(l.text) {
		return 0
	}
	return l.text[i]
}

func (l *line) skip(i int, belongs func(byte) bool) int {
	for i < len(l.text) && belongs(l.text[i]) {
		i++
	}
	return i
}

func (l *line) skipSpaces(i int) int { return l.skip(i, func(b byte) bool { return b == ' ' }) }

// split replaces the line's content. Punctuation and spaces are dropped, since they change with the width of numbers.
func (l *line) split(text []byte) {
	l.text, l.tokens, l.hasBar = append(l.text[:0], text...), l.tokens[:0], false
	for i, b := range text {
		if 'A' <= b && b <= 'Z' {
			l.text[i] += 'a' - 'A'
		}
	}
	for i := 0; i < len(l.text); {
		switch b := l.text[i]; {
		case isLetter(b):
			t := token{class: word, start: i, end: l.skip(i, isLetter)}
			l.tokens, i = append(l.tokens, t), t.end
		case isDigit(b):
			t := l.number(i)
			l.tokens, i = append(l.tokens, t), t.end
		case b == '\x1b':
			i = l.skip(i, func(b byte) bool { return !isLetter(b) }) + 1
		case b == '|' && l.at(i-1) == '%': // without Unicode, the bar is drawn with digits
			l.hasBar = true
			i += bytes.IndexByte(l.text[i+1:], '|') + 2
		default:
			i++
		}
	}
}

// number reads the one that begins at an offset.
func (l *line) number(start int) token {
	t := token{class: whole, start: start}
	t.value, t.end = l.digits(start)
	next, continues := l.at(t.end), isDigit(l.at(t.end+1))
	isDate := next == '/' && continues && l.at(l.skip(t.end+1, isDigit)) == '/'
	const firstUnixTime = 1_500_000_000
	switch {
	case continues && (next == ':' || next == '-'), isDate, t.value >= firstUnixTime:
		t.class, t.end = stamp, l.skipJoined(t.end, ":-/.,_t")
	case continues && next == '.', next == '%', l.skipExponent(t.end) > t.end:
		t.class, t.end = measure, l.skipExponent(l.skipJoined(t.end, "."))
	default:
		l.addTotal(&t)
	}
	return t
}

// digits reads a whole number, which may have commas between its thousands.
func (l *line) digits(i int) (value int64, end int) {
	const maxValue = 1e15
	mayHaveCommas := l.skip(i, isDigit)-i <= 3 && i > 0 && l.at(i-1) != ',' // unlike a field of a CSV file
	for ; ; i++ {
		isSeparator := mayHaveCommas && l.at(i) == ',' && l.skip(i+1, isDigit) == i+4
		if isSeparator {
			continue
		}
		if !isDigit(l.at(i)) {
			return value, i
		}
		value = min(10*value+int64(l.at(i)-'0'), maxValue)
	}
}

// skipJoined passes further groups of digits, each after one of some characters.
func (l *line) skipJoined(i int, joints string) int {
	for strings.IndexByte(joints, l.at(i)) >= 0 && isDigit(l.at(i+1)) {
		i = l.skip(i+1, isDigit)
	}
	return i
}

func (l *line) skipExponent(i int) int {
	if l.at(i) != 'e' {
		return i
	}
	if end := l.skipJoined(i+1, "+-"); end > i+1 {
		return end
	}
	return i
}

// addTotal extends a whole number to n/N or "n of N".
func (l *line) addTotal(t *token) {
	i := l.skipSpaces(t.end)
	if next := l.at(i); next != '/' && next != 'o' {
		return
	}
	for _, joint := range []string{"/", "of ", "out of "} {
		if !bytes.HasPrefix(l.text[i:], []byte(joint)) {
			continue
		}
		total, end := l.digits(l.skipSpaces(i + len(joint)))
		if isWhole := l.skipJoined(end, ".") == end; isWhole && total >= max(t.value, 1) {
			t.total, t.end = total, end
		}
	}
}

// wordAt returns the text of a token, or nil unless that is a word.
func (l *line) wordAt(i int) []byte {
	if i < 0 || i >= len(l.tokens) || l.tokens[i].class != word {
		return nil
	}
	return l.text[l.tokens[i].start:l.tokens[i].end]
}

// form identifies a series: by a hash of all that precedes its number and of the word after it, and by its total.
// The rest of a line often changes, as when a bar gains a validation loss.
type form struct {
	hash  uint64
	total int64
}

// forms yields the index and the form of the first few whole numbers, as far as they may be counters.
func (l *line) forms(yield func(int, form) bool) {
	const maxNumbers, fnvOffset = 12, 14695981039346656037
	before, numbers := uint64(fnvOffset), 0
	for i, t := range l.tokens {
		if t.class == whole {
			key := form{mix(mix(before, '#'), l.wordAt(i+1)...), t.total}
			if isRow := i == 0 && t.total == 0 && l.wordAt(1) == nil; isRow { // only its columns tell one table from another
				key.hash = mix(key.hash, byte(len(l.tokens)))
			}
			numbers++
			if numbers > maxNumbers || l.mayCount(i) && !yield(i, key) {
				return
			}
		}
		if text := l.wordAt(i); !isCalendarWord(text) {
			before = mix(mix(before, text...), ' ')
		}
	}
}

// mix continues an FNV-1a hash. Unlike one of hash/fnv, its state can be copied at each number.
func mix(hash uint64, text ...byte) uint64 {
	const fnvPrime = 1099511628211
	for _, b := range text {
		hash = (hash ^ uint64(b)) * fnvPrime
	}
	return hash
}
