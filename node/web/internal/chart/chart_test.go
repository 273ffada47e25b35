package chart

import (
	"encoding/xml"
	"math"
	"strings"
	"testing"
)

func TestTicks(t *testing.T) {
	for _, c := range []struct {
		unit Unit
		high float64
		want string
	}{
		{Seconds, 2.2, "0 s 0.5 s 1 s 1.5 s 2 s"},
		{Seconds, 100, "0 s 30 s 1 min 1.5 min"},
		{Seconds, 7300, "0 s 30 min 1 h 1.5 h 2 h"},
		{Dollars, 0.0035, "$0.000 $0.001 $0.002 $0.003"},
		{Dollars, 1.6, "$0.00 $0.50 $1.00 $1.50"},
		{Dollars, 3500, "$0 $1,000 $2,000 $3,000"},
		{Count, 2.2, "0 1 2"},
		{Time, day, "Jan 1 06:00 12:00 18:00 Jan 2"},
		{Time, 365 * day, "1970-01 1970-04 1970-07 1970-10"},
	} {
		var labels []string
		for _, tick := range c.unit.Ticks(0, c.high) {
			labels = append(labels, tick.Label)
		}
		if got := strings.Join(labels, " "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestLogTicks(t *testing.T) {
	for _, c := range []struct {
		unit      Unit
		low, high float64
		want      string
	}{
		{Count, 3, 40, "4 8 16 32"},
		{Count, 0.9, 5000, "1 4 16 64 256 1,024 4,096"},
		{Number, 0.04, 1.1, "0.05 0.1 0.2 0.5 1"},
		{Seconds, 50, 4000, "1 min 2 min 5 min 10 min 30 min 1 h"},
		{Seconds, 850, 1000, "14.5 min 15 min 15.5 min 16 min 16.5 min"},
	} {
		var labels []string
		for _, tick := range c.unit.logTicks(c.low, c.high) {
			labels = append(labels, tick.Label)
		}
		if got := strings.Join(labels, " "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestEqualRatiosAreEquallyFarApartOnLogarithmicAxes(t *testing.T) {
	c := Chart{Log: true}
	c.Add("", Dots, Primary, Point{X: 1, Y: 1, Tip: "a"}, Point{X: 10, Y: 0.1, Tip: "b"}, Point{X: 100, Y: 0.01, Tip: "c"})
	c.Add("", Guide, Ink, Point{X: 1, Y: 1}, Point{X: 1e9, Y: 1e-9})
	s := spotsOf(t, &c)
	if dx, dy := s[2].X-2*s[1].X+s[0].X, s[2].Y-2*s[1].Y+s[0].Y; math.Abs(dx)+math.Abs(dy) > 0.5 || s[2].X-s[0].X < width/2 {
		t.Errorf("spots: %+v", s)
	}
	c.Add("", Dots, Primary, Point{X: 1, Y: 0})
	if s = spotsOf(t, &c); s[2].X-s[1].X < 9*(s[1].X-s[0].X) {
		t.Errorf("with a zero, the axes are not linear: %+v", s)
	}
}

func TestEveryMarkCanBeDrawnOnLogarithmicAxes(t *testing.T) {
	points := map[Mark]Point{Level: {Y: 2}, Vertical: {X: 2}} // each leaves its other coordinate at zero
	for _, mark := range []Mark{Line, Trace, Guide, Steps, Dots, Rings, Triangles, Squares, Band} {
		points[mark] = Point{X: 2, Y: 2, To: 3}
	}
	for mark, p := range points {
		c := Chart{Log: true}
		c.Add("", Dots, Primary, Point{X: 1, Y: 1, Tip: "a"}, Point{X: 4, Y: 4, Tip: "b"})
		p.Tip = string(mark)
		c.Add("", mark, Primary, p)
		if s := spotsOf(t, &c); s[2].X < 0 || s[2].X > width {
			t.Errorf("%+v", s[2])
		}
	}
}

type spot struct {
	X   float64 `xml:"x,attr"`
	Y   float64 `xml:"y,attr"`
	Tip string  `xml:"data-tip,attr"`
}

// spotsOf returns the tooltips of a chart that has three.
func spotsOf(t *testing.T, c *Chart) []spot {
	t.Helper()
	svg, err := c.SVG()
	if err != nil {
		t.Fatal(err)
	}
	var parsed struct {
		Spots []spot `xml:"rect"`
	}
	if err := xml.Unmarshal([]byte(svg), &parsed); err != nil || len(parsed.Spots) != 3 || strings.Contains(string(svg), "%!") {
		t.Fatalf("%v: %s", err, svg)
	}
	return parsed.Spots
}

func TestTipsStayTextAndFollowTheirValues(t *testing.T) {
	const tip = `"><img src=x>`
	c := Chart{XLabel: tip}
	c.Add("", Dots, Primary, Point{X: 0, Y: 0, Tip: tip}, Point{X: 1, Y: 10, Tip: tip}, Point{X: 4, Y: 20, Tip: tip})
	s := spotsOf(t, &c)
	if x, y := (s[2].X-s[0].X)/(s[1].X-s[0].X), (s[2].Y-s[0].Y)/(s[1].Y-s[0].Y); math.Abs(x-4)+math.Abs(y-2) > 0.02 || s[2].Y > s[0].Y || s[0].Tip != tip {
		t.Errorf("spots: %+v", s)
	}
	c.Add("", Dots, Primary, Point{Y: math.NaN()})
	if _, err := c.SVG(); err == nil {
		t.Error("NaN was drawn")
	}
}
