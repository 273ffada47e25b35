package failure

import "math"

// constraint is a kind of requirement that a job may have. It has at most one of each kind.
type constraint int

const (
	minimum constraint = iota
	maximum
	form
	constraints
)

// The probabilities that a run fails if it violates a constraint. The need for memory varies between runs.
const (
	starvedFailureRate  = 0.95
	rejectedFailureRate = 0.99
)

// rule is a requirement without its threshold, such as "a minimum of memory per node".
type rule struct {
	constraint constraint
	measure    measure
	// form is nil for a minimum or a maximum.
	form *numberForm
}

func (r *rule) failureRate() float64 {
	if r.measure.isMemory() {
		return starvedFailureRate
	}
	return rejectedFailureRate
}

// hypothesis is one possible value of a constraint.
type hypothesis struct {
	// rule is nil if the job has no such constraint.
	rule *rule
	// The threshold of a minimum or a maximum is log-uniform between low and high.
	low, high float64
	weight    float64
	// origin is the index in the prior of the hypothesis that this is a part of.
	origin int
}

// violatedBy returns the probability that a size violates the constraint.
func (h *hypothesis) violatedBy(at *point) float64 {
	if h.rule == nil {
		return 0
	}
	value := at[h.rule.measure]
	switch {
	case h.rule.constraint == minimum:
		return 1 - h.shareBelow(value)
	case h.rule.constraint == maximum:
		return h.shareBelow(value)
	case h.rule.form.accepts(int(value)):
		return 0
	}
	return 1
}

// shareBelow returns the probability that the threshold is below a value.
func (h *hypothesis) shareBelow(value float64) float64 {
	switch {
	case value <= h.low:
		return 0
	case value >= h.high:
		return 1
	}
	return math.Log(value/h.low) / math.Log(h.high/h.low)
}

// appendParts splits the hypothesis at the observed values, so that each observed size either violates a part or does not.
func (h *hypothesis) appendParts(parts []hypothesis, observed *[measures][]float64) []hypothesis {
	rest := *h
	if h.rule == nil {
		return append(parts, rest)
	}
	for _, value := range observed[h.rule.measure] {
		if value <= rest.low || value >= rest.high {
			continue
		}
		below := rest
		below.high = value
		below.weight *= rest.shareBelow(value)
		parts = append(parts, below)
		rest.low = value
		rest.weight -= below.weight
	}
	return append(parts, rest)
}

// numberForm is a set of numbers that a program may demand.
type numberForm struct {
	// name completes "it may need".
	name    string
	accepts func(n int) bool
	// share is its probability among the forms.
	share float64
}

var numberForms = [...]numberForm{
	{"a power of two", productOf(2), 0.3},
	{"a square number", power(2), 0.2},
	{"a cubic number", power(3), 0.04},
	{"an even number", multipleOf(2), 0.08},
	{"a multiple of three", multipleOf(3), 0.08},
	{"a multiple of four", multipleOf(4), 0.05},
	{"a multiple of five", multipleOf(5), 0.02},
	{"a multiple of eight", multipleOf(8), 0.03},
	// These divide the usual grids and batches.
	{"a product of twos and threes", productOf(2, 3), 0.1},
	{"a product of twos and fives", productOf(2, 5), 0.1},
}

func multipleOf(factor int) func(int) bool { return func(n int) bool { return n%factor == 0 } }

func power(exponent float64) func(int) bool {
	return func(n int) bool {
		root := math.Round(math.Pow(float64(n), 1/exponent))
		return math.Pow(root, exponent) == float64(n)
	}
}

func productOf(primes ...int) func(int) bool {
	return func(n int) bool {
		for _, prime := range primes {
			for n > 1 && n%prime == 0 {
				n /= prime
			}
		}
		return n == 1
	}
}

// background is a hypothesis about the failures that no constraint explains.
type background struct {
	// chance is the probability that any size fails, and rejection that the program rejects any one number of ranks.
	chance, rejection float64
	weight            float64
}

// memoryAccident is the probability that a run which has enough memory is still reported to have lacked it.
const memoryAccident = 0.001

// likelihood is that of the sizes that survived, and of some failures.
func (b *background) likelihood(e *evidence, unexplained failureSet) float64 {
	stated := unexplained & e.lackedMemory
	likelihood := raised(1-b.chance, len(e.survived)) * raised(memoryAccident, stated.count())
	for _, count := range e.orderedCounts {
		ifAccepted, ifRejected := b.weighRejection(count, unexplained&^stated)
		likelihood *= ifAccepted + ifRejected
	}
	return likelihood
}

// rejects returns the posterior probability that the program rejects one number of ranks.
func (b *background) rejects(count rankCount, unexplained failureSet) float64 {
	ifAccepted, ifRejected := b.weighRejection(count, unexplained)
	return ifRejected / (ifAccepted + ifRejected)
}

// weighRejection returns the joint probabilities of the unexplained failures on one number of ranks, and of the
// program's accepting or rejecting that number.
func (b *background) weighRejection(count rankCount, unexplained failureSet) (ifAccepted, ifRejected float64) {
	ifAccepted = (1 - b.rejection) * raised(b.chance, (count.failures&unexplained).count())
	if count.isAccepted {
		return ifAccepted, 0
	}
	return ifAccepted, b.rejection
}

// raised is faster than [math.Pow] for small exponents.
func raised(base float64, exponent int) float64 {
	product := 1.0
	for range exponent {
		product *= base
	}
	return product
}
