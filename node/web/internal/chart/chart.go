// Package chart draws gonum plots as inline SVG. Colours are CSS classes, so that charts follow
// the page's theme and need no style attribute, and each point carries its tooltip.
package chart

import (
	"fmt"
	"html/template"
	"math"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// Size of a chart in SVG units. The page scales it.
const width, height = 480, 220

// Mark is how a series is drawn, and the CSS class of its legend entry.
type Mark string

// The marks.
const (
	Line      Mark = "line"
	Trace     Mark = "trace" // a thin line with small dots, for many at once
	Guide     Mark = "guide" // a dashed line, which is cut off where the other series end
	Steps     Mark = "steps"
	Dots      Mark = "dots"
	Rings     Mark = "rings"
	Triangles Mark = "triangles"
	Squares   Mark = "squares"
	Band      Mark = "band"       // the area between Y and To
	Bars      Mark = "bars"       // from X to To, in row Y
	Vertical  Mark = "vertical"   // a dashed line at each X
	Level     Mark = "horizontal" // a dashed line at each Y
)

// Point is one value of a series.
type Point struct {
	X, Y, To float64
	// Tip is shown on hover. A point without one cannot be selected.
	Tip string
}

// Series is a set of points that look alike.
type Series struct {
	// Name is the legend entry; it may be empty.
	Name   string
	Mark   Mark
	Colour Colour
	Points []Point
}

// Chart is a set of series on two axes.
type Chart struct {
	Title, XLabel string
	X, Y          Unit
	// Log makes both axes logarithmic, and LogX only that one, if all values are positive.
	Log, LogX bool
	Series    []Series
}

// Add draws a series on top of the others. One without points is ignored.
func (c *Chart) Add(name string, mark Mark, colour Colour, points ...Point) {
	if len(points) > 0 {
		c.Series = append(c.Series, Series{name, mark, colour, points})
	}
}

// Legend returns the first series with each name.
func (c *Chart) Legend() (entries []Series) {
	for _, s := range c.Series {
		if s.Name != "" && !slices.ContainsFunc(entries, func(e Series) bool { return e.Name == s.Name }) {
			entries = append(entries, s)
		}
	}
	return entries
}

// SVG draws the chart without title and legend. It fails if a value is not finite.
func (c *Chart) SVG() (template.HTML, error) {
	p, out := plot.New(), &canvas{}
	p.BackgroundColor, p.X.Label.Text = nil, c.XLabel
	x, y := c.extents()
	if !x.finite() || !y.finite() {
		return "", fmt.Errorf("chart %q has no finite range", c.Title)
	}
	isLog := c.Log && x.low > 0 && y.low > 0
	isLogX := isLog || c.LogX && x.low > 0
	switch {
	case isLog:
		x, y = x.padLog(), y.padLog()
	case isLogX:
		x, y = x.padLog(), c.Y.roundUp(c.Y.pad(y))
	default:
		x, y = c.X.pad(x), c.Y.roundUp(c.Y.pad(y))
	}
	tall := vg.Length(height)
	if c.Y != Row {
		p.Add(&plotter.Grid{Horizontal: draw.LineStyle{Color: grid, Width: 1}})
	} else {
		tall = min(tall, vg.Length(60+20*(y.high-y.low)))
		p.Add(&plotter.Grid{Vertical: draw.LineStyle{Color: grid, Width: 1}})
	}
	for _, s := range c.Series {
		p.Add(s.plotters(x, y)...)
	}
	c.X.configure(&p.X, x, out)
	c.Y.configure(&p.Y, y, out)
	if isLogX {
		c.X.makeLog(&p.X)
	}
	if isLog {
		c.Y.makeLog(&p.Y)
	}
	area := draw.Crop(draw.NewCanvas(out, width, tall), 0, -8, 0, -4)
	p.Draw(area)

	data := p.DataCanvas(area)
	toX, toY := p.Transforms(&data)
	for _, s := range c.Series {
		for _, v := range s.Points {
			// A line across the chart leaves one coordinate at zero, which a logarithmic axis does not have.
			at := vg.Point{X: toX(max(v.X, x.low)), Y: toY(max(v.Y, y.low))}
			box := vg.Rectangle{Min: at.Sub(vg.Point{X: 5, Y: 5}), Max: at.Add(vg.Point{X: 5, Y: 5})}
			switch s.Mark {
			case Bars:
				box = vg.Rectangle{Min: vg.Point{X: at.X - 1, Y: toY(v.Y - halfBar)}, Max: vg.Point{X: toX(v.To) + 1, Y: toY(v.Y + halfBar)}}
			case Vertical:
				box.Min.Y, box.Max.Y = data.Max.Y-10, data.Max.Y
			}
			out.spot(box, v.Tip)
		}
	}
	svg := fmt.Sprintf(`<svg viewBox="0 %.0f %d %.0f" aria-hidden="true">%s</svg>`, height-tall, width, tall, &out.svg)
	return template.HTML(svg), nil //nolint:gosec // the canvas escapes all text
}

func (c *Chart) extents() (x, y extent) {
	x = extent{math.Inf(1), math.Inf(-1)}
	y = x
	for _, s := range c.Series {
		for _, v := range s.Points {
			switch s.Mark {
			case Guide:
			case Vertical:
				x = x.with(v.X)
			case Level:
				y = y.with(v.Y)
			case Band:
				x, y = x.with(v.X), y.with(v.Y).with(v.To)
			case Bars:
				x, y = x.with(v.X).with(v.To), y.with(v.Y)
			default:
				x, y = x.with(v.X), y.with(v.Y)
			}
		}
	}
	return x, y
}

// halfBar is half the height of a bar, in rows.
const halfBar = 0.36

func (s Series) plotters(x, y extent) []plot.Plotter {
	points := make(plotter.XYs, len(s.Points))
	for i, v := range s.Points {
		points[i] = plotter.XY{X: v.X, Y: v.Y}
	}
	stroke := draw.LineStyle{Color: s.Colour, Width: 1.5}
	scatter := func(shape draw.GlyphDrawer, radius vg.Length) []plot.Plotter {
		if len(points) > 100 {
			radius /= 2
		}
		return []plot.Plotter{&plotter.Scatter{XYs: points, GlyphStyle: draw.GlyphStyle{Color: s.Colour, Shape: shape, Radius: radius}}}
	}
	switch s.Mark {
	case Line:
		return []plot.Plotter{&plotter.Line{XYs: points, LineStyle: stroke}}
	case Trace:
		stroke.Width = thin
		return append(scatter(draw.CircleGlyph{}, 1.6), &plotter.Line{XYs: points, LineStyle: stroke})
	case Guide:
		stroke.Dashes = []vg.Length{4}
		return []plot.Plotter{&plotter.Line{XYs: points, LineStyle: stroke}}
	case Steps:
		return []plot.Plotter{&plotter.Line{XYs: points, LineStyle: stroke, StepStyle: plotter.PostStep}}
	case Dots:
		return scatter(draw.CircleGlyph{}, 2.8)
	case Rings:
		return scatter(draw.RingGlyph{}, 6)
	case Triangles:
		return scatter(draw.PyramidGlyph{}, 5)
	case Squares:
		return scatter(draw.BoxGlyph{}, 4)
	case Band:
		for i := len(s.Points) - 1; i >= 0; i-- {
			points = append(points, plotter.XY{X: s.Points[i].X, Y: s.Points[i].To})
		}
		return []plot.Plotter{&plotter.Polygon{XYs: []plotter.XYs{points}, Color: s.Colour}}
	}
	stroke.Dashes = []vg.Length{4}
	out := make([]plot.Plotter, len(s.Points))
	for i, v := range s.Points {
		switch s.Mark {
		case Vertical:
			out[i] = &plotter.Line{XYs: plotter.XYs{{X: v.X, Y: y.low}, {X: v.X, Y: y.high}}, LineStyle: stroke}
		case Level:
			out[i] = &plotter.Line{XYs: plotter.XYs{{X: x.low, Y: v.Y}, {X: x.high, Y: v.Y}}, LineStyle: stroke}
		default:
			end, low, high := max(v.To, v.X+2*(x.high-x.low)/width), v.Y-halfBar, v.Y+halfBar // short bars stay visible
			out[i] = &plotter.Polygon{XYs: []plotter.XYs{{{X: v.X, Y: low}, {X: end, Y: low}, {X: end, Y: high}, {X: v.X, Y: high}}}, Color: s.Colour}
		}
	}
	return out
}
