package chart

import (
	"fmt"
	"html"
	"image/color"
	"strings"

	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/recorder"
)

// Colour is a CSS class that sets a colour.
type Colour string

// The colours of the style sheet.
const (
	Primary Colour = "primary"
	Pale    Colour = "pale"
	Ink     Colour = "ink"
	Muted   Colour = "muted"
	Good    Colour = "good"
	Warning Colour = "warn"
	Bad     Colour = "bad"
	grid    Colour = "gridline"
)

// RGBA implements [color.Color], so that a class can pass through gonum's styles.
func (Colour) RGBA() (r, g, b, a uint32) { return color.Black.RGBA() }

// thin is the line width that selects the style sheet's thin stroke.
const thin vg.Length = 0.5

// canvas is a [vg.Canvas] that writes SVG elements. gonum's own writes style attributes,
// which the content security policy forbids.
type canvas struct {
	// The recorder absorbs transforms and images, which these charts do not use.
	recorder.Canvas
	svg       strings.Builder
	colour    Colour
	lineWidth vg.Length
	dashed    bool
}

func (c *canvas) SetColor(colour color.Color)             { c.colour, _ = colour.(Colour) }
func (c *canvas) SetLineWidth(w vg.Length)                { c.lineWidth = w }
func (c *canvas) SetLineDash(on []vg.Length, _ vg.Length) { c.dashed = len(on) > 0 }
func (c *canvas) Fill(p vg.Path)                          { c.path("fill", p) }

func (c *canvas) Stroke(p vg.Path) {
	switch {
	case c.lineWidth <= 0:
	case c.dashed:
		c.path("stroke dashed", p)
	case c.lineWidth == thin:
		c.path("stroke thin", p)
	default:
		c.path("stroke", p)
	}
}

func (c *canvas) path(class string, p vg.Path) {
	fmt.Fprintf(&c.svg, `<path class="%s %s" d="`, class, c.colour)
	for _, part := range p {
		switch part.Type {
		case vg.MoveComp:
			fmt.Fprintf(&c.svg, "M%.1f %.1f", part.Pos.X, height-part.Pos.Y)
		case vg.LineComp:
			fmt.Fprintf(&c.svg, "L%.1f %.1f", part.Pos.X, height-part.Pos.Y)
		case vg.ArcComp: // glyphs draw only full circles, starting at the right
			fmt.Fprintf(&c.svg, "a1 1 0 0 0-%.1f 0a1 1 0 0 0 %.1[1]f 0", 2*part.Radius)
		case vg.CloseComp:
			c.svg.WriteString("Z")
		}
	}
	c.svg.WriteString(`"/>`)
}

// spot adds an invisible area with a tooltip.
func (c *canvas) spot(box vg.Rectangle, tip string) {
	if tip != "" {
		fmt.Fprintf(&c.svg, `<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" rx="5" data-tip="%s"/>`,
			box.Min.X, height-box.Max.Y, box.Size().X, box.Size().Y, html.EscapeString(tip))
	}
}

// labels writes anchored text, which stays aligned in the browser's font and at any size.
type labels struct {
	text.Handler
	out *canvas
}

func (l labels) Draw(_ vg.Canvas, s string, style text.Style, at vg.Point) {
	anchor, middle := "middle", at.Y+style.Height(s)*vg.Length(style.YAlign+0.5)
	if style.XAlign == text.XRight {
		anchor = "end"
	}
	middle -= style.FontExtents().Descent
	fmt.Fprintf(&l.out.svg, `<text x="%.1f" y="%.1f" text-anchor="%s">%s</text>`, at.X, height-middle, anchor, html.EscapeString(s))
}
