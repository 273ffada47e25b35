package spark

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The logs come from scripts/sparklogs/algorithms.py. Each name starts with the right label.
func TestAlgorithmsOfRealLogs(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(cmp.Or(os.Getenv("KARASU_ALGORITHM_LOGS"), "testdata/algorithms"), "*.gz"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no logs: %v", err)
	}
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		e, err := readStream(t.Context(), f, file, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if want, _, _ := strings.Cut(e.Name, " "); cmp.Or(e.Algorithm, "none") != want {
			t.Errorf("%s: got %q, want %s", file, e.Algorithm, want)
		}
	}
}

func TestProgram(t *testing.T) {
	for arguments, want := range map[string]string{
		"--name arrow-spark --verbose /jobs/a/main.py in.py":                                                    "/jobs/a/main.py",
		"--py-files lib.py --conf a=b.py --py-files=c.py file:///jobs/a.py":                                     "/jobs/a.py",
		"--class org.example.Main app.jar setup.py":                                                             "org.example.Main",
		"--class org.apache.spark.deploy.PythonRunner --primary-py-file pi.py --arg a.py":                       "pi.py",
		"--class org.apache.spark.deploy.PythonRunner s3a://key:secret@bucket/a.py?signature=secret --password": "s3a://bucket/a.py",
		"pyspark-shell": "", "--class": "", "?": "",
	} {
		if got := programOf("org.apache.spark.deploy.SparkSubmit " + arguments); got != want {
			t.Errorf("%q: got %q, want %q", arguments, got, want)
		}
	}
}
