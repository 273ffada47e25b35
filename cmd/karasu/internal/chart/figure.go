package chart

import (
	"cmp"
	"fmt"
	"image/color"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"github.com/karasu-project/karasu/node/report"
)

// figure is a plot that keeps the first error of the series added to it.
type figure struct {
	*plot.Plot
	err error
}

// add draws a series unless err is set, and lists it in the legend if it has a name.
func (f *figure) add(name string, series plot.Plotter, err error) {
	if f.err = cmp.Or(f.err, err); err != nil {
		return
	}
	f.Add(series)
	if thumbnail, ok := series.(plot.Thumbnailer); ok && name != "" {
		f.Legend.Add(name, thumbnail)
	}
}

func (f *figure) line(name string, at plotter.XYs, step plotter.StepKind, style draw.LineStyle) {
	at, err := plotter.CopyXYs(at)
	f.add(name, &plotter.Line{XYs: at, StepStyle: step, LineStyle: style}, err)
}

func (f *figure) points(name string, at plotter.XYs, shape draw.GlyphDrawer, c color.Color, radius vg.Length) {
	if len(at) > 0 {
		at, err := plotter.CopyXYs(at)
		f.add(name, &plotter.Scatter{XYs: at, GlyphStyle: draw.GlyphStyle{Color: c, Radius: radius, Shape: shape}}, err)
	}
}

var (
	solid  = draw.LineStyle{Width: 1.5, Color: frontColor()}
	dashed = draw.LineStyle{Width: 1, Color: color.Gray{120}, Dashes: []vg.Length{3, 2}}
)

// saveFigures writes figures in rows of two, under the name of their job or program if there is one.
// A single figure gets the width of both.
func saveFigures(path, name string, figures ...*figure) error {
	const pad = vg.Centimeter / 4
	columns, rows := min(len(figures), 2), (len(figures)+1)/2
	tiles := draw.Tiles{Rows: rows, Cols: columns, PadX: 2 * pad, PadY: 2 * pad, PadTop: pad, PadRight: 2 * pad, PadLeft: pad, PadBottom: pad}
	if name != "" {
		tiles.PadTop += headingHeight
	}
	canvas, whole := newCanvas(2*svgWidth, vg.Length(rows)*svgHeight+tiles.PadTop-pad)
	if name != "" {
		drawHeading(draw.Crop(whole, pad, -pad, 0, -pad), report.Clean(name), figures[0].Title.TextStyle)
	}
	for i, f := range figures {
		if f.err != nil {
			return fmt.Errorf("--svg: %w", f.err)
		}
		f.Draw(tiles.At(whole, i%columns, i/columns))
	}
	return saveSVG(path, canvas)
}

// headingHeight is the capacity for one line in the font of titles, and a gap below it.
const headingHeight = 0.7 * vg.Centimeter

// drawHeading centres a name at the top. A long name gets a smaller font instead of a cut, since jobs often differ only at the end.
func drawHeading(c draw.Canvas, name string, style draw.TextStyle) {
	if width := style.Width(name); width > c.Size().X {
		style.Font.Size *= c.Size().X / width
	}
	c.FillText(style, vg.Point{X: c.Center().X, Y: c.Max.Y}, name)
}
