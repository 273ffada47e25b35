package web_test

import (
	"net/url"
	"testing"
)

// TestBrowserShowsPartnersAsTheyPublish covers their spellings of a program, and their rounded inputs.
func TestBrowserShowsPartnersAsTheyPublish(t *testing.T) {
	b, d := startBrowser(t), newDaemon(t, "acme")
	d.join(t,
		member{name: "north", topic: "aws-emr/pyspark/k-means", nodes: allNodes[:6], inputBytes: 90e9},
		member{name: "south", topic: "aws-ec2/spark/spark-kmeans", nodes: allNodes[:6], inputBytes: 50e9, exactSizes: true},
		member{name: "west", topic: "aws-ec2/spark/k.means", nodes: allNodes[:6], inputBytes: 100e9},
		member{name: "east", topic: "gcp/spark/als", nodes: allNodes[:6]})

	b.run("rounded inputs", func(_ *testing.T, b *browser) {
		d.visit(b, "topic?name=kmeans")
		b.see("#measured", "input about 69 GB)", "input about 137 GB)", "input 50 GB)")
		b.see("#curves .note", "about 69 GB of input")
		for name, input := range map[string]string{"north": "\nabout 69 GB input", "south": "\n50 GB input", "west": "\nabout 137 GB input"} {
			b.await("[...document.querySelectorAll('[data-tip]')].some(e => e.dataset.tip.startsWith(%q) && e.dataset.tip.endsWith(%q))", name, input)
		}
		b.inspect("rounded-inputs")
	})
	b.run("sizes", func(_ *testing.T, b *browser) {
		d.visit(b, "topic?name=kmeans")
		b.see("#curves .note", "standard, which has 16 vCPUs")
		for _, tip := range []string{"4 × standard (64 vCPUs): speed-up", "4 × standard (64 vCPUs): 0."} {
			b.await("$('#curves [data-tip*=%q]')", tip)
		}
	})
	b.run("search field", func(_ *testing.T, b *browser) {
		d.visit(b, "programs")
		for filter, want := range map[string]string{
			"aws-ec2/spark/k-means": "1 program,", "/karasu/1/AWS-EC2/spark3.5/kmeans": "1 program,", "gcp/spark/k-means": "0 programs,", "gcp/*/*": "1 program,",
		} {
			b.fill("filter", filter)
			b.follow("Search")
			b.see(".heading", want)
		}
	})
	b.run("saved links", func(_ *testing.T, b *browser) {
		for _, program := range []string{"spark/kmeans", "PySpark/K-Means", "spark/spark-kmeans", "kmeans"} {
			d.visit(b, "topic?name=kmeans&on=aws-ec2&program="+url.QueryEscape(program))
			b.await("$('#ranking')")
		}
		for _, program := range []string{"spark/als", "spark/project-falcon", "a/b/c/d"} {
			d.visit(b, "topic?name=kmeans&on=aws-ec2&program="+url.QueryEscape(program))
			b.see("#new-job", "from the lists")
		}
	})
	b.run("ignore and undo", func(_ *testing.T, b *browser) {
		d.visit(b, "topic?name=kmeans")
		b.fill("on", "aws-emr") // only north has run there
		b.follow("Recommend", "Ignore north")
		b.await("$('#ranking') && $('[name=program]').value === 'spark/k.means'")
		b.follow("Recommend", "Undo ignoring north")
		b.await("$('#ranking') && $('[name=program]').value === 'pyspark/k-means'")
	})
	b.run("undo in a second tab", func(_ *testing.T, b *browser) {
		d.visit(b, "topic?name=kmeans")
		b.follow("Ignore north")
		b.await(`window.undo = $('[aria-label="Undo ignoring north"]')`)
		b.await(`(await fetch(undo.form.getAttribute('action'), {method: 'POST', body: new URLSearchParams(new FormData(undo.form, undo))})).ok
			&& (window.previous = true, undo.click(), true)`)
		b.await(`!window.previous && $('[aria-label="Ignore north"]')`)
	})
}
